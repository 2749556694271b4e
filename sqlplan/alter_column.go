package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// changeColumn applies ALTER COLUMN.
func (c *tableChange) changeColumn(a *alterAction, col *Column, d *declaredColumn) {
	r := c.r
	if c.isIdentity(a, col) {
		return
	}
	switch a.kind {
	case "SET DEFAULT", "DROP DEFAULT":
		if col.Generated {
			r.fail(a.name.pos, errcode.SyntaxError, "column \"%s\" of relation \"%s\" is a generated column", col.Name, c.rel.Name)
			return
		}
		if col.Identity {
			if a.kind == "SET DEFAULT" {
				r.unsupported(a.pos, "a default for a column that SQLite numbers")
			}
			return
		}
		col.Default = ""
		d.set("default", "")
		if a.kind == "SET DEFAULT" {
			c.setDefault(a.x, col, d)
		}
	case "DROP EXPRESSION":
		if !col.Generated && !a.conditional {
			r.fail(a.name.pos, errcode.ObjectNotInPrerequisiteState, "column \"%s\" of relation \"%s\" is not a stored generated column", col.Name, c.rel.Name)
		}
		c.copied, col.Generated = c.copied || col.Generated, false
		d.parts = slices.DeleteFunc(d.parts, func(part declaredPart) bool { return part.word == "generated" || part.word == "as" })
	case "SET NOT NULL":
		if col.NotNull {
			return
		}
		col.NotNull = true
		d.set("not", "NOT NULL")
		c.mustHold(quoteName(col.Name)+" IS NOT NULL", errcode.NotNullViolation, `column "%s" of relation "%s" contains null values`, col.Name, c.rel.Name)
	case "DROP NOT NULL":
		if col.PrimaryKey > 0 {
			r.fail(a.name.pos, errcode.InvalidTableDefinition, "column \"%s\" is in a primary key", col.Name)
			return
		}
		col.NotNull = false
		d.set("not", "")
	case "TYPE":
		c.changeType(a, col, d)
	}
}

func (c *tableChange) setDefault(x expr, col *Column, d *declaredColumn) {
	form := defaultForm(x, col.Type)
	x = c.r.defaultFor(x, col)
	if c.r.err != nil || isNullConstant(x) && col.Domain == 0 {
		return
	}
	col.Default = bareSQL(x)
	d.set("default", c.r.print(func(p *printer) {
		p.bare = true
		p.w("DEFAULT ")
		p.remark(form)
		p.defaultExpr(x)
	}))
}

// columnConversion is resolver.stored for the new values of ALTER COLUMN … TYPE. They are calculated once, in the session's time zone.
const columnConversion = "the conversion of a column"

// changeType applies ALTER COLUMN … TYPE.
func (c *tableChange) changeType(a *alterAction, col *Column, d *declaredColumn) {
	r := c.r
	from, to := col.Type, a.column.typ
	if col.Generated {
		r.unsupported(a.pos, "changing the type of a generated column")
		return
	}
	if c.isShown(a, col) {
		return
	}
	item := relationItem(c.rel, c.rel.Name)
	definition := r.stored
	r.stored = columnConversion
	defer func() { r.stored = definition }()
	var value expr
	if a.x != nil {
		value = r.expr(a.x, &scope{items: []*rangeItem{item}, clause: "transform expressions"})
	} else {
		i := c.rel.column(col.Name)
		if i < 0 {
			return
		}
		value = item.ref(&item.columns[i], a.name.pos)
		if from.OID != 0 && pgtype.CastOf(from.OID, to.OID) < assigned {
			r.fail(a.name.pos, errcode.DatatypeMismatch, "column \"%s\" cannot be cast automatically to type %s", col.Name, formatType(to)).
				WithHint("You might need to specify \"USING %s::%s\".", quoteName(col.Name), formatType(to))
			return
		}
	}
	if r.err != nil {
		return
	}
	if pgtype.ElementOf(to.OID) != 0 {
		r.needsArrays(a.pos)
	}
	inexact := col.Inexact
	if inexact {
		c.checkConversion(a.pos, col)
	}
	r.storable(a.pos, col.Name, to)
	col.Type, col.Domain, col.Inexact = to, a.column.domain, false
	class, collation := col.storage()
	if d.typ = class; collation != "" {
		d.set("collate", "COLLATE "+collation)
	} else if i := d.find("collate"); i < 0 || strings.HasSuffix(d.parts[i].text, "BINARY") || pgfunc.TypeCollation(from.OID) != "" {
		d.set("collate", shownCollation(a.column.collation, to))
	}
	for d.find(typeCheckName) >= 0 {
		d.set(typeCheckName, "")
	}
	if check := r.schema.Types.domainCheck(col); check != "" {
		d.parts = append(d.parts, declaredPart{word: "check", name: domainCheckName, text: "CHECK (" + check + ")"})
	}
	if name, check := r.schema.Types.typeCheck(col.Name, to); name != "" {
		d.parts = append(d.parts, declaredPart{word: "check", name: typeCheckName + name, text: "CHECK (" + check + ")"})
	}
	c.types = append(c.types, TypeChange{Op: SetType, Relation: c.rel.Name, Column: col.Name, Type: col.Declared()})
	r.stored = definition
	c.retype(a, col, d)
	r.stored = columnConversion
	// Programs also write USING when it only repeats the column.
	if ref, ok := value.(*columnRef); ok && ref.col != nil && sameName(ref.col.name, col.Name) && widens(from, to) && !inexact && col.Domain == 0 {
		return
	}
	value = r.assign(value, relationItem(c.next, c.next.Name), c.next.column(col.Name))
	if r.err == nil {
		c.copied = true
		c.values[FoldName(col.Name)] = r.print(func(p *printer) { p.expr(value) })
	}
}

// widens reports whether all values of a type have the same form in another.
func widens(from, to pgtype.Type) bool {
	if from == to {
		return true
	}
	order := map[uint32]int{pgtype.Int2: 1, pgtype.Int4: 2, pgtype.Int8: 3}
	if order[from.OID] > 0 {
		return order[from.OID] <= order[to.OID]
	}
	if from.OID != pgtype.Varchar && from.OID != pgtype.Text || to.OID != pgtype.Varchar && to.OID != pgtype.Text {
		return false
	}
	most, limited := to.Length()
	length, was := from.Length()
	return !limited || was && length <= most
}

// isShown refuses to change the type of a column that a view or a generated column uses.
func (c *tableChange) isShown(a *alterAction, col *Column) bool {
	for _, other := range c.r.schema.dependents[FoldName(c.rel.Name)] {
		if other.Kind == View && other.usesColumn(c.rel, col.Name) {
			c.r.fail(a.name.pos, errcode.FeatureNotSupported, "cannot alter type of a column used by a view or rule").
				WithDetail("%s depends on column \"%s\"", c.r.schema.describe(other), col.Name)
			return true
		}
	}
	for i := range c.d.columns {
		for _, part := range c.d.columns[i].parts {
			if (part.word == "generated" || part.word == "as") && (&Relation{sql: part.text}).mentions(col.Name) {
				c.r.fail(a.name.pos, errcode.FeatureNotSupported, "cannot alter type of a column used by a generated column").
					WithDetail("Column \"%s\" is used by generated column \"%s\".", col.Name, c.d.columns[i].name)
				return true
			}
		}
	}
	return false
}

// retype plans a column's default, and the CHECKs that use the column, again for its new type.
func (c *tableChange) retype(a *alterAction, col *Column, d *declaredColumn) {
	r := c.r
	sql := c.d.sql(c.rel.Name)
	definition := r.schema.Define(c.rel, sql)
	if text := definition.Defaults[col.Name].Plain; text != "" && d.find("default") >= 0 {
		col.Default = ""
		d.set("default", "")
		if x, err := r.parseExpression(text); err == nil {
			failed := r.err
			c.setDefault(x, col, d)
			if r.err != nil && failed == nil {
				r.err = nil
				r.fail(a.name.pos, errcode.DatatypeMismatch, "default for column \"%s\" cannot be cast automatically to type %s", col.Name, formatType(col.Type))
			}
		}
	}
	parts, _ := c.d.described()
	for i, part := range parts {
		if part.word != "check" || !part.uses(col.Name) || i >= len(definition.Constraints) {
			continue
		}
		x, err := r.parseExpression(definition.Constraints[i].Check.Plain)
		if err != nil {
			continue
		}
		x = r.boolean(r.expr(x, c.scope()), "CHECK")
		if r.err != nil {
			r.err.Position = position(r.src, a.name.pos) // not that in the definition
			return
		}
		part.text = r.print(func(p *printer) {
			p.bare = true
			p.constraint(&constraint{kind: "CHECK", x: x, notValid: part.described.NotValid})
		})
	}
}

func (r *resolver) parseExpression(text string) (expr, error) {
	p := newParser(pgfunc.Qualify(text, r.schema.qualifiers(nil)))
	p.types, p.path = r.schema.Types, r.schema.path
	x := p.expr()
	p.end()
	if p.err != nil {
		return nil, p.err
	}
	return x, nil
}

// addColumn applies ADD COLUMN.
func (c *tableChange) addColumn(a *alterAction) {
	r, d := c.r, a.column
	var keys []constraint // they become constraints of the table
	d.constraints = slices.DeleteFunc(slices.Clone(d.constraints), func(x constraint) bool {
		key := x.kind == "PRIMARY KEY" || x.kind == "UNIQUE"
		if key {
			x.columns = []nameAt{d.nameAt}
			keys = append(keys, x)
		}
		return key
	})
	if pgtype.ElementOf(d.typ.OID) != 0 {
		r.needsArrays(d.pos)
	}
	r.storable(d.pos, d.name, d.typ)
	c.next.Columns = append(c.next.Columns, Column{Name: d.name, Type: d.typ, Domain: d.domain})
	r.chooseForms(c.next, []columnDef{d}, nil)
	col := &c.next.Columns[len(c.next.Columns)-1]
	if d.serial = d.serial || slices.ContainsFunc(d.constraints, func(x constraint) bool { return x.kind == "IDENTITY" }); d.serial {
		c.addSequence(&d, col)
	}
	t := &newTable{r: r, def: &createTable{}, relation: c.next, scope: c.scope()}
	var references []constraint
	for i := range d.constraints {
		x := &d.constraints[i]
		col.NotNull = col.NotNull || x.kind == "NOT NULL"
		if x.kind == "CHECK" && x.name == "" {
			x.name = c.freeName(ObjectName(c.rel.Name, d.name, "check"))
		}
		t.constraint(x, col)
		if x.kind == "REFERENCES" {
			with := *x
			with.columns = []nameAt{d.nameAt}
			references = append(references, with)
		}
	}
	if r.err != nil {
		return
	}
	printed := r.print(func(p *printer) {
		p.bare = true
		p.column(&d, col, nil)
	})
	declared, ok := (&Relation{Name: c.rel.Name, Columns: c.next.Columns, sql: "CREATE TABLE t (" + printed + ")"}).declaration()
	if !ok {
		r.unsupported(d.pos, "this column")
		return
	}
	c.d.columns = append(c.d.columns, declared.columns[0])
	c.types = append(c.types, TypeChange{Op: SetType, Relation: c.rel.Name, Column: d.name, Type: col.Declared()})
	c.copied = true
	c.values[FoldName(d.name)] = "NULL"
	if sql := r.schema.Types.defaultSQL(col); sql != "" {
		c.values[FoldName(d.name)] = sql
	}
	for i := range references {
		c.mustRefer(&references[i])
	}
	for i := range keys {
		c.addConstraint(&alterAction{pos: a.pos, kind: "ADD CONSTRAINT", constraint: keys[i]})
	}
}
