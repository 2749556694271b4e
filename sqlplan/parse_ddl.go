package sqlplan

import (
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

type (
	createTable struct {
		target       *tableRef
		ifNotExists  bool
		columns      []columnDef
		constraints  []constraint
		onCommit     *OnCommit
		likes        []likeClause
		withoutRowid bool
		warnings     []string
	}
	createVirtual struct {
		target      *tableRef
		ifNotExists bool
		columns     []nameAt
		arguments   []string // as written
	}
	createIndex struct {
		pos         int
		name        nameAt
		unique      bool
		ifNotExists bool
		table       *tableRef
		columns     []indexColumn
		where       expr
		method      string // "" for btree
		included    int    // of columns, the last ones
		warnings    []string
	}
	createView struct {
		target  *tableRef
		replace bool
		columns []nameAt
		query   *query
	}
	createTrigger struct {
		pos         int
		name        nameAt
		ifNotExists bool
		timing      string // BEFORE, AFTER, INSTEAD OF
		event       string // INSERT, UPDATE, DELETE
		columns     []nameAt
		table       *tableRef
		when        expr
		body        []statement
	}
	drop struct {
		kind     string // TABLE, VIEW, INDEX, TRIGGER, SEQUENCE
		ifExists bool
		names    []*tableRef
		cascade  bool
		table    *tableRef // of a trigger, or nil
	}
	truncate struct {
		names            []*tableRef
		restart, cascade bool
	}

	alterTable struct {
		target   *tableRef
		ifExists bool
		actions  []alterAction
	}
	alterAction struct {
		pos int
		// ADD, DROP, TYPE, SET and DROP NOT NULL, SET and DROP DEFAULT, ADD, ALTER, DROP and RENAME CONSTRAINT, VALIDATE, RENAME COLUMN,
		// RENAME TABLE, IDENTITY, ADD and DROP IDENTITY; "" has no effect
		kind        string
		column      columnDef
		name, to    nameAt
		conditional bool // IF EXISTS, IF NOT EXISTS
		cascade     bool
		x           expr // SET DEFAULT, TYPE … USING
		constraint  constraint
		index       *nameAt          // ADD CONSTRAINT … USING INDEX
		identity    *sequenceOptions // IDENTITY, ADD IDENTITY
	}

	columnDef struct {
		nameAt
		domain      uint32      // Column.Domain
		typ         pgtype.Type // OID 0: none
		serial      bool
		pseudo      bool // serial is its type, not an identity column
		constraints []constraint
		collation   string // that the catalogues show
	}
	constraint struct {
		pos      int
		name     string
		virtual  bool   // GENERATED … VIRTUAL
		serial   bool   // PRIMARY KEY AUTOINCREMENT
		pseudo   bool   // columnDef.pseudo
		kind     string // NOT NULL, NULL, DEFAULT, GENERATED, IDENTITY, PRIMARY KEY, UNIQUE, CHECK, REFERENCES
		columns  []nameAt
		x        expr
		ref      *reference
		options  *sequenceOptions // IDENTITY
		notValid bool
		remark   string // of a DEFAULT
		// deferrable are the words after UNIQUE that say when it is checked.
		deferrable string
	}
	reference struct {
		table              *tableRef
		columns            []nameAt
		full               bool // MATCH FULL
		onDelete, onUpdate string
		deferrable         string
	}
)

func (*createTable) statement()   {}
func (*createVirtual) statement() {}
func (*createIndex) statement()   {}
func (*createView) statement()    {}
func (*createTrigger) statement() {}
func (*drop) statement()          {}
func (*truncate) statement()      {}
func (*alterTable) statement()    {}

func (p *parser) create() statement {
	pos := p.tok.pos
	p.expect("create")
	replace := p.accept2("or", "replace")
	if p.temporary() {
		return p.createTemporary(pos, replace)
	}
	return p.createObject(pos, replace)
}

// createObject reads CREATE from the kind of the object on.
func (p *parser) createObject(pos int, replace bool) statement {
	switch {
	case p.is("view"):
		return p.createView(replace)
	case p.accept("recursive"):
		return p.recursiveView(replace)
	}
	if replace && p.err == nil {
		p.unsupported(pos, "CREATE OR REPLACE %s", strings.ToUpper(p.tok.text))
	}
	switch {
	case p.is("unlogged"):
		p.advance()
		if p.is("sequence") {
			return p.createSequence()
		}
		const warning = "UNLOGGED has no effect: every table is replicated"
		s := p.createTable()
		switch x := s.(type) {
		case *createTable:
			x.warnings = append(x.warnings, warning)
		case *createTableAs:
			x.warnings = append(x.warnings, warning)
		}
		return s
	case p.is("table"):
		return p.createTable()
	case p.is("virtual"):
		return p.createVirtual()
	case p.is("unique"), p.is("index"):
		return p.createIndex()
	case p.is("trigger"):
		return p.createTrigger()
	case p.is("sequence"):
		return p.createSequence()
	case p.is("domain"):
		return p.createDomain()
	case p.is("type"):
		return p.createType()
	case p.is("extension"):
		return p.createExtension()
	case p.tok.kind == tokWord:
		p.unsupported(pos, "CREATE %s", strings.ToUpper(p.tok.text))
	default:
		p.unexpected()
	}
	return &createTable{}
}

func (p *parser) ifNotExists() bool {
	if !p.is("if") || !p.peek().is("not") {
		return false
	}
	p.advance()
	p.expect("not", "exists")
	return true
}

func (p *parser) ifExists() bool { return p.accept2("if", "exists") }

func (p *parser) createTable() statement {
	p.expect("table")
	s := &createTable{ifNotExists: p.ifNotExists(), target: p.tableName()}
	if as := p.tableAs(s); as != nil {
		return as
	}
	switch {
	case p.is("partition"), p.is("of"):
		p.refuseOfTable("CREATE TABLE … " + strings.ToUpper(p.tok.text))
	}
	p.expectOp("(")
	for !p.isOp(")") && p.err == nil {
		if p.tableElement(s); !p.stored && max(len(s.columns), len(s.constraints)) > maxTableElements {
			p.stop(p.fail(p.tok.pos, errcode.TooManyColumns, "tables can have at most %d columns, and as many constraints", maxTableElements))
		}
		if !p.acceptOp(",") {
			break
		}
		if p.isOp(")") {
			p.unexpected()
		}
	}
	p.expectOp(")")
	p.tableOptions(s)
	return s
}

func (p *parser) tableElement(s *createTable) {
	switch {
	case p.accept("like"):
		s.likes = append(s.likes, p.likeClause(len(s.columns)))
	case p.is("exclude") && (p.peek().isOp("(") || p.peek().is("using")),
		p.is("constraint"), p.is("primary"), p.is("unique"), p.is("check"), p.is("foreign"):
		s.constraints = append(s.constraints, p.tableConstraint())
		p.accept2("not", "valid") // a new table has no rows
	default:
		s.columns = append(s.columns, p.columnDef())
	}
}

// tableOptions reads what follows the column list. PostgreSQL's storage parameters, WITH (…), have no effect.
func (p *parser) tableOptions(s *createTable) {
	for p.err == nil && p.tok.kind != tokEnd && !p.isOp(";") && !p.is("create") {
		switch {
		case p.accept2("without", "oids"):
		case p.accept2("without", "rowid"):
			s.withoutRowid = true
		case p.is("on"):
			s.onCommit = p.onCommit()
		case p.accept("strict"): // all tables are STRICT
		case p.is("with") && p.peek().isOp("("):
			p.advance()
			p.skipParenthesis()
			s.warnings = append(s.warnings, "storage parameters have no effect")
		case p.accept2("tablespace", "pg_default"), p.accept2("using", "heap"):
		case p.is("inherits"), p.is("partition"), p.is("tablespace"), p.is("using"):
			p.refuseOfTable("CREATE TABLE … " + strings.ToUpper(p.tok.text))
		default:
			if !p.acceptOp(",") {
				p.unexpected()
			}
		}
	}
}

func (p *parser) skipParenthesis() {
	depth := 0
	for p.tok.kind != tokEnd {
		switch {
		case p.isOp("("):
			depth++
		case p.isOp(")"):
			depth--
		}
		p.advance()
		if depth == 0 {
			return
		}
	}
	p.unexpected()
}

func (p *parser) columnDef() columnDef {
	d := columnDef{nameAt: p.nameAt(), typ: pgtype.Type{Mod: -1}}
	if oid := serialTypes[p.tok.text]; oid != 0 && p.tok.kind == tokWord {
		p.advance()
		d.typ, d.serial, d.pseudo = pgtype.Of(oid), true, true
	} else if !p.isOp(",") && !p.isOp(")") && p.tok.kind != tokEnd && !p.startsColumnConstraint() {
		d.typ, d.domain = p.types.BaseType(p.declaredType())
	}
	for p.err == nil && !p.isOp(",") && !p.isOp(")") && p.tok.kind != tokEnd {
		if p.accept("collate") {
			d.collation = p.collationName()
		} else if c, ok := p.columnConstraint(); ok {
			c.remark = defaultForm(c.x, d.typ)
			d.constraints = append(d.constraints, c)
			d.serial = d.serial || c.serial
			d.pseudo = d.pseudo || c.pseudo
		}
	}
	return d
}

// createVirtual reads SQLite's CREATE VIRTUAL TABLE … USING fts5(…) (https://sqlite.org/fts5.html). Other modules are
// not supported.
func (p *parser) createVirtual() statement {
	p.expect("virtual", "table")
	s := &createVirtual{ifNotExists: p.ifNotExists(), target: p.tableName()}
	p.expect("using")
	pos := p.tok.pos
	if module := p.name(); module != "fts5" && p.err == nil {
		p.unsupported(pos, "the module %s", module).WithHint("Full text search is USING fts5.")
	}
	p.expectOp("(")
	for p.err == nil {
		start := p.tok.pos
		first := p.tok
		option := p.peek().isOp("=")
		for depth := 0; p.err == nil && p.tok.kind != tokEnd; p.advance() {
			if depth == 0 && (p.isOp(",") || p.isOp(")")) {
				break
			}
			switch {
			case p.isOp("("):
				depth++
			case p.isOp(")"):
				depth--
			}
		}
		if p.text(start) == "" {
			p.unexpected()
			break
		}
		s.arguments = append(s.arguments, p.text(start))
		if !option {
			s.columns = append(s.columns, nameAt{first.pos, first.text})
		}
		if !p.acceptOp(",") {
			break
		}
	}
	p.expectOp(")")
	return s
}

func (p *parser) createView(replace bool) statement {
	p.expect("view")
	s := &createView{replace: replace, target: p.tableName()}
	if p.isOp("(") {
		s.columns = p.names()
	}
	if p.accept("with") {
		p.viewOptions()
	}
	p.expect("as")
	s.query = p.query()
	if p.is("with") {
		p.unsupported(p.tok.pos, "WITH CHECK OPTION")
	}
	return s
}

// drop reads DROP TABLE, VIEW, INDEX, TRIGGER and SEQUENCE.
func (p *parser) drop() statement {
	pos := p.tok.pos
	p.expect("drop")
	if p.is("extension") {
		return p.dropExtension()
	}
	if p.is("type") || p.is("domain") {
		return p.dropTypes()
	}
	if s := p.dropAbsent(); s != nil {
		return s
	}
	s := &drop{kind: strings.ToUpper(p.tok.text)}
	switch s.kind {
	case "TABLE", "VIEW", "INDEX", "TRIGGER", "SEQUENCE":
		p.advance()
	default:
		if p.tok.kind != tokWord {
			p.unexpected()
			return s
		}
		p.unsupported(pos, "DROP %s", s.kind)
		return s
	}
	if s.kind == "INDEX" {
		p.accept("concurrently")
	}
	s.ifExists = p.ifExists()
	s.names = commaList(p, p.tableName)
	if s.kind == "TRIGGER" && p.accept("on") {
		s.table = p.tableName()
	}
	s.cascade = p.dropBehavior()
	return s
}

func (p *parser) truncate() statement {
	p.expect("truncate")
	p.accept("table")
	s := &truncate{names: commaList(p, func() *tableRef {
		p.accept("only")
		t := p.tableName()
		p.acceptOp("*")
		return t
	})}
	if s.restart = p.accept("restart"); s.restart || p.accept("continue") {
		p.expect("identity")
	}
	s.cascade = p.dropBehavior()
	return s
}

func (p *parser) alter() statement {
	pos := p.tok.pos
	p.expect("alter")
	if p.is("index") {
		return p.alterIndex()
	}
	if p.is("sequence") {
		return p.alterSequence()
	}
	if p.is("type") || p.is("domain") {
		return p.alterType()
	}
	if !p.is("table") {
		if p.tok.kind == tokWord {
			p.unsupported(pos, "ALTER %s", strings.ToUpper(p.tok.text))
		} else {
			p.unexpected()
		}
		return &alterTable{}
	}
	p.advance()
	s := &alterTable{ifExists: p.ifExists()}
	p.accept("only")
	s.target = p.tableName()
	p.acceptOp("*")
	if s.actions = commaList(p, p.alterAction); len(s.actions) > maxAlterActions {
		p.stop(p.fail(pos, errcode.StatementTooComplex, "ALTER TABLE can have at most %d actions", maxAlterActions).WithHint("Use several statements."))
	}
	return s
}

func (p *parser) alterAction() alterAction {
	a := alterAction{pos: p.tok.pos}
	switch {
	case p.accept("add"):
		if p.addedConstraint(&a) {
			return a
		}
		a.kind = "ADD"
		p.accept("column")
		a.conditional = p.ifNotExists()
		a.column = p.columnDef()
	case p.accept("drop"):
		if a.kind = "DROP CONSTRAINT"; !p.accept("constraint") {
			a.kind = "DROP"
			p.accept("column")
		}
		a.conditional = p.ifExists()
		a.name = p.nameAt()
		a.cascade = p.dropBehavior()
	case p.accept2("rename", "to"):
		a.kind, a.to = "RENAME TABLE", p.nameAt()
	case p.accept2("rename", "constraint"):
		a.kind, a.name = "RENAME CONSTRAINT", p.nameAt()
		p.expect("to")
		a.to = p.nameAt()
	case p.accept2("validate", "constraint"):
		a.kind, a.name = "VALIDATE", p.nameAt()
	case p.accept2("alter", "constraint"):
		a.kind, a.name = "ALTER CONSTRAINT", p.nameAt()
		for p.deferral(&a.constraint.deferrable) {
		}
	case p.accept("alter"):
		p.accept("column")
		a.name = p.nameAt()
		p.alteredColumn(&a)
	case p.triggerSwitch(&a), p.withoutEffect(&a):
	case p.accept("rename"):
		a.kind = "RENAME COLUMN"
		p.accept("column")
		a.name = p.nameAt()
		p.expect("to")
		a.to = p.nameAt()
	case p.tok.kind == tokWord:
		word := strings.ToUpper(p.tok.text)
		p.refuseOfTable("ALTER TABLE … " + word)
	default:
		p.unexpected()
	}
	return a
}
