package sqldump

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/sqltext"
	"github.com/quorate/quorate/internal/value"
)

// shellText is the definition of an object for sqlite3.
type shellText struct {
	sql      string   // "" if sqlite3 cannot have the object
	notes    []string // the differences
	computed []computedColumn
}

// computedColumn is a generated column that is an ordinary one in sqlite3.
type computedColumn struct {
	name    string // quoted
	virtual bool   // computed when it is read
}

// forShell translates the definition of an object for sqlite3.
func forShell(o object, virtual bool, functions isFunction) (out shellText) {
	sql := withoutCollations(statementText(o.sql))
	switch {
	case virtual:
		out = virtualForShell(o, sql)
	case o.kind == "table":
		t := tableEditor{object: o, sql: sql, tokens: sqltext.Tokens(sql), functions: functions}
		out = t.edit()
	case o.kind == "index":
		out = indexForShell(o, sql, functions)
	default:
		out = programForShell(o, sql, functions)
	}
	if sql != statementText(o.sql) && out.sql != "" {
		out.notes = append(out.notes, o.kind+" "+o.name+" compares some values as texts")
	}
	out.sql = shellInput(out.sql, virtual)
	return out
}

// withoutCollations removes Quorate's own collations, which sqlite3 refuses.
func withoutCollations(sql string) string {
	var edits []sqltext.Edit
	tokens := sqltext.Tokens(sql)
	for i := 2; i < len(tokens); i++ {
		if tokens[i-1].Is("COLLATE") && strings.HasPrefix(tokens[i].Name(), "q_") {
			edits = append(edits, sqltext.Edit{Start: tokens[i-2].End, End: tokens[i].End})
		}
	}
	return sqltext.Apply(sql, edits)
}

// programForShell translates a view or a trigger. A function that sqlite3 does not have stays: sqlite3 looks it up when
// the object is used, and names it in the error.
func programForShell(o object, sql string, functions isFunction) shellText {
	x := newTranslation(sql, functions)
	tokens := sqltext.Tokens(sql)
	text := x.expression(tokens)
	switch {
	case len(x.syntax) > 0:
		return shellText{notes: []string{"there is no " + o.kind + " " + o.name + ": " + x.why()}}
	case len(x.missing) > 0:
		return shellText{sql: sql, notes: []string{o.kind + " " + o.name + " fails when it is used: " + x.why()}}
	}
	return shellText{sql: sqltext.Apply(sql, []sqltext.Edit{{Start: tokens[0].Start, End: tokens[len(tokens)-1].End, Text: text}})}
}

// virtualForShell removes options of fts5 that sqlite3 3.40 does not have (https://sqlite.org/fts5.html, sections 4.3
// to 4.8).
func virtualForShell(o object, sql string) shellText {
	tokens := sqltext.Tokens(sql)
	open := slices.IndexFunc(tokens, func(t sqltext.Token) bool { return t.Text == "(" })
	out := shellText{sql: sql}
	if open < 0 {
		return out
	}
	close := sqltext.Closing(tokens, open)
	var kept []string
	for _, part := range sqltext.Split(tokens[open+1 : close]) {
		if len(part) == 0 {
			return out
		}
		text := sql[part[0].Start:part[len(part)-1].End]
		if len(part) > 2 && part[1].Text == "=" {
			name, values := part[0].Name(), part[2:]
			switch {
			case sqltext.IsOneOf(name, "contentless_delete", "contentless_unindexed", "locale", "tokendata"):
				out.notes = append(out.notes, "table "+o.name+" is without the option "+name)
				continue
			case sqltext.IsOneOf(name, "tokenize") && len(values) == 1:
				if tokenizer, changed := trigram(values[0].Name()); changed {
					out.notes = append(out.notes, "table "+o.name+" is without the tokenizer's option remove_diacritics")
					text = "tokenize = " + sqltext.QuoteText(tokenizer)
				}
			}
		}
		kept = append(kept, text)
	}
	if len(out.notes) > 0 {
		out.sql = sqltext.Apply(sql, []sqltext.Edit{{Start: tokens[open].End, End: tokens[close].Start, Text: strings.Join(kept, ", ")}})
	}
	return out
}

// trigram removes the option remove_diacritics, which the tokenizer has since SQLite 3.45.
func trigram(tokenizer string) (without string, changed bool) {
	words := strings.Fields(tokenizer)
	if len(words) == 0 || !strings.EqualFold(words[0], "trigram") {
		return tokenizer, false
	}
	kept := words[:1:1]
	for i := 1; i < len(words); i += 2 {
		if strings.EqualFold(words[i], "remove_diacritics") {
			changed = true
			continue
		}
		kept = append(kept, words[i:min(i+2, len(words))]...)
	}
	return strings.Join(kept, " "), changed
}

// indexForShell translates CREATE [UNIQUE] INDEX name ON table (keys) [WHERE …].
func indexForShell(o object, sql string, functions isFunction) shellText {
	tokens := sqltext.Tokens(sql)
	on := slices.IndexFunc(tokens, func(t sqltext.Token) bool { return t.Is("ON") })
	open := on + 2
	if on < 0 || open >= len(tokens) || tokens[open].Text != "(" {
		return shellText{sql: sql}
	}
	var edits []sqltext.Edit
	unique := tokens[1].Is("UNIQUE")
	distinct := true // different keys are different in sqlite3 too
	close := sqltext.Closing(tokens, open)
	parts := sqltext.Split(tokens[open+1 : close])
	keys := len(parts)
	if close+2 < len(tokens) {
		parts = append(parts, tokens[close+2:]) // after WHERE
	}
	for i, part := range parts {
		x := newTranslation(sql, functions)
		text := x.expression(part)
		if !x.ok() {
			return shellText{notes: []string{"there is no index " + o.name + ": " + x.why()}}
		}
		distinct = distinct && (x.fidelity == exact || i < keys && foldsCase(sql, part, functions))
		if from, to := part[0].Start, part[len(part)-1].End; text != sql[from:to] {
			edits = append(edits, sqltext.Edit{Start: from, End: to, Text: text})
		}
	}
	out := shellText{}
	if unique && !distinct {
		edits = append(edits, sqltext.Edit{Start: tokens[0].End, End: tokens[1].End})
		out.notes = []string{"index " + o.name + " is not UNIQUE: sqlite3 may consider different keys equal"}
	}
	out.sql = sqltext.Apply(sql, edits)
	return out
}

// foldsCase reports whether a key is only lower(x) or upper(x). sqlite3's functions change only ASCII letters, so keys
// that are equal for them are equal in Quorate too.
func foldsCase(sql string, key []sqltext.Token, functions isFunction) bool {
	if !sqltext.IsOneOf(functionName(key), "lower", "upper") {
		return false
	}
	close := sqltext.Closing(key, 1)
	for i := close + 1; i < len(key); i++ {
		switch {
		case key[i].Is("COLLATE"):
			i++
		case !key[i].Is("ASC", "DESC"):
			return false
		}
	}
	x := newTranslation(sql, functions)
	x.text(key[2:close])
	return x.ok() && x.fidelity == exact
}

// tableEditor translates a CREATE TABLE.
type tableEditor struct {
	object
	sql       string
	tokens    []sqltext.Token
	functions isFunction
	edits     []sqltext.Edit
	out       shellText
}

func (t *tableEditor) edit() shellText {
	open := slices.IndexFunc(t.tokens, func(t sqltext.Token) bool { return t.Text == "(" })
	if open < 0 {
		return shellText{sql: t.sql}
	}
	at := open + 1
	for _, part := range sqltext.Split(t.tokens[at:sqltext.Closing(t.tokens, open)]) {
		t.definition(at, at+len(part))
		at += len(part) + 1
	}
	t.out.sql = sqltext.Apply(t.sql, t.edits)
	return t.out
}

// definition translates the definition of a column or a constraint of the table.
func (t *tableEditor) definition(from, to int) {
	i, column := from, ""
	if !t.tokens[from].Is("CONSTRAINT", "PRIMARY", "UNIQUE", "CHECK", "FOREIGN") {
		column = t.tokens[from].Name()
		i++
	}
	start := i // first token of the constraint, which may be its name
	for i < to {
		open := t.opens(i)
		if open == 0 {
			if c := t.tokens[i]; c.Text[0] >= '0' && c.Text[0] <= '9' {
				t.replace(sqltext.Edit{Start: c.Start, End: c.End, Text: withoutUnderscores(c.Text)})
			}
			if t.tokens[i].Is("CONSTRAINT") {
				start = i
				i += 2
				continue
			}
			if t.tokens[i].Text == "(" {
				i = sqltext.Closing(t.tokens, i)
			}
			i++
			start = i
			continue
		}
		end := sqltext.Closing(t.tokens, open)
		switch first := strings.ToUpper(t.tokens[i].Text); first {
		case "CHECK":
			end = t.check(from, start, open, end)
		case "DEFAULT":
			t.defaultValue(column, start, open, end)
		default:
			end = t.generated(column, start, open, end)
		}
		i = end + 1
		start = i
	}
}

// opens returns the index of the parenthesis before the expression of a CHECK, a DEFAULT or a generated column that
// begins at i, 0 if none begins there.
func (t *tableEditor) opens(i int) int {
	words := func(list ...string) int {
		for n, w := range list {
			if i+n >= len(t.tokens) || !strings.EqualFold(t.tokens[i+n].Text, w) {
				return 0
			}
		}
		return i + len(list) - 1
	}
	return max(words("CHECK", "("), words("DEFAULT", "("), words("AS", "("), words("GENERATED", "ALWAYS", "AS", "("))
}

// translate translates the expression between two parentheses. The edit is valid if x.ok().
func (t *tableEditor) translate(open, end int) (x *translation, e sqltext.Edit) {
	x = newTranslation(t.sql, t.functions)
	inside := t.tokens[open+1 : end]
	e = sqltext.Edit{Start: inside[0].Start, End: inside[len(inside)-1].End, Text: x.expression(inside)}
	return x, e
}

func (t *tableEditor) replace(e sqltext.Edit) {
	if t.sql[e.Start:e.End] != e.Text {
		t.edits = append(t.edits, e)
	}
}

// remove removes tokens, and the space before them.
func (t *tableEditor) remove(first, last int) {
	t.edits = append(t.edits, sqltext.Edit{Start: t.tokens[first-1].End, End: t.tokens[last].End})
}

// check translates or removes a CHECK, and returns its last token.
func (t *tableEditor) check(from, start, open, end int) int {
	x, e := t.translate(open, end)
	if end+2 < len(t.tokens) && t.tokens[end+1].Is("ON") && t.tokens[end+2].Is("CONFLICT") {
		end += 3
	}
	if x.usesTime {
		x.reject(&x.missing, "the time, which SQLite does not allow there")
	}
	if x.ok() {
		t.replace(e)
		return end
	}
	what := "CHECK"
	if t.tokens[start].Is("CONSTRAINT") {
		what += " " + t.tokens[start+1].Name()
	}
	t.note("is without " + what + ": " + x.why())
	if start == from {
		if next := t.tokens[end+1].Text; next != "," && next != ")" {
			// SQLite needs no comma before the next constraint of the table.
			t.edits = append(t.edits, sqltext.Edit{Start: t.tokens[start].Start, End: t.tokens[end].End, Text: "CHECK (1)"})
			return end
		}
		start-- // the comma before it
	}
	t.remove(start, end)
	return end
}

func (t *tableEditor) defaultValue(column string, start, open, end int) {
	x, e := t.translate(open, end)
	if x.ok() {
		t.replace(e)
		return
	}
	if len(x.syntax) > 0 {
		t.remove(start, end)
	} else if hasWords(t.tokens[:start], column, "INTEGER", "PRIMARY", "KEY") || hasWords(t.tokens, "PRIMARY", "KEY", "(", column, ")") {
		return // SQLite numbers the rows, whatever the default is
	}
	t.note("has no DEFAULT for column " + column + ", a value must be given: " + x.why())
}

// generated translates a generated column or makes it an ordinary one. It returns the last token of the clause.
func (t *tableEditor) generated(column string, start, open, end int) int {
	x, e := t.translate(open, end)
	virtual := true
	if end+1 < len(t.tokens) && t.tokens[end+1].Is("STORED", "VIRTUAL") {
		end++
		virtual = t.tokens[end].Is("VIRTUAL")
	}
	if x.ok() && x.fidelity == exact {
		t.replace(e)
		return end
	}
	t.out.computed = append(t.out.computed, computedColumn{sqltext.QuoteName(column), virtual})
	t.note("has column " + column + " as an ordinary column, with its present values")
	t.remove(start, end)
	return end
}

func (t *tableEditor) note(what string) {
	t.out.notes = append(t.out.notes, "table "+t.name+" "+what)
}

// translate sets the definitions for sqlite3.
func (s *schema) translate(src Source) error {
	known := make(map[string]bool)
	err := src.Query(`SELECT DISTINCT lower(name) FROM pragma_function_list`, func(row []value.Value) error {
		known[row[0].Text()] = true
		return nil
	})
	if err != nil {
		return err
	}
	functions := func(name string) bool {
		return known[name] || s.restored && (strings.HasPrefix(name, "q_") || ownFunctions[name])
	}
	missing := make(map[string]bool) // views
	for _, t := range s.tables {
		t.shell = forShell(t.object, t.virtual, functions)
		t.keepComputed(src)
	}
	for i := range s.rest {
		o := &s.rest[i]
		o.shell = forShell(*o, false, functions)
		if missing[strings.ToLower(o.table)] && o.kind == "trigger" {
			o.shell = shellText{notes: []string{"there is no trigger " + o.name + ": its view is missing"}}
		}
		if o.kind == "view" && o.shell.sql == "" {
			missing[strings.ToLower(o.name)] = true
		}
	}
	return nil
}

// keepComputed moves generated columns that are ordinary in sqlite3 from columns to computed. A column that cannot be
// computed for every row gets no values.
func (t *table) keepComputed(src Source) {
	for _, c := range t.shell.computed {
		t.columns = slices.DeleteFunc(t.columns, func(name string) bool { return strings.EqualFold(name, c.name) })
	}
	if len(t.columns) == 0 && t.rowID == "" {
		return // the rows are dumped with DEFAULT VALUES
	}
	for _, c := range t.shell.computed {
		if c.virtual {
			err := src.Query("SELECT count("+c.name+") FROM main."+sqltext.QuoteName(t.name), func([]value.Value) error { return nil })
			if err != nil {
				t.shell.notes = append(t.shell.notes, "table "+t.name+" has no values in column "+sqltext.NameOf(c.name)+": "+err.Error())
				continue
			}
		}
		t.computed = append(t.computed, c.name)
	}
}
