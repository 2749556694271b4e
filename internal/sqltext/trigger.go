package sqltext

import "strings"

// Trigger tells whether a semicolon is in the body of CREATE TRIGGER … BEGIN …; END or CREATE FUNCTION … BEGIN ATOMIC
// …; END, or ends the statement. The body ends at the first END after a semicolon.
// Other ENDs belong to a CASE or are names.
type Trigger struct{ state triggerState }

type triggerState uint8

const (
	atStart triggerState = iota
	afterCreate
	beforeBody   // CREATE TRIGGER was read
	beforeAtomic // CREATE FUNCTION or PROCEDURE was read
	afterBegin   // and then BEGIN
	inBody
	afterSemicolon // in the body, after a semicolon or BEGIN
	noTrigger      // it is another statement, or the body has ended
)

// Read reads the next token of a statement. Callers may leave out quoted texts, numbers, and punctuation other than
// semicolons.
func (t *Trigger) Read(token string) {
	switch t.state {
	case atStart:
		t.state = noTrigger
		if strings.EqualFold(token, "CREATE") {
			t.state = afterCreate
		}
	case afterCreate:
		switch {
		case strings.EqualFold(token, "TRIGGER"):
			t.state = beforeBody
		case IsOneOf(token, "FUNCTION", "PROCEDURE"):
			t.state = beforeAtomic
		case !IsOneOf(token, "OR", "REPLACE", "CONSTRAINT", "TEMP", "TEMPORARY"):
			t.state = noTrigger
		}
	case beforeBody:
		if strings.EqualFold(token, "BEGIN") {
			t.state = afterSemicolon
		}
	case beforeAtomic:
		if strings.EqualFold(token, "BEGIN") {
			t.state = afterBegin
		}
	case afterBegin:
		if t.state = beforeAtomic; strings.EqualFold(token, "ATOMIC") {
			t.state = afterSemicolon
		}
	case inBody, afterSemicolon:
		switch {
		case token == ";":
			t.state = afterSemicolon
		case t.state == afterSemicolon && strings.EqualFold(token, "END"):
			t.state = noTrigger
		default:
			t.state = inBody
		}
	}
}

// InBody reports whether the next semicolon belongs to the trigger's body.
func (t *Trigger) InBody() bool { return t.state == inBody || t.state == afterSemicolon }
