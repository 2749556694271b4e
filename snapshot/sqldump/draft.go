package sqldump

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/sqltext"
)

// draft is a CREATE TABLE, with what later statements add to it.
type draft struct {
	name    string
	created Statement
	first   int               // index of the token of created with which the name begins
	open    int               // index of the parenthesis before the columns
	columns map[string]string // additions to columns, by lower-case name
	added   []string          // constraints of the table
}

// relationName reads [schema.]name, and returns the index of the token after it.
func relationName(t []sqltext.Token, at int) (name string, end int) {
	schema := ""
	if at+2 < len(t) && t[at+1].Text == "." {
		schema = t[at].Name() + "."
		at += 2
	}
	if at >= len(t) {
		return "", at
	}
	name = t[at].Name()
	if t[at].Text[0] != '"' {
		name = strings.ToLower(name)
	}
	return schema + name, at + 1
}

// readTable begins a draft with CREATE TABLE name (….
func (o *Outline) readTable(s Statement) {
	t := postgresTokens(s.Text)
	at := slices.IndexFunc(t, func(p sqltext.Token) bool { return p.Is("TABLE") }) + 1
	if at+3 < len(t) && t[at].Is("IF") && t[at+1].Is("NOT") {
		at += 3
	}
	name, end := relationName(t, at)
	if end >= len(t) || t[end].Text != "(" || name == "" {
		return
	}
	if sqltext.Closing(t, end) == len(t) || o.tables[strings.ToLower(name)] != nil {
		return // an error, or IF NOT EXISTS
	}
	d := &draft{name: name, created: s, first: at, open: end, columns: make(map[string]string)}
	o.tables[strings.ToLower(name)], o.drafts = d, append(o.drafts, d)
}

// add appends to a column's definition.
func (d *draft) add(column, text string) { d.columns[column] += " " + text }

func (o *Outline) forget(names []sqltext.Token) {
	for i := range names {
		if name, _ := relationName(names, i); name != "" {
			delete(o.tables, strings.ToLower(name))
		}
	}
}

// readAlter adds the changes of ALTER TABLE to the table's draft, if it can add all of them.
func (o *Outline) readAlter(s Statement) {
	t := postgresTokens(s.Text)
	at := 2
	if at+2 < len(t) && t[at].Is("IF") && t[at+1].Is("EXISTS") {
		at += 2
	}
	if at < len(t) && t[at].Is("ONLY") {
		at++
	}
	name, end := relationName(t, at)
	d := o.tables[strings.ToLower(name)]
	if end >= len(t) {
		return
	}
	var changes []func()
	reason := ""
	for _, action := range sqltext.Split(t[end:]) {
		text := func(from int) string { return s.Text[action[from].Start:action[len(action)-1].End] }
		word := func(i int, words ...string) bool { return i < len(action) && action[i].Is(words...) }
		column := 1 // of ALTER [COLUMN] name
		if word(1, "COLUMN") {
			column++
		}
		switch {
		case word(0, "OWNER"):
			reason = noRoles
		case word(0, "CLUSTER", "REPLICA"), word(0, "SET") && word(1, "(", "LOGGED", "UNLOGGED", "TABLESPACE", "WITHOUT"),
			word(0, "ALTER") && word(column+1, "SET") && word(column+2, "STATISTICS", "STORAGE", "COMPRESSION"):
			reason = noStorage
		case d == nil:
			return
		case word(0, "ADD") && word(1, "CONSTRAINT", "PRIMARY", "UNIQUE", "FOREIGN", "CHECK") && !hasWords(action, "USING", "INDEX") &&
			!hasWords(action, "NOT", "VALID"):
			constraint := text(1)
			changes = append(changes, func() { d.added = append(d.added, constraint) })
		case word(0, "ALTER") && word(column+1, "SET") && word(column+2, "DEFAULT", "NOT"):
			more := text(column + 2)
			changes = append(changes, func() { d.add(strings.ToLower(action[column].Name()), more) })
		case word(0, "ALTER") && word(column+1, "ADD") && word(column+2, "GENERATED"):
			more := text(column + 2)
			changes = append(changes, func() { d.add(strings.ToLower(action[column].Name()), more) })
		default:
			delete(o.tables, strings.ToLower(name)) // later changes may need this one
			return
		}
	}
	for _, change := range changes {
		change()
	}
	if reason != "" {
		o.skip(s, reason)
	} else {
		o.replace(s.End, "", "")
	}
}

// end replaces the definitions of tables after the whole script was read.
func (o *Outline) end() {
	for _, d := range o.drafts {
		if len(d.added) > 0 || len(d.columns) > 0 {
			o.instead[d.created.End] = replacement{d.definition(), PostgreSQL}
		}
	}
}

// definition returns CREATE TABLE with the additions. It removes IF NOT EXISTS, because an existing table may have
// other keys.
func (d *draft) definition() string {
	sql := d.created.Text
	t := postgresTokens(sql)
	end := sqltext.Closing(t, d.open)
	table := slices.IndexFunc(t, func(p sqltext.Token) bool { return p.Is("TABLE") })
	edits := []sqltext.Edit{{Start: t[table+1].Start, End: t[d.first].Start}} // IF NOT EXISTS
	for _, part := range sqltext.Split(t[d.open+1 : end]) {
		if len(part) == 0 {
			continue
		}
		after := part[len(part)-1].End
		edits = append(edits, sqltext.Edit{Start: after, End: after, Text: d.columns[strings.ToLower(part[0].Name())]})
	}
	for i, constraint := range d.added {
		if i > 0 || end > d.open+1 {
			constraint = ", " + constraint
		}
		edits = append(edits, sqltext.Edit{Start: t[end].Start, End: t[end].Start, Text: constraint})
	}
	return sqltext.Apply(sql, edits)
}
