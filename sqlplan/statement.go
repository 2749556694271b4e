package sqlplan

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgtime"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Options are what a plan depends on, besides the text and the schema.
type Options struct {
	// ParamTypes are the types that the client gave for $1 …, or 0.
	ParamTypes []uint32
	// TimeZone is the session's time zone, an IANA name, or "" for UTC. Literals are read in it.
	TimeZone string
	// Style has the session's DateStyle and IntervalStyle. Literals are read in it.
	Style pgtime.Style
	// Path is the session's database and search path.
	Path SearchPath
	// Loading is set for the statements of an import. Foreign keys can then name tables that are created later.
	Loading bool
	// UncheckedBodies is set if check_function_bodies is off.
	UncheckedBodies bool
	// Variables are set for the statements of a routine, which are not for the Cache.
	Variables *Variables
}

// Plan plans one statement. Its error is an *errcode.Error with a position in text.
func (s *Schema) Plan(text string, o Options) (*Plan, error) {
	if err := checkText(text); err != nil {
		return nil, err
	}
	if s = s.along(o.Path); s.path.databaseName() == "" {
		return nil, errcode.Newf(errcode.InvalidCatalogName, "the database of this session was dropped").WithHint("Connect again.")
	}
	p := s.parser(text)
	statement := p.statement()
	source := strings.TrimSpace(text)
	if p.acceptOp(";") {
		source = p.text(0)
		source = strings.TrimSpace(strings.TrimRight(source, "; \t\r\n\f\v"))
	}
	p.end()
	if p.err != nil {
		return nil, s.Namespaces.Readable(s.named(p.err), o.Path)
	}
	r := &resolver{options: o, schema: s, src: text, zone: o.TimeZone, style: o.Style, loading: o.Loading, write: p.changes}
	for _, oid := range o.ParamTypes {
		if oid == pgtype.Unknown {
			oid = 0
		}
		base, _ := s.Types.BaseType(pgtype.Of(oid))
		r.params = append(r.params, pgtype.Of(base.OID))
	}
	if o.Variables != nil {
		r.prepareAssignment(statement)
	}
	plan := r.plan(statement)
	if r.err == nil && plan.Schema && s.Routines != nil {
		plan = r.followRoutines(plan, strings.HasSuffix(FoldName(source), "cascade"))
	}
	r.keepLocal(plan)
	if r.err == nil && s.Level < feature.ClockReset {
		r.checkNameCase(plan)
	}
	if r.err != nil {
		return nil, s.Namespaces.Readable(s.named(r.err), o.Path)
	}
	plan.Source = source
	plan.Database = s.path.database
	for i, warning := range plan.Warnings {
		plan.Warnings[i] = s.path.readable(warning)
	}
	plan.SchemaVersion = s.Version
	plan.UsesTimeZone = r.zoneUsed
	plan.Volatile = r.volatile
	plan.noteTemporary()
	if plan.Schema {
		options := o
		plan.options = &options
	}
	r.finishRoutines(plan)
	return plan, nil
}

// parser returns a parser that knows the types of the schema.
func (s *Schema) parser(text string) *parser {
	p := newParser(text)
	p.types, p.tables, p.path = s.Types, s, s.path
	return p
}

// CheckSyntax returns the error of Plan that does not depend on a schema.
func CheckSyntax(text string) error {
	p := newParser(text)
	p.anyType = true
	p.statement()
	p.acceptOp(";")
	p.end()
	if p.err != nil {
		return p.err
	}
	return nil
}

// statement reads a statement of any kind. It returns nil for an empty text.
func (p *parser) statement() statement {
	if p.tok.kind == tokEnd || p.isOp(";") {
		return nil
	}
	if p.isOp("(") {
		return p.selectStatement(p.query())
	}
	if s := p.routineStatement(); s != nil {
		return s
	}
	if s := p.objectStatement(); s != nil {
		return s
	}
	if p.tok.kind == tokWord {
		switch word := p.tok.text; word {
		case "select", "values", "table":
			return p.selectStatement(p.query())
		case "with":
			return p.withStatement()
		case "insert":
			return p.insert(nil)
		case "update":
			return p.update(nil)
		case "delete":
			return p.delete(nil)
		case "merge":
			return p.merge(nil)
		case "explain":
			return p.explain()
		case "create":
			return p.create()
		case "drop":
			return p.drop()
		case "alter":
			return p.alter()
		case "comment":
			return p.comment()
		case "truncate":
			return p.truncate()
		case "vacuum":
			return p.vacuum()
		case "analyze", "analyse":
			return p.analyze()
		case "set":
			return p.set()
		case "reset":
			return p.reset()
		case "show":
			return p.show()
		case "begin", "start", "commit", "end", "rollback", "abort", "savepoint", "release":
			return p.transaction()
		case "copy":
			return p.copy()
		case "prepare":
			return p.prepare()
		case "execute":
			return p.execute()
		case "lock":
			return p.lock()
		case "declare":
			return p.declare()
		case "fetch", "move":
			return p.fetchCursor()
		case "close":
			return p.closeCursor()
		case "listen", "unlisten":
			return p.listen()
		case "notify":
			return p.notify()
		case "deallocate":
			return p.deallocate()
		case "discard":
			return p.discard()
		default:
			if _, known := refusals[word]; known {
				p.refuse()
				return nil
			}
		}
	}
	p.unexpected()
	return nil
}

// withStatement reads a statement that begins with WITH.
func (p *parser) withStatement() statement {
	w := p.with()
	if p.is("merge") {
		return p.merge(w)
	}
	if s := p.changeAfter(w); s != nil {
		return s
	}
	return p.selectStatement(p.queryAfterWith(w))
}

// plan resolves a statement and writes its SQL.
func (r *resolver) plan(s statement) *Plan {
	if w := detachWith(s); w != nil {
		return r.planModifying(s, w)
	}
	switch x := s.(type) {
	case nil:
		return &Plan{Kind: Empty}
	case *sessionStatement:
		for _, t := range x.tables {
			x.lock.add(r.schema, r.relation(t))
		}
		for _, c := range x.constraints {
			x.modes.add(r, c)
		}
		return &Plan{Kind: x.kind, Tag: x.tag, Setting: x.setting, Settings: x.settings, Prepared: x.prepared, Cursor: x.cursor, Chain: x.chain, LockTable: x.lock, Constraints: x.modes}
	case *selectStatement:
		cols := r.query(x.query, nil)
		bounded := x.query
		var locking *Locking
		var locked *query
		if r.locking && r.err == nil {
			locking, locked = findLocks(x.query)
		}
		if slices.ContainsFunc(cols, func(c outColumn) bool { return r.isShownByName(scalar(c.typ.OID)) }) {
			x.query = r.showObjects(x.query)
			if locked != nil {
				locked = r.showObjects(locked)
			}
		}
		write := func(p *printer) { p.query(x.query, false) }
		kind := Read
		if r.write {
			kind = Write
			if r.sequenced {
				r.noteDrawn()
			} else {
				r.noteNotified()
			}
		}
		plan := r.finish(kind, "SELECT", write)
		var inner []*query
		if locked != nil && r.err == nil {
			locking, inner = r.writeLocking(locking, locked, bounded, nil)
		}
		if len(inner) > 0 || locking != nil && locking.Refused != "" && bounded.locking == nil {
			r.pick(plan, write)
		} else {
			plan.Locking = locking
		}
		plan.ScanOrder = r.scanOrder
		plan.Columns = r.resultColumns(cols)
		plan.Tableless = !r.tables
		plan.Catalog, plan.Local, plan.Calls = r.catalog, r.local, r.calls
		return plan
	case *insertStatement, *updateStatement, *deleteStatement:
		return r.planChange(s)
	case *mergeStatement:
		return r.planMerge(x)
	case *explainStatement:
		return r.planExplain(x)
	case routineStatement:
		return x(r)
	case *notifyStatement:
		return r.planNotify(x)
	case *truncate:
		return r.planTruncate(x)
	case *copyStatement:
		return r.planCopy(x)
	}
	return r.planSchema(s)
}

// planChange plans INSERT, UPDATE and DELETE.
func (r *resolver) planChange(s statement) *Plan {
	r.write = true
	if plan := r.planInstead(s); plan != nil {
		return plan
	}
	cols, tag := r.change(s)
	if x, ok := s.(*insertStatement); ok {
		r.oneRow = r.err == nil && len(r.reads) == 0 && (x.source == nil || x.source.values != nil && len(x.source.values.rows) == 1)
	}
	r.noteDrawn()
	write := func(p *printer) { p.change(s) }
	plan := r.finish(Write, tag, write)
	r.pick(plan, write)
	plan.ScanOrder, plan.OneRow = r.scanOrder, r.oneRow
	if x, ok := s.(*updateStatement); ok {
		plan.Reordered = r.reordered(x)
	}
	if cols != nil {
		plan.Columns = r.resultColumns(cols)
	}
	return plan
}

func (p *printer) change(s statement) {
	switch x := s.(type) {
	case *insertStatement:
		p.insert(x)
	case *updateStatement:
		p.update(x)
	case *deleteStatement:
		p.delete(x)
	case *selectStatement:
		p.query(x.query, false)
	}
}

// finish writes the SQL of a resolved statement and returns its plan.
func (r *resolver) finish(kind Kind, tag string, print func(*printer)) *Plan {
	plan := &Plan{Kind: kind, Tag: tag}
	if r.err != nil {
		return plan
	}
	plan.SQL = r.print(print)
	plan.Session = r.sessions
	plan.Params = r.params
	return plan
}

// print returns SQL with the numbers of the statement's parameters.
func (r *resolver) print(print func(*printer)) string {
	p := &printer{buf: make([]byte, 0, min(len(r.src), 4096)+64), args: len(r.params), sessions: r.sessions, types: r.schema.Types, decimals: r.hasDecimals(), stored: r.stored != ""}
	if print(p); p.full() {
		r.fail(0, errcode.ProgramLimitExceeded, "the statement takes more than %d MiB in SQLite's SQL", maxSQLBytes>>20).
			WithHint("Send large values as parameters.")
	}
	return string(p.buf)
}

func (r *resolver) resultColumns(cols []outColumn) []ResultColumn {
	out := make([]ResultColumn, len(cols))
	for i, c := range cols {
		t := c.typ
		if t.OID == pgtype.Unknown {
			t = pgtype.Of(pgtype.Text)
		}
		out[i] = ResultColumn{Name: c.name, Type: t, Relation: c.relation, Attribute: c.attribute}
	}
	return out
}
