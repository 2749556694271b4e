package sqlplan

import (
	"strings"
)

// declaration is a table's declaration in parts, for ALTER TABLE. What stays the same keeps its words.
type declaration struct {
	columns     []declaredColumn
	constraints []declaredPart // of the table
	options     string         // after the list
}

type declaredColumn struct {
	name  string
	typ   string // in SQLite
	parts []declaredPart
}

// declaredPart is a constraint, or another property of a column.
type declaredPart struct {
	word      string // its first: not, default, collate, generated, as, primary, unique, check, references, foreign
	name      string // "" if it has none
	text      string // without its name
	described *Constraint
}

// typeCheckName begins the names of the CHECKs that printer.typeCheck writes.
const typeCheckName = "quorate "

// declaration reads the table's declaration. ok is false if it has words that are not known.
func (rel *Relation) declaration() (d *declaration, ok bool) {
	p := &definitionParser{parser: &parser{lexer: lexer{src: rel.sql, stored: true}}, table: rel}
	p.advance()
	p.def.Defaults = make(map[string]Text)
	p.expect("create", "table")
	p.skipIfNotExists()
	p.label()
	p.expectOp("(")
	d = &declaration{}
	for p.err == nil {
		switch {
		case p.is("constraint"), p.is("primary"), p.is("unique"), p.is("check"), p.is("foreign"):
			d.constraints = append(d.constraints, p.part(""))
		default:
			c := declaredColumn{name: p.label()}
			from := p.tok.pos
			for p.within() && (p.tok.kind != tokWord || !constraintWords[p.tok.text]) {
				p.skip()
			}
			c.typ = strings.TrimSpace(p.src[from:max(from, min(p.tok.pos, len(p.src)))])
			for p.within() {
				c.parts = append(c.parts, p.part(c.name))
			}
			d.columns = append(d.columns, c)
		}
		if !p.acceptOp(",") {
			break
		}
	}
	if !p.isOp(")") || p.err != nil {
		return nil, false
	}
	d.options = p.src[p.tok.end:]
	return d, true
}

// part reads a constraint of a column, or of the table if column is "".
func (p *definitionParser) part(column string) declaredPart {
	var part declaredPart
	from, word := p.tok.pos, p.tok
	if p.is("constraint") {
		ahead := *p.parser
		ahead.advance()
		part.name = ahead.label()
		from, word = ahead.tok.pos, ahead.tok
	}
	part.word = word.text
	n := len(p.def.Constraints)
	p.constraint(column)
	part.text = strings.TrimSpace(p.src[from:max(from, min(p.tok.pos, len(p.src)))])
	if len(p.def.Constraints) > n {
		part.described = &p.def.Constraints[n]
	}
	return part
}

func (d *declaration) column(name string) *declaredColumn {
	for i := range d.columns {
		if sameName(d.columns[i].name, name) {
			return &d.columns[i]
		}
	}
	return nil
}

// find returns the place of a column's part with the word, -1 for none. The CHECK of its type has typeCheckName as the word.
func (c *declaredColumn) find(word string) int {
	for i := range c.parts {
		if c.parts[i].word == word && c.parts[i].name == "" || word == typeCheckName && strings.HasPrefix(c.parts[i].name, typeCheckName) {
			return i
		}
	}
	return -1
}

// set replaces the column's part with the word. Without a text it removes it.
func (c *declaredColumn) set(word, text string) {
	i := c.find(word)
	switch {
	case i >= 0 && text == "":
		c.parts = append(c.parts[:i:i], c.parts[i+1:]...)
	case i >= 0:
		c.parts[i].text = text
	case text != "":
		c.parts = append(c.parts, declaredPart{word: word, text: text})
	}
}

// described returns the constraints that ConstraintNames names, in its order.
func (d *declaration) described() (parts []*declaredPart, list []Constraint) {
	add := func(all []declaredPart) {
		for i := range all {
			if c := all[i].described; c != nil {
				named := *c
				named.Name = all[i].name
				parts, list = append(parts, &all[i]), append(list, named)
			}
		}
	}
	for i := range d.columns {
		add(d.columns[i].parts)
	}
	add(d.constraints)
	return parts, list
}

// remove removes a part that described has returned.
func (d *declaration) remove(part *declaredPart) {
	without := func(all []declaredPart) []declaredPart {
		for i := range all {
			if &all[i] == part {
				return append(all[:i:i], all[i+1:]...)
			}
		}
		return all
	}
	for i := range d.columns {
		d.columns[i].parts = without(d.columns[i].parts)
	}
	d.constraints = without(d.constraints)
}

// sql returns CREATE TABLE with a name for the table.
func (d *declaration) sql(name string) string {
	p := &printer{}
	p.w("CREATE TABLE ")
	p.name(name)
	p.w(" (")
	for i := range d.columns {
		if i > 0 {
			p.w(", ")
		}
		c := &d.columns[i]
		p.name(c.name)
		if c.typ != "" {
			p.w(" ", c.typ)
		}
		for k := range c.parts {
			p.w(" ")
			p.part(&c.parts[k])
		}
	}
	for i := range d.constraints {
		p.w(", ")
		p.part(&d.constraints[i])
	}
	p.w(")", d.options)
	return string(p.buf)
}

func (p *printer) part(part *declaredPart) {
	if part.name != "" {
		p.w("CONSTRAINT ")
		p.name(part.name)
		p.w(" ")
	}
	p.w(part.text)
}

// redeclare sets the declaration that a relation has after a statement that SQLite has too, for the next statements of the same
// command.
func (rel *Relation) redeclare(before *Relation, edit func(*declaration)) {
	rel.sql = ""
	if d, ok := before.declaration(); ok {
		edit(d)
		rel.ReadDeclaration(d.sql(rel.Name))
	}
}

// rename renames a column.
func (d *declaration) rename(column, to string) {
	d.column(column).name = to
	each := func(parts []declaredPart) {
		for i := range parts {
			parts[i].text = renameIn(parts[i].text, column, to)
		}
	}
	for i := range d.columns {
		each(d.columns[i].parts)
	}
	each(d.constraints)
}

// renameIn renames a column in a constraint. Types and functions can have the same name.
func renameIn(text, column, to string) string {
	p := &parser{lexer: lexer{src: text, stored: true}}
	var b strings.Builder
	from := 0
	var before token
	other := false // names are those of the referenced table
	for p.advance(); p.err == nil && p.tok.kind != tokEnd; p.advance() {
		t := p.tok
		other = t.is("references") || other && !t.is("check")
		if t.isIdentifier() && sameName(t.text, column) && !before.is("as") && !other && !p.peek().isOp("(") {
			b.WriteString(text[from:t.pos] + quoteName(to))
			from = t.end
		}
		before = t
	}
	return b.String() + text[from:]
}
