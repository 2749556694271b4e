package sqlplan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
)

// tableChange is a change of a table's declaration that SQLite has no statement for. A new table is created with the new
// declaration. Then the state machine gives that to the table that it replaces (ReplaceDeclaration), or also the new table's
// rows, if they were copied because they or their keys have another form (ReplaceTable). So indexes, triggers, views and
// foreign keys keep referring to the same table.
type tableChange struct {
	r         *resolver
	pos       int
	rel, next *Relation // before and after
	d         *declaration
	copied    bool
	values    map[string]string // by column of the new table: SQL for its value
	before    []*Plan           // queries that fail if rows violate what is new
	after     []*Plan
	types     []TypeChange
	names     map[*Constraint]string // of the constraints before
	warnings  []string
}

// changeTable begins a change.
func (r *resolver) changeTable(pos int, rel *Relation) *tableChange {
	c := &tableChange{r: r, pos: pos, rel: rel, next: copyOf(rel), values: make(map[string]string), names: make(map[*Constraint]string)}
	if !r.allKnow(pos, "this change of a table") {
		return c
	}
	var ok bool
	if c.d, ok = rel.declaration(); !ok {
		r.unsupported(pos, "changing the declaration of table \"%s\", which was not made by Quorate,", rel.Name)
		return c
	}
	parts, list := c.d.described()
	for i, name := range ConstraintNames(rel.Name, list) {
		c.names[parts[i].described] = name
	}
	return c
}

func (c *tableChange) apply(a *alterAction) {
	r := c.r
	switch a.kind {
	case "ADD":
		c.addColumn(a)
	case "ADD CONSTRAINT":
		c.addConstraint(a)
	case "ADD IDENTITY", "DROP IDENTITY":
		c.changeIdentity(a)
	case "DROP CONSTRAINT", "VALIDATE", "ALTER CONSTRAINT", "RENAME CONSTRAINT":
		c.changeConstraint(a)
	default:
		i := c.next.column(a.name.name)
		if i < 0 {
			r.fail(a.name.pos, errcode.UndefinedColumn, "column \"%s\" of relation \"%s\" does not exist", a.name.name, c.rel.Name)
			return
		}
		c.changeColumn(a, &c.next.Columns[i], c.d.column(a.name.name))
	}
}

// mustHold adds a check of the present rows. If the table is copied, the new one checks them.
func (c *tableChange) mustHold(condition string, code errcode.Code, format string, args ...any) {
	c.before = append(c.before, c.refusal(quoteName(c.rel.Name)+" WHERE NOT ("+condition+")", code, fmt.Sprintf(format, args...), "NULL"))
}

// refusal returns a query that fails if there is a row. detail is SQL.
func (c *tableChange) refusal(rows string, code errcode.Code, message, detail string) *Plan {
	return definitionPart("SELECT q_refuse(" + quoteText(string(code)) + ", " + quoteText(message) + ", " + detail + ") FROM " + rows + " LIMIT 1")
}

// scope is that of constraints of the new declaration.
func (c *tableChange) scope() *scope {
	return &scope{items: []*rangeItem{relationItem(c.next, c.next.Name)}, clause: "check constraints", bare: true}
}

// plans returns the statements of the change.
func (c *tableChange) plans() []*Plan {
	r := c.r
	c.keepNames()
	if key := c.next.primaryKey(); len(key) == 1 {
		c.next.NoRowidAlias = !strings.EqualFold(c.d.column(key[0]).typ, "INTEGER")
	}
	if c.next.WithoutRowid && len(c.next.primaryKey()) == 0 { // SQLite needs a key there
		c.next.WithoutRowid = false
		c.d.options = strings.TrimSuffix(c.d.options, ", WITHOUT ROWID")
	}
	made := freeName(ReplacementPrefix+c.rel.Name, r.schema.taken)
	var plans []*Plan
	if c.copied {
		plans = slices.DeleteFunc(c.before, func(p *Plan) bool { return strings.HasPrefix(p.SQL, "SELECT ") }) // the new table checks its rows
		plans = append(plans, definitionPart(c.d.sql(made)), definitionPart(c.copyRows(made), append([]TypeChange{{Op: ReplaceTable, Relation: c.rel.Name, NewName: made}}, c.types...)...))
		for _, index := range r.schema.indexes(c.rel) {
			plans = append(plans, definitionPart("REINDEX main."+quoteName(index.Name)))
		}
	} else {
		plans = append(c.before, definitionPart(c.d.sql(made), append([]TypeChange{{Op: ReplaceDeclaration, Relation: c.rel.Name, NewName: made}}, c.types...)...))
	}
	plans = append(plans, definitionPart("DROP TABLE "+quoteName(made)))
	plans = append(plans, c.after...)
	last := *plans[len(plans)-1]
	c.next.ReadDeclaration(c.d.sql(c.rel.Name))
	c.checkReferenceTypes()
	last.edits = append(slices.Clone(last.edits), edit{c.rel.Name, c.next})
	last.Warnings = append(slices.Clone(last.Warnings), c.warnings...)
	plans[len(plans)-1] = &last
	return plans
}

// copyRows returns the statement that copies the rows. They keep their numbers, by which full text indexes find them.
func (c *tableChange) copyRows(to string) string {
	var names, values []string
	alias := c.next.RowidAlias()
	number := ""
	if !c.rel.WithoutRowid {
		for _, name := range []string{"rowid", "_rowid_", "oid"} {
			if c.next.column(name) < 0 && c.rel.column(name) < 0 {
				number = name
				break
			}
		}
	}
	if number != "" && alias < 0 && !c.next.WithoutRowid {
		names, values = append(names, number), append(values, number)
	}
	for i := range c.next.Columns {
		col := &c.next.Columns[i]
		if col.Generated {
			continue
		}
		value := c.values[FoldName(col.Name)]
		if value == "" {
			value = quoteName(col.Name)
		}
		if i == alias && (c.rel.column(col.Name) < 0 || !c.rel.Columns[c.rel.column(col.Name)].NotNull) {
			value = "ifnull(" + value + ", '')" // see notNullKey
		}
		names, values = append(names, quoteName(col.Name)), append(values, value)
	}
	sql := "INSERT INTO " + quoteName(to) + " (" + strings.Join(names, ", ") + ") SELECT " + strings.Join(values, ", ") + " FROM " + quoteName(c.rel.Name)
	if number != "" {
		sql += " ORDER BY " + number
	}
	return sql
}
