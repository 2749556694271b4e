package sqlplan

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// SchemaMark stands in a Text before the names of tables that need their schema if it is not in the search path.
const SchemaMark = pgfunc.SchemaMark

// Text is SQL as PostgreSQL shows it. Pretty has fewer parentheses, as psql and pg_get_…def(…, true) want it.
type Text struct{ Plain, Pretty string }

// Definition is what the declaration of a relation or trigger says beyond its columns.
type Definition struct {
	Defaults    map[string]Text   // by column; for generated columns their expression
	Collations  map[string]string // by column, if it is not the default
	Serial      bool              // the key was declared as serial
	Constraints []Constraint
	Index       IndexDefinition
	Query       Text        // of a view
	Reads       []*Relation // by the view's query
	Trigger     TriggerDefinition
}

// Constraint is a constraint of a table.
type Constraint struct {
	Kind     byte // as pg_constraint.contype: p, u, f, c
	Name     string
	Columns  []string
	Check    Text
	Stored   string // the expression of a CHECK as the declaration has it
	NotValid bool
	// For foreign keys:
	Table              string
	References         []string // the columns, nil for the primary key
	OnDelete, OnUpdate byte     // as pg_constraint.confdeltype
	MatchFull          bool
	Deferrable         bool
	Deferred           bool
}

// IndexDefinition says what an index contains.
type IndexDefinition struct {
	Unique   bool
	Method   string     // of PostgreSQL
	Keys     []IndexKey // with the INCLUDEd columns, which are last
	Included int
	Where    Text
	whereSQL string // Where as it is stored
}

// IndexKey is a column or expression of an index.
type IndexKey struct {
	Column string // "" for an expression
	Expr   Text
	Type   uint32 // of the expression; 0: not known
	Name   string // that PostgreSQL gives to a column with the expression; "" for none
	Call   bool   // the expression is a call, which needs no parentheses
	Desc   bool
	Nulls  bool // NULLS FIRST, or DESC NULLS LAST: not the default
	// Collation and Class, the operator class, are "" unless they were named.
	Collation, Class string
	sql              string // Expr as it is stored
}

// Comments in stored declarations say what SQLite does not distinguish, for those who read the definitions.

// writtenNames are functions that are stored as another one, with their name in a comment after the call.
var writtenNames = words(joinedRowComment, "current_timestamp", "char_length", "character_length", "uuid_generate_v4",
	"clock_timestamp", "statement_timestamp", "transaction_timestamp")

// joinedRowComment follows the whole row of a table in the CASE that makes it NULL if an outer join has found none.
const joinedRowComment = "joined row"

// serialComment follows AUTOINCREMENT if the column was declared as serial and not as an identity column.
const serialComment = "serial"

// nullsComment follows a column of an index with IndexKey.Nulls.
const nullsComment = "nulls"

// commentBefore returns the text of the comment before the current token, "" if there is none.
func (p *parser) commentBefore() string {
	text, _ := strings.CutPrefix(strings.TrimSpace(p.src[min(p.last, p.tok.pos):p.tok.pos]), "/*")
	text, ok := strings.CutSuffix(text, "*/")
	if !ok {
		return ""
	}
	return strings.TrimSpace(text)
}

// TriggerDefinition says when a trigger is executed.
type TriggerDefinition struct {
	Timing, Event string
	Columns       []string // of UPDATE OF
	When          Text
	Body          string
}

// Define reads the declaration of a relation or trigger as SQLite stores it. table is the relation that it belongs to. What
// PostgreSQL could not say is shown in SQLite's words.
func (s *Schema) Define(table *Relation, sql string) Definition {
	p := &definitionParser{parser: &parser{lexer: lexer{src: sql, stored: true}}, schema: s, table: table}
	p.advance()
	p.def.Defaults = make(map[string]Text)
	p.accept("create")
	switch {
	case p.accept("table"):
		p.createTable()
	case p.accept("view"):
		if written, ok := s.writtenDefinition(table); ok {
			return written
		}
		p.createView()
	case p.accept("trigger"):
		p.createTrigger()
	default:
		p.def.Index.Unique = p.accept("unique")
		if p.accept("index") {
			p.createIndex()
		}
	}
	return p.def
}

// DefinitionOf is Define for the declaration of a table or view.
func (s *Schema) DefinitionOf(rel *Relation) Definition { return s.Define(rel, rel.sql) }

// definitionParser reads stored declarations. It accepts more than the planner, because databases of other programs were
// declared in SQLite's own words.
type definitionParser struct {
	*parser
	schema *Schema
	table  *Relation
	def    Definition
}

func (p *definitionParser) skipIfNotExists() {
	if p.accept("if") {
		p.accept("not")
		p.accept("exists")
	}
}

// show returns the PostgreSQL form of an expression that ends at the current token.
func (p *definitionParser) show(e expr, from int, as pgtype.Type) Text {
	if p.err == nil && p.schema != nil {
		return p.schema.showExpression(e, p.table, as, p.src[from:p.last])
	}
	return Text{}
}

// constraintWords begin a column's constraints, and so end its type.
var constraintWords = words("constraint", "primary", "not", "null", "unique", "check", "default", "collate", "references", "generated", "as")

func (p *definitionParser) createTable() {
	p.skipIfNotExists()
	p.label()
	p.expectOp("(")
	for p.err == nil {
		switch {
		case p.is("constraint"), p.is("primary"), p.is("unique"), p.is("check"), p.is("foreign"):
			p.constraint("")
		default:
			p.column()
		}
		if !p.acceptOp(",") {
			return
		}
	}
}

// within reports whether an item of a list in parentheses goes on.
func (p *definitionParser) within() bool {
	return p.err == nil && p.tok.kind != tokEnd && !p.isOp(",") && !p.isOp(")")
}

// column reads a column with its constraints.
func (p *definitionParser) column() {
	name := p.label()
	for p.within() && (p.tok.kind != tokWord || !constraintWords[p.tok.text]) {
		p.skip() // a word of the type, or its modifiers
	}
	for p.within() {
		p.constraint(name)
	}
}

// skip takes a token or everything in parentheses.
func (p *definitionParser) skip() {
	depth := 0
	for {
		switch {
		case p.isOp("("):
			depth++
		case p.isOp(")"):
			depth--
		}
		p.advance()
		if depth <= 0 || p.tok.kind == tokEnd {
			return
		}
	}
}

// constraint reads a constraint of a column, or of the table if column is "".
func (p *definitionParser) constraint(column string) {
	c := Constraint{}
	if p.accept("constraint") {
		c.Name = p.label()
	}
	if column != "" {
		c.Columns = []string{column}
	}
	switch {
	case p.accept("not"), p.accept("null"):
		p.accept("null")
		return
	case p.accept("default"):
		p.defaultValue(column)
		return
	case p.accept("collate"):
		if name := p.collationName(); name != "" {
			if p.def.Collations == nil {
				p.def.Collations = make(map[string]string)
			}
			p.def.Collations[column] = name
		}
		return
	case p.accept("generated"), p.is("as"):
		p.accept("always")
		p.expect("as")
		p.generated(column)
		return
	case p.accept2("primary", "key"):
		c.Kind = 'p'
	case p.accept("unique"):
		c.Kind = 'u'
	case p.accept("check"):
		p.expectOp("(")
		c.NotValid = p.skipOldRow()
		from := p.tok.pos
		e := p.expr()
		c.Kind, c.Check, c.Stored = 'c', p.show(e, from, boolType()), strings.TrimSpace(p.src[from:p.tok.pos])
		if column == "" {
			c.Columns = namesIn(e, p.table, nil)
		}
		p.expectOp(")")
	case p.is("references"), p.accept2("foreign", "key"):
		c.Kind = 'f'
	default:
		p.advance()
		return
	}
	if column == "" && c.Kind != 'c' {
		c.Columns = p.keyColumns()
	}
	if c.Kind == 'f' {
		p.foreignKey(&c)
		p.referenceOptions(&c)
	}
	for p.accept("asc") || p.accept("desc") {
	}
	if p.accept("autoincrement") {
		p.def.Serial = p.commentBefore() == serialComment
	}
	if c.isKey() && strings.HasPrefix(p.commentBefore(), "DEFERRABLE") { // SQLite can defer only foreign keys
		c.Deferrable, c.Deferred = true, p.commentBefore() != "DEFERRABLE"
	}
	for p.accept("on") { // ON CONFLICT
		p.advance()
		p.advance()
	}
	if !strings.HasPrefix(c.Name, "quorate ") { // the type's own
		p.def.Constraints = append(p.def.Constraints, c)
	}
}

func (p *definitionParser) keyColumns() (columns []string) {
	p.expectOp("(")
	for p.err == nil {
		columns = append(columns, p.label())
		for p.within() {
			p.advance() // such as DESC
		}
		if !p.acceptOp(",") {
			break
		}
	}
	p.expectOp(")")
	return columns
}

func (p *definitionParser) foreignKey(c *Constraint) {
	p.expect("references")
	c.Table = p.label()
	if p.isOp("(") {
		c.References = p.keyColumns()
	}
	c.OnDelete, c.OnUpdate = 'a', 'a'
	for p.err == nil {
		switch {
		case p.accept2("on", "delete"):
			c.OnDelete = p.action()
		case p.accept2("on", "update"):
			c.OnUpdate = p.action()
		case p.accept("match"):
			c.MatchFull = p.label() == "full"
		case p.accept2("not", "deferrable"):
		case p.accept("deferrable"):
			c.Deferrable = true
		case p.accept("initially"):
			c.Deferred = p.is("deferred")
			p.advance()
		default:
			return
		}
	}
}

// action reads what a foreign key does, and returns it as pg_constraint has it.
func (p *definitionParser) action() byte {
	switch {
	case p.accept("cascade"):
		return 'c'
	case p.accept("restrict"):
		return 'r'
	case p.accept2("set", "null"):
		return 'n'
	case p.accept2("set", "default"):
		return 'd'
	}
	p.expect("no", "action")
	return 'a'
}

func (p *definitionParser) columnType(name string) pgtype.Type {
	if i := p.table.column(name); i >= 0 {
		return p.table.Columns[i].Type
	}
	return pgtype.Type{}
}

func (p *definitionParser) defaultValue(column string) {
	from := p.tok.pos
	typ, form := p.columnType(column), p.commentBefore()
	e := p.prefix()
	if c, ok := e.(*constant); ok && c.val.IsNull() {
		if typ.Mod < 0 || typ.OID == 0 || typ.OID == pgtype.Interval { // PostgreSQL keeps a NULL that it has to convert
			return
		}
	} else if ok && p.schema != nil {
		if text := p.schema.nameTypes(p.schema.writtenDefault(c.val, typ, form), SchemaMark); text != "" {
			p.def.Defaults[column] = Text{text, text}
			return
		}
	}
	p.def.Defaults[column] = p.show(e, from, typ)
}

func (p *definitionParser) generated(column string) {
	p.expectOp("(")
	from := p.tok.pos
	e := p.expr()
	p.def.Defaults[column] = p.show(e, from, p.columnType(column))
	p.expectOp(")")
	if !p.accept("stored") {
		p.accept("virtual")
	}
}

func (p *definitionParser) createIndex() {
	p.skipIfNotExists()
	p.label()
	p.expect("on")
	p.label()
	p.expectOp("(")
	for p.err == nil {
		from := p.tok.pos
		e := p.expr()
		key := IndexKey{Expr: p.show(e, from, pgtype.Type{}), sql: p.text(from)}
		if p.err == nil {
			as := (&shower{schema: p.schema, table: p.table}).expr(e, 0)
			key.Type, key.Name, key.Call = as.typ, as.name, as.call
		}
		if c, ok := e.(*collate); ok {
			e = c.x
		}
		if ref, ok := e.(*columnRef); ok {
			key.Column = ref.column
		}
		if key.Desc = p.accept("desc"); !key.Desc {
			p.accept("asc")
		}
		remark := p.commentBefore()
		key.Nulls, key.Collation, key.Class = strings.HasPrefix(remark, nullsComment), remarked(remark, "collate"), remarked(remark, "class")
		p.def.Index.Keys = append(p.def.Index.Keys, key)
		if !p.acceptOp(",") {
			break
		}
	}
	p.expectOp(")")
	p.def.Index.Method = "btree"
	for _, word := range strings.Fields(p.commentBefore()) {
		if slices.Contains(indexMethods, word) {
			p.def.Index.Method = word
		} else if n, err := strconv.Atoi(word); err == nil {
			p.def.Index.Included = min(n, len(p.def.Index.Keys)-1)
		}
	}
	if p.accept("where") {
		from := p.tok.pos
		e := p.expr()
		if p.def.Index.Method != "btree" && p.def.Index.Method != "hash" {
			and, ok := e.(*logical)
			if !ok {
				return
			}
			e = and.args[0]
		}
		p.def.Index.Where, p.def.Index.whereSQL = p.show(e, from, boolType()), p.text(from)
	}
}

func (p *definitionParser) createView() {
	p.skipIfNotExists()
	p.label()
	if p.isOp("(") {
		p.keyColumns()
	}
	p.expect("as")
	from := p.tok.pos
	q := p.query()
	p.end()
	if p.err == nil {
		p.def.Query, p.def.Reads = p.schema.showQuery(q, p.table, p.src[from:p.last])
		p.def.Query = Text{p.schema.nameTypes(p.def.Query.Plain, SchemaMark), p.schema.nameTypes(p.def.Query.Pretty, SchemaMark)}
	} else {
		text := " " + strings.TrimSpace(p.src[from:]) + ";"
		p.def.Query = Text{text, text}
	}
}

func (p *definitionParser) createTrigger() {
	t := &p.def.Trigger
	p.skipIfNotExists()
	p.label()
	t.Timing = "BEFORE"
	switch {
	case p.accept("after"):
		t.Timing = "AFTER"
	case p.accept("instead"):
		t.Timing = "INSTEAD OF"
		p.expect("of")
	default:
		p.accept("before")
	}
	t.Event = strings.ToUpper(p.label())
	if p.accept("of") {
		t.Columns = []string{p.label()}
		for p.acceptOp(",") {
			t.Columns = append(t.Columns, p.label())
		}
	}
	p.expect("on")
	p.label()
	if p.accept("for") {
		p.expect("each", "row")
	}
	if p.accept("when") {
		from := p.tok.pos
		e := p.expr()
		t.When = p.show(e, from, boolType())
	}
	t.Body = p.triggerStatements()
}

// triggerStatements returns the rest of a trigger's declaration, with new and old as PostgreSQL writes them.
func (p *definitionParser) triggerStatements() string {
	from := min(p.tok.pos, len(p.src))
	var b strings.Builder
	for p.err == nil && p.tok.kind != tokEnd {
		if t := p.tok; t.kind == tokQuoted && (t.text == "NEW" || t.text == "OLD") && strings.HasPrefix(p.src[t.end:], ".") {
			b.WriteString(p.src[from:t.pos] + strings.ToLower(t.text))
			from = t.end
		}
		p.advance()
	}
	return strings.TrimSpace(b.String() + p.src[from:])
}

// namesIn returns the columns of a table that an expression uses, each once.
func namesIn(e expr, table *Relation, names []string) []string {
	if ref, ok := e.(*columnRef); ok {
		i := table.column(ref.column)
		if i < 0 {
			return names
		}
		for _, n := range names {
			if sameName(n, ref.column) {
				return names
			}
		}
		return append(names, table.Columns[i].Name)
	}
	for _, child := range children(e) {
		names = namesIn(child, table, names)
	}
	return names
}
