package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// sessionStatement is a statement that SQLite does not execute. Its fields are those of its Plan.
type sessionStatement struct {
	kind     Kind
	tag      string
	setting  Setting
	settings []Setting
	chain    bool
	prepared *Prepared
	cursor   *Cursor
	tables   []*tableRef // of lock
	lock     *LockTable
	modes    *SetConstraints
	// constraints are those that SET CONSTRAINTS names.
	constraints []constraintRef
}

func (*sessionStatement) statement() {}

// set reads SET in all its forms (PostgreSQL manual, SET, SET TRANSACTION,
// SET ROLE, SET CONSTRAINTS).
func (p *parser) set() statement {
	p.expect("set")
	s := &sessionStatement{kind: Set, tag: "SET"}
	switch {
	case p.is("session") && p.peek().is("characteristics"):
		p.advance()
		p.advance()
		p.expect("as", "transaction")
		return p.modesToSet(s, "default_transaction_")
	case p.accept("transaction"):
		return p.modesToSet(s, "transaction_")
	case p.accept("constraints"):
		return p.constraintModes()
	case p.is("local"):
		p.advance()
		s.setting.Local = true
	case p.is("session") && !p.peek().isOp("=") && !p.peek().is("to"):
		p.advance()
	}
	switch {
	case p.accept2("time", "zone"):
		s.setting.Name = "timezone"
		p.timeZoneValue(&s.setting)
		return s
	case p.is("schema") && p.peek().kind == tokString:
		p.advance()
		s.setting.Name = "search_path"
	case p.is("names"):
		p.advance()
		s.setting.Name = "client_encoding"
	case p.is("role") && !p.peek().isOp("=") && !p.peek().is("to") && !p.peek().isOp("."):
		p.advance()
		s.setting.Name = "role"
	case p.accept("authorization"), p.accept2("session", "authorization"):
		s.setting.Name = "session_authorization"
	default:
		s.setting.Name = p.settingName()
		if !p.accept("to") {
			p.expectOp("=")
		}
	}
	p.settingValue(&s.setting)
	return s
}

// settingName reads a name that can contain dots.
func (p *parser) settingName() string {
	name := p.label()
	for p.acceptOp(".") {
		name += "." + p.label()
	}
	return strings.ToLower(name)
}

func (p *parser) settingValue(s *Setting) {
	if p.accept("default") {
		s.Default = true
		return
	}
	items := commaList(p, p.settingItem)
	for i := 0; i < len(items) && s.Name == "search_path"; i++ {
		items[i] = QuoteIdentifier(items[i])
	}
	s.Value = strings.Join(items, ", ")
}

func (p *parser) settingItem() string {
	sign := ""
	if p.isOp("-") || p.isOp("+") {
		sign = strings.TrimPrefix(p.tok.text, "+")
		p.advance()
		if p.tok.kind != tokInt && p.tok.kind != tokNumber {
			p.unexpected()
		}
	}
	switch p.tok.kind {
	case tokWord, tokQuoted, tokString, tokInt, tokNumber:
		text := sign + p.tok.text
		p.advance()
		return text
	}
	p.unexpected()
	return ""
}

func (p *parser) timeZoneValue(s *Setting) {
	switch {
	case p.accept("local"), p.accept("default"):
		s.Default = true
	case p.accept("interval"):
		s.Value = p.zoneInterval()
	default:
		s.Value = p.settingItem()
	}
}

// transactionModes reads the modes of BEGIN, SET TRANSACTION and SET SESSION CHARACTERISTICS as settings whose names begin
// with prefix.
func (p *parser) transactionModes(prefix string) (modes []Setting) {
	add := func(name, value string) { modes = append(modes, Setting{Name: prefix + name, Value: value}) }
	for p.err == nil && p.tok.kind != tokEnd && !p.isOp(";") {
		if len(modes) > 0 {
			p.acceptOp(",")
		}
		switch {
		case p.accept2("isolation", "level"):
			add("isolation", p.isolationLevel())
		case p.accept2("read", "only"):
			add("read_only", "on")
		case p.accept2("read", "write"):
			add("read_only", "off")
		case p.accept("deferrable"):
			add("deferrable", "on")
		case p.accept2("not", "deferrable"):
			add("deferrable", "off")
		default:
			p.unexpected()
		}
	}
	return modes
}

// modesToSet reads the modes of a SET, of which there must be one.
func (p *parser) modesToSet(s *sessionStatement, prefix string) statement {
	if s.settings = p.transactionModes(prefix); len(s.settings) == 0 {
		p.unexpected()
	}
	return s
}

func (p *parser) isolationLevel() string {
	switch {
	case p.accept("serializable"):
		return "serializable"
	case p.accept2("repeatable", "read"):
		return "repeatable read"
	case p.accept2("read", "committed"):
		return "read committed"
	case p.accept2("read", "uncommitted"):
		return "read uncommitted"
	}
	p.unexpected()
	return ""
}

func (p *parser) reset() statement {
	p.expect("reset")
	return &sessionStatement{kind: Set, tag: "RESET", setting: Setting{Name: p.showName(), Default: true}}
}

func (p *parser) show() statement {
	p.expect("show")
	return &sessionStatement{kind: Show, tag: "SHOW", setting: Setting{Name: p.showName()}}
}

// showName reads the name of a setting after SHOW or RESET. Some can be written in words, such as TIME ZONE.
func (p *parser) showName() string {
	switch {
	case p.accept("all"):
		return "all"
	case p.accept2("time", "zone"):
		return "timezone"
	case p.is("transaction") && p.peek().is("isolation"):
		p.advance()
		p.advance()
		p.expect("level")
		return "transaction_isolation"
	case p.accept2("session", "authorization"):
		return "session_authorization"
	}
	return p.settingName()
}

// transaction reads BEGIN, COMMIT, ROLLBACK, SAVEPOINT and similar statements. The tag tells them apart. Setting.Name
// is the name of a savepoint; a ROLLBACK with a name is ROLLBACK TO. Settings are the modes of BEGIN.
func (p *parser) transaction() statement {
	s := &sessionStatement{kind: Transaction}
	word := p.tok.text
	p.advance()
	switch word {
	case "begin", "start":
		s.tag = "BEGIN"
		if word == "start" {
			s.tag = "START TRANSACTION"
			p.expect("transaction")
		} else if !p.accept("work") {
			p.accept("transaction")
		}
		s.settings = p.transactionModes("transaction_")
	case "commit", "end":
		s.tag = "COMMIT"
		if p.is("prepared") {
			p.unsupported(p.tok.pos, "COMMIT PREPARED")
		}
		s.chain = p.endWords()
	case "abort":
		s.tag = "ROLLBACK"
		s.chain = p.endWords()
	case "rollback":
		s.tag = "ROLLBACK"
		if p.is("prepared") {
			p.unsupported(p.tok.pos, "ROLLBACK PREPARED")
		}
		if !p.accept("work") {
			p.accept("transaction")
		}
		if p.accept("to") {
			p.accept("savepoint")
			s.setting.Name = p.name()
		} else {
			s.chain = p.chain()
		}
	case "savepoint":
		s.tag = "SAVEPOINT"
		s.setting.Name = p.name()
	case "release":
		s.tag = "RELEASE"
		p.accept("savepoint")
		s.setting.Name = p.name()
	}
	return s
}

func (p *parser) endWords() (chain bool) {
	if !p.accept("work") {
		p.accept("transaction")
	}
	return p.chain()
}

// chain reads AND [NO] CHAIN.
func (p *parser) chain() bool {
	if !p.accept("and") {
		return false
	}
	no := p.accept("no")
	p.expect("chain")
	return !no
}

func (p *parser) deallocate() statement {
	p.expect("deallocate")
	if p.is("prepare") && p.peek().kind != tokEnd {
		p.advance()
	}
	s := &sessionStatement{kind: Deallocate, tag: "DEALLOCATE"}
	if p.accept("all") {
		s.tag = "DEALLOCATE ALL"
		return s
	}
	s.setting.Name = p.name()
	return s
}

func (p *parser) discard() statement {
	p.expect("discard")
	s := &sessionStatement{kind: Discard, tag: "DISCARD ALL"}
	switch {
	case p.accept("all"):
	case p.accept("sequences"):
		s.tag = "DISCARD SEQUENCES"
	case p.accept("plans"):
		s.tag = "DISCARD PLANS"
	case p.accept("temp"), p.accept("temporary"):
		return &discardTemporary{}
	default:
		p.unexpected()
	}
	return s
}

// refusals maps the first word of statements that are not supported to a hint.
var refusals = map[string]string{
	"load":     "",
	"security": "",
	"import":   "",
	"reassign": "",
	"attach":   "Use CREATE SCHEMA or CREATE DATABASE.",
	"detach":   "Use CREATE SCHEMA or CREATE DATABASE.",
	"pragma":   "Settings are changed with SET.",
	"replace":  "Use INSERT … ON CONFLICT.",
}

func (p *parser) refuse() {
	word := p.tok.text
	err := p.fail(p.tok.pos, errcode.FeatureNotSupported, "%s is not supported", strings.ToUpper(word))
	if hint := refusals[word]; hint != "" {
		err.WithHint("%s", hint)
	}
	p.stop(err)
}
