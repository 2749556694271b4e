package sqlplan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// SQLite knows neither NOT VALID nor MATCH FULL.
//
// It never checks old rows against a foreign key, so there NOT VALID is a comment. It does check them against a CHECK, when a table is
// copied, imported or verified. So one that is NOT VALID begins with a call that is true in those cases.
const (
	notValidComment = "NOT VALID"
	unlessOldRow    = "q_old_row() OR "
)

// DanglingRows is SQLite's query for the table, rowid and referenced table of rows that violate foreign keys. It leaves out tables
// with a foreign key that is NOT VALID.
const DanglingRows = `SELECT "table", rowid, parent FROM pragma_foreign_key_check
	WHERE "table" NOT IN (SELECT name FROM main.sqlite_schema WHERE instr(sql, '/* ` + notValidComment + ` */'))`

// MixedNulls is the detail of a violation of MATCH FULL.
const MixedNulls = "MATCH FULL does not allow mixing of null and nonnull key values."

// checkSQL returns a CHECK without its name.
func checkSQL(condition string, notValid bool) string {
	if notValid {
		condition = unlessOldRow + condition
	}
	return "CHECK (" + condition + ")"
}

// fullMatch returns the condition that MATCH FULL adds to a foreign key, "" for none. It follows the key as a CHECK without a comma,
// and so has the same name.
func (c *constraint) fullMatch() string {
	if !c.ref.full || len(c.columns) < 2 {
		return ""
	}
	nulls := make([]string, len(c.columns))
	for i, column := range c.columns {
		nulls[i] = "(" + quoteName(column.name) + " IS NULL)"
	}
	return fmt.Sprintf("%s IN (0, %d)", strings.Join(nulls, " + "), len(nulls))
}

// nameFullMatch names a foreign key that has a CHECK. Otherwise SQLite may report that by the name of the previous constraint.
func (t *newTable) nameFullMatch(c *constraint) {
	if c.name != "" || c.fullMatch() == "" {
		return
	}
	c.name = freeName(ObjectName(t.relation.Name, strings.Join(plain(c.columns), "_"), "fkey"), func(name string) bool {
		return slices.Contains(ConstraintNames(t.relation.Name, t.relation.constraints), name) ||
			slices.ContainsFunc(t.def.constraints, func(other constraint) bool { return other.name == name })
	})
}

// referenceOptions writes what follows a foreign key.
func (p *printer) referenceOptions(c *constraint) {
	if condition := c.fullMatch(); condition != "" {
		p.w(" ", checkSQL(condition, c.notValid))
	}
	if c.notValid {
		p.w(" /* ", notValidComment, " */")
	}
}

// referenceOptions reads what printer.referenceOptions has written.
func (p *definitionParser) referenceOptions(c *Constraint) {
	if c.MatchFull && len(c.Columns) > 1 && p.accept("check") {
		p.skip()
	}
	c.NotValid = p.commentBefore() == notValidComment
}

// skipOldRow reads unlessOldRow, and reports whether it was there.
func (p *definitionParser) skipOldRow() bool {
	if !strings.HasPrefix(p.src[p.tok.pos:], unlessOldRow) {
		return false
	}
	p.advance()
	p.skip()
	return p.accept("or")
}

// declared returns a key or foreign key as the parser would, without its name.
func (k *Constraint) declared(pos int) constraint {
	at := func(names []string) (list []nameAt) {
		for _, name := range names {
			list = append(list, nameAt{pos, name})
		}
		return list
	}
	c := constraint{pos: pos, kind: map[byte]string{'p': "PRIMARY KEY", 'u': "UNIQUE", 'f': "REFERENCES"}[k.Kind], columns: at(k.Columns), notValid: k.NotValid}
	if k.Deferred {
		c.deferrable = "DEFERRABLE INITIALLY DEFERRED"
	} else if k.Deferrable {
		c.deferrable = "DEFERRABLE"
	}
	if k.Kind == 'f' {
		c.ref = &reference{table: &tableRef{pos: pos, name: k.Table}, columns: at(k.References), full: k.MatchFull,
			onDelete: ActionWords[k.OnDelete], onUpdate: ActionWords[k.OnUpdate], deferrable: c.deferrable}
	}
	return c
}

// ActionWords are the actions of foreign keys by pg_constraint.confdeltype, without the default.
var ActionWords = map[byte]string{'c': "CASCADE", 'r': "RESTRICT", 'n': "SET NULL", 'd': "SET DEFAULT"}

// alterConstraint applies VALIDATE and ALTER CONSTRAINT.
func (c *tableChange) alterConstraint(a *alterAction, part *declaredPart) {
	p := &definitionParser{parser: &parser{lexer: lexer{src: part.text, stored: true}}, table: c.next}
	p.advance()
	column := "" // whose constraint it is
	if p.is("references") || part.described.isKey() {
		column = part.described.Columns[0]
	}
	p.constraint(column) // part.described is incomplete if this statement has added it
	k := &p.def.Constraints[0]
	x := k.declared(a.pos)
	switch {
	case a.kind == "VALIDATE" && k.isKey():
		c.r.fail(a.name.pos, errcode.WrongObjectType, "constraint \"%s\" of relation \"%s\" is not a foreign key or check constraint", a.name.name, c.rel.Name)
	case a.kind != "VALIDATE" && k.Kind != 'f':
		c.r.fail(a.name.pos, errcode.WrongObjectType, "constraint \"%s\" of relation \"%s\" is not a foreign key constraint", a.name.name, c.rel.Name)
	case a.kind != "VALIDATE":
		x.ref.deferrable = a.constraint.deferrable
	case k.NotValid && k.Kind == 'c':
		c.mustCheck(k.Stored, a.name.name)
		part.text = checkSQL(k.Stored, false)
	case k.NotValid:
		x.name, x.notValid = a.name.name, false
		c.mustRefer(&x)
	}
	if k.Kind == 'f' {
		if x.name = ""; column != "" {
			x.columns = nil
		}
		part.text = c.r.print(func(p *printer) { p.constraint(&x) })
	}
}

func (c *tableChange) mustCheck(condition, name string) {
	c.mustHold(condition, errcode.CheckViolation, `check constraint "%s" of relation "%s" is violated by some row`, name, c.rel.Name)
}

// checkReferenceTypes refuses new types of columns with which a foreign key from or to the table would find no rows.
func (c *tableChange) checkReferenceTypes() {
	r := &resolver{schema: c.r.schema.After(&Plan{edits: []edit{{c.next.Name, c.next}}}), src: c.r.src}
	retyped := func(column string) bool {
		return slices.ContainsFunc(c.types, func(t TypeChange) bool { return t.Op == SetType && sameName(t.Column, column) })
	}
	for _, rel := range append(r.schema.Referencing(c.next), c.next) {
		for _, k := range rel.ForeignKeys() {
			if rel == c.next && slices.ContainsFunc(k.Columns, retyped) || sameName(k.Table, c.next.Name) && slices.ContainsFunc(r.schema.ReferencedColumns(&k), retyped) {
				x := k.declared(c.pos)
				x.name = k.Name
				(&newTable{r: r, relation: rel}).comparable(&x, nil)
			}
		}
	}
	c.r.err = cmp.Or(c.r.err, r.err)
}
