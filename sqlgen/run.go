package sqlgen

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// Options select a run.
type Options struct {
	// Seed decides everything.
	Seed uint64
	// Statements is about how many statements are drawn. Default: 400.
	Statements int
	// Choices, if not nil, replace the seed's choices in the generator.
	Choices []byte
	// Script, if not nil, replaces the generator.
	Script []Command
	// Child is the process of the remote machine; nil: this process.
	Child *Child
	// Trace, if not nil, is called for each command with its result.
	Trace func(line string)
}

// start is the time of the first command of all runs. It is in another year than the clocks of machines, so that
// their times can be recognized in a database.
var start = time.Date(2019, 3, 10, 23, 58, 20, 123457000, time.UTC).UnixMicro()

// Run runs one seed. An error means that the run was not possible. Differences and other bugs are in the report.
func Run(o Options) (*Report, error) {
	if o.Statements <= 0 {
		o.Statements = 400
	}
	dir, err := os.MkdirTemp("", "quorate-sqlgen")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	r := newRun(o, dir)
	if err := r.record(); err != nil {
		return nil, err
	}
	if r.report.Violation == "" {
		if err := r.compare(); err != nil {
			return nil, err
		}
	}
	return r.report, nil
}

// run is the state of a run.
type run struct {
	o        Options
	dir      string
	report   *Report
	fsm      *sqlfsm.FSM
	entries  []sqlfsm.Entry
	outcomes []outcome // of the reference
	dump     string
	older    *sqlplan.Schema // before the last change
	sessions map[uint64]*session
}

func newRun(o Options, dir string) *run {
	return &run{o: o, dir: dir, report: &Report{Seed: o.Seed, Kinds: map[string]*Count{}, Errors: map[string]int{}, Clauses: map[string]int{}}, sessions: map[uint64]*session{}}
}

func (r *run) violate(format string, args ...any) {
	if r.report.Violation == "" {
		r.report.Violation = fmt.Sprintf(format, args...)
	}
}

// record draws commands, plans them and applies each alone.
func (r *run) record() error {
	path := filepath.Join(r.dir, "reference", "db")
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := sqlfsm.Open(path, sqlfsm.Options{Readers: 1, Limits: limitsOf(r.o.Seed)})
	if err != nil {
		return err
	}
	r.fsm, r.older = f, f.Schema()
	defer f.Close()
	if r.o.Seed%2 == 1 { // half of the seeds stay at the first release's level
		r.apply(sqlfsm.AppendLevel(nil, &sqlfsm.Header{}, feature.Newest), &Command{})
	}
	if r.o.Script != nil {
		for i := range r.o.Script {
			r.command(&r.o.Script[i])
		}
	} else {
		r.draw()
	}
	if r.report.Violation != "" {
		return nil
	}
	if r.dump, err = dump(f, r.entries); err != nil {
		return err
	}
	if today := time.Now().UTC().Format(time.DateOnly); strings.Contains(r.dump, today) {
		r.violate("the database contains the date of this machine's clock, %s", today)
	}
	if err := f.Close(); err != nil {
		return err
	}
	if err := checkIntegrity(path); err != nil {
		r.violate("the reference: %v", err)
	}
	return nil
}

// draw executes the commands of a generator.
func (r *run) draw() {
	c := newChance(r.o.Seed, "sql")
	if r.o.Choices != nil {
		c = &chance{bytes: r.o.Choices}
	}
	g := newGenerator(c, limitsOf(r.o.Seed))
	g.level = r.fsm.Schema().Level
	for r.report.Statements < r.o.Statements && r.report.Violation == "" && !g.c.usedUp() {
		c := g.command()
		r.report.Script = append(r.report.Script, c)
		g.learn(r.command(&c))
	}
}

// command plans and applies a command, and reports whether it succeeded.
func (r *run) command(c *Command) (succeeded bool) {
	schema := r.fsm.Schema()
	planned := schema
	if c.Stale {
		planned = r.older
	}
	statements, ok := r.plan(c, planned)
	if !ok {
		r.trace(c, "not planned")
		return false
	}
	var data []byte
	switch {
	case c.Again > 0 && c.Again <= len(r.entries):
		data = r.entries[len(r.entries)-c.Again].Data
	case c.Barrier || len(statements) > 0:
		h := sqlfsm.Header{Time: c.Time, Seed: seedOf(c.Seed), SchemaVersion: planned.Version}
		if !r.name(&h, c) {
			return false
		}
		data = sqlfsm.AppendCommand(nil, &h, statements)
	}
	result := r.apply(data, c)
	if result == nil {
		return false
	}
	r.trace(c, r.outcomes[len(r.outcomes)-1].Head)
	r.count(result, c)
	if v := r.fsm.Schema(); v.Version != schema.Version {
		r.older = schema
	}
	return result.Err == nil
}

// apply appends an entry to the log and applies it. It returns nil if that fails.
func (r *run) apply(data []byte, c *Command) *sqlfsm.Result {
	e := sqlfsm.Entry{Index: uint64(len(r.entries)) + 1, Term: 1 + uint64(len(r.entries))/50, Data: data, Collect: true, Members: c.Members}
	results, err := r.fsm.Apply([]sqlfsm.Entry{e})
	if err != nil {
		r.trace(c, err.Error())
		r.violate("entry %d would stop every node: %v\n%s", e.Index, err, c)
		return nil
	}
	r.entries = append(r.entries, e)
	for id, l := range r.sessions {
		l.forgotten = l.forgotten || c.Members != nil && !slices.Contains(c.Members, id)
	}
	got, err := outcomesOf(r.fsm, []sqlfsm.Entry{e}, results)
	if err != nil {
		r.violate("%v", err)
		return nil
	}
	r.outcomes = append(r.outcomes, got...)
	return &results[0]
}

// session is a node session.
type session struct {
	id, seq   uint64
	forgotten bool // the node has been removed since
}

// name gives a command the next sequence number of its node session, and registers a new session first.
func (r *run) name(h *sqlfsm.Header, c *Command) bool {
	if h.Kind = sqlfsm.KindSQL; c.Barrier {
		h.Kind = sqlfsm.KindBarrier
	} else if c.Load {
		h.Kind = sqlfsm.KindLoad
	}
	if c.Node == 0 {
		return true
	}
	l := r.sessions[c.Node]
	if l == nil || c.Restarted || l.forgotten && c.Seed%8 != 0 {
		if l == nil {
			l = &session{}
		}
		l = &session{id: l.id + 1}
		r.sessions[c.Node] = l
		own := sqlfsm.Header{Node: c.Node, Session: l.id, Time: c.Time}
		applied := uint64(len(r.entries))
		if c.Seed%16 == 0 { // the registration was delayed
			applied -= min(applied, 200)
		}
		if r.apply(sqlfsm.AppendRegistration(nil, &own, applied), c) == nil {
			return false
		}
	}
	if c.Seed%64 == 0 { // outside of the window of sequence numbers
		h.Node, h.Session, h.Seq, h.LowWater = c.Node, l.id, l.seq+100_000, 1
		return true
	}
	l.seq++
	h.Node, h.Session, h.Seq = c.Node, l.id, l.seq
	h.LowWater = max(1, l.seq-min(l.seq, c.Seed%12))
	return true
}

// seedOf returns a header's seed for a command's number.
func seedOf(n uint64) (seed [32]byte) {
	binary.LittleEndian.PutUint64(seed[:], n)
	return seed
}

// plan plans a command's statements. If one is refused, the command is, as in a session's transaction.
func (r *run) plan(c *Command, schema *sqlplan.Schema) (statements []sqlplan.Bound, ok bool) {
	for i := range c.Statements {
		s := &c.Statements[i]
		b, err := bind(s, schema, c.Zone)
		if err != nil {
			r.trace(nil, fmt.Sprintf("refused: %s: %v", s.SQL, err))
			r.checkNamed(err, s, c)
			r.tally(c, i, func(count *Count) { count.Refused++ })
			return nil, false
		}
		statements = append(statements, b)
		if !s.Raw {
			schema = schema.After(b.Plan)
		}
	}
	return statements, true
}

// tally counts a command's statements. ended counts the one at the index at; all others had no effect.
func (r *run) tally(c *Command, at int, ended func(*Count)) {
	for i := range c.Statements {
		r.report.Statements++
		count := r.report.kind(&c.Statements[i])
		count.try(&c.Statements[i])
		if i == at {
			ended(count)
		} else {
			count.Skipped++
		}
	}
}

// bind plans a statement and converts its parameters.
func bind(s *Statement, schema *sqlplan.Schema, zone string) (sqlplan.Bound, error) {
	if s.Raw {
		return sqlplan.Bound{Plan: rawPlan(s.SQL), Args: s.Args}, nil
	}
	p, err := schema.Plan(s.SQL, sqlplan.Options{TimeZone: zone})
	if err != nil {
		return sqlplan.Bound{}, err
	}
	if p.Kind != sqlplan.Write && p.Kind != sqlplan.Read {
		return sqlplan.Bound{}, fmt.Errorf("%s cannot be part of a command", p.Tag)
	}
	b := sqlplan.Bound{Plan: p}
	for i, t := range p.Params {
		v, err := paramValue(s, i, t)
		if err == nil && schema.Level == feature.Released {
			v, err = pgtype.Inexact(t.OID, v)
		}
		if err != nil {
			return sqlplan.Bound{}, err
		}
		b.Args = append(b.Args, v)
	}
	for _, v := range p.Session {
		b.Args = append(b.Args, map[sqlplan.SessionValue]value.Value{
			sqlplan.CurrentUser:     value.String("alice"),
			sqlplan.TimeZone:        value.String(zone),
			sqlplan.ApplicationName: value.String("sqlgen"),
			sqlplan.SequenceNumbers: value.String("{}"),
		}[v])
	}
	return b, nil
}

func paramValue(s *Statement, i int, t pgtype.Type) (value.Value, error) {
	if i >= len(s.Params) || s.Params[i].Null {
		return value.Value{}, nil
	}
	if t.OID == 0 {
		t = pgtype.Of(pgtype.Text)
	}
	return pgtype.ParseText(t, []byte(s.Params[i].Text), nil)
}

// rawPlan returns a plan for SQLite's SQL, with what a planner would have found out.
func rawPlan(sql string) *sqlplan.Plan {
	p := &sqlplan.Plan{Kind: sqlplan.Write, SQL: sql, Schema: isDefinition(sql)}
	switch word, _, _ := strings.Cut(sql, " "); {
	case word == "SELECT", word == "WITH", word == "VALUES", strings.Contains(sql, "RETURNING"):
		p.Columns = []sqlplan.ResultColumn{}
	}
	return p
}

// count counts the results of an entry's statements.
func (r *run) count(result *sqlfsm.Result, c *Command) {
	r.report.Entries++
	switch {
	case result.Duplicate:
		r.report.Duplicates++
		return
	case errors.Is(result.Err, sqlfsm.ErrSchemaChanged):
		r.report.Stale++
		return
	case len(c.Statements) == 0:
		return
	}
	if result.Err == nil {
		for i := range c.Statements {
			r.report.Statements++
			count := r.report.kind(&c.Statements[i])
			count.try(&c.Statements[i])
			count.Done++
			r.report.clauses(c.Statements[i].SQL)
		}
		return
	}
	r.report.Errors[codeOf(result.Err)]++
	// If all statements have results, the command failed at its end.
	failed := min(len(result.Results), len(c.Statements)-1)
	r.tally(c, failed, func(count *Count) { count.Failed++ })
	r.checkNamed(result.Err, &c.Statements[failed], c)
}

// codeOf returns an error's SQLSTATE, or its text if it has none.
func codeOf(err error) string {
	var e *errcode.Error
	if errors.As(err, &e) {
		return string(e.Code)
	}
	return err.Error()
}

// checkNamed checks that errors of planned statements have a specific SQLSTATE. XX000 is for errors that nobody
// expected. Raw statements may have it.
func (r *run) checkNamed(err error, s *Statement, c *Command) {
	var e *errcode.Error
	if !s.Raw && errors.As(err, &e) && e.Code == errcode.InternalError {
		r.violate("an error without a specific SQLSTATE: %v\n%s", err, c)
	}
}

func (r *run) trace(c *Command, what string) {
	if r.o.Trace == nil {
		return
	}
	if c == nil {
		r.o.Trace(what)
		return
	}
	r.o.Trace(fmt.Sprintf("%d: %s  => %s", len(r.entries), strings.ReplaceAll(strings.TrimSpace(c.String()), "\n", "\n    "), what))
}

// compare applies the log on the other machines.
func (r *run) compare() error {
	c := newChance(r.o.Seed, "restless")
	for _, other := range []struct {
		name string
		run  func(dir string) (*answer, error)
	}{
		{"the restless machine", func(dir string) (*answer, error) {
			return replay(dir, c, restlessConditions(c, r.o.Seed), r.entries), nil
		}},
		{"the remote machine", func(dir string) (*answer, error) {
			a := job{Seed: r.o.Seed, Dir: dir}
			for i := range r.entries {
				a.Entries = append(a.Entries, r.entries[i].Data)
				a.Members = append(a.Members, r.entries[i].Members)
			}
			if r.o.Child == nil {
				return a.replay(), nil
			}
			return r.o.Child.replay(a)
		}},
	} {
		dir, err := os.MkdirTemp(r.dir, "")
		if err != nil {
			return err
		}
		a, err := other.run(dir)
		if err != nil {
			return err
		}
		r.compareAnswer(other.name, a)
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) compareAnswer(name string, a *answer) {
	if a.Failure != "" {
		r.violate("%s: %s", name, a.Failure)
		return
	}
	for i, want := range r.outcomes {
		if got := a.Outcomes[i]; got.differs(&want, a.Asked[i]) {
			r.violate("%s has for entry %d\n  %s\nthe reference has\n  %s", name, i+1, &got, &want)
			return
		}
	}
	if a.Dump != r.dump {
		got, want := firstDifference(a.Dump, r.dump)
		r.violate("%s has another database:\n  %s\nthe reference:\n  %s", name, got, want)
	}
}

func firstDifference(a, b string) (string, string) {
	x, y := strings.Split(a, "\n"), strings.Split(b, "\n")
	for i := range x {
		if i >= len(y) || x[i] != y[i] {
			return x[i], strings.Join(y[min(i, len(y)):min(i+1, len(y))], "")
		}
	}
	return "(ends)", y[len(x)]
}

// entriesOf returns the entries of a log, with the same terms as in record.
func entriesOf(data [][]byte, members [][]uint64) []sqlfsm.Entry {
	entries := make([]sqlfsm.Entry, len(data))
	for i := range data {
		entries[i] = sqlfsm.Entry{Index: uint64(i) + 1, Term: 1 + uint64(i)/50, Members: members[i]}
		if len(data[i]) > 0 {
			entries[i].Data = data[i]
		}
	}
	return entries
}
