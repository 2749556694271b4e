package sqlplan

import (
	"errors"
	flags "flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
)

// addSeeds adds the inputs in testdata to the corpus. A fuzzer gets a random tenth: it would take a minute to measure them all.
func addSeeds(f *testing.F) {
	fuzzing := flags.Lookup("test.fuzz").Value.String() != ""
	for _, script := range scripts(f, "testdata/*.txt") {
		for line := range strings.SplitSeq(script, "\n") {
			if !fuzzing || rand.IntN(10) == 0 {
				f.Add(line)
			}
		}
	}
}

// scripts returns the inputs of each transcript that matches a pattern.
func scripts(f testing.TB, pattern string) (list []string) {
	paths, err := filepath.Glob(pattern)
	if err != nil {
		f.Fatal(err)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		var lines []string
		input := false
		for line := range strings.SplitSeq(string(text), "\n") {
			switch {
			case line == "----" || line == "":
				input = false
			case input:
				lines = append(lines, line)
			case !strings.HasPrefix(line, "#"):
				input = true
			}
		}
		list = append(list, strings.Join(lines, "\n"))
	}
	return list
}

// FuzzScript checks that planning never panics on a schema that the lines before have defined. It also plans each line without one of
// its tokens, and up to that token. The transcripts of the server are its corpus, so it knows all syntax that they test.
func FuzzScript(f *testing.F) {
	for _, pattern := range []string{"testdata/*.txt", "../sqlfsm/testdata/*/*.txt", "../node/testdata/*/*.txt"} {
		for i, script := range scripts(f, pattern) {
			f.Add(script, uint(i))
		}
	}
	f.Fuzz(planScript)
}

func planScript(t *testing.T, script string, omitted uint) {
	schema := emptySchema()
	schema.Level = feature.Newest
	for line := range strings.SplitSeq(script, "\n") {
		var tokens []token
		l := lexer{src: line}
		for token, err := l.next(); err == nil && token.kind != tokEnd; token, err = l.next() {
			tokens = append(tokens, token)
		}
		if tokens == nil {
			continue
		}
		token := tokens[omitted%uint(len(tokens))]
		for _, sql := range []string{line[:token.pos], line[:token.pos] + line[token.end:], line} {
			if plan, err := schema.Plan(sql, Options{}); err != nil {
				checkError(t, sql, err)
			} else if sql == line && plan.Schema {
				schema = schema.After(plan)
			}
		}
	}
}

// fuzzTables are the tables that fuzzed statements can use.
const fuzzTables = `
CREATE TABLE t (id serial PRIMARY KEY, a int, b text, c timestamptz, x text, n integer, f double precision, j jsonb, m numeric(10,2), w);
CREATE TABLE kv (k text PRIMARY KEY, v integer NOT NULL DEFAULT 7, at timestamptz, w);
CREATE TABLE log (id bigserial PRIMARY KEY, k text, n bigint);
CREATE TABLE dept (id int PRIMARY KEY, name text NOT NULL);
CREATE TABLE emp (id int PRIMARY KEY, dept int, name text, pay numeric(8,2), born date);
CREATE TABLE task (id serial PRIMARY KEY, queue text, state text, doc bytea, due timestamptz, weight numeric(6,2));
CREATE TABLE worker (name text PRIMARY KEY, task int REFERENCES task, load float8);
CREATE TABLE part (b text, a int, n int, PRIMARY KEY (a, b)) WITHOUT ROWID;
CREATE VIEW v AS SELECT id, name AS x FROM dept;
CREATE INDEX i ON emp (name);
CREATE VIRTUAL TABLE docs USING fts5(title, body)`

func fuzzSchema(f testing.TB, e *engine) *Schema {
	schema := emptySchema()
	statements, err := Split(fuzzTables)
	if err != nil {
		f.Fatal(err)
	}
	for _, s := range statements {
		plan, err := schema.Plan(s.Text, Options{})
		if err != nil {
			f.Fatal(err)
		}
		if err := e.db.Exec(plan.SQL); err != nil {
			f.Fatalf("%v in %s", err, plan.SQL)
		}
		schema = schema.After(plan)
	}
	return schema
}

// FuzzSplit checks that Split never panics, that it returns all statements in order and at the right offsets, and
// that it leaves out only blanks, comments and semicolons.
func FuzzSplit(f *testing.F) {
	addSeeds(f)
	f.Fuzz(func(t *testing.T, sql string) {
		statements, err := Split(sql)
		if err != nil {
			checkError(t, sql, err)
			return
		}
		end := 0
		for _, s := range statements {
			if s.Offset < end || !strings.HasPrefix(sql[s.Offset:], s.Text) || s.Text == "" {
				t.Fatalf("%q is not at %d", s.Text, s.Offset)
			}
			checkGap(t, sql[end:s.Offset])
			end = s.Offset + len(s.Text)
		}
		checkGap(t, sql[end:])
	})
}

func checkGap(t *testing.T, gap string) {
	l := lexer{src: gap}
	for {
		token, err := l.next()
		if err != nil || token.kind != tokEnd && !token.isOp(";") {
			t.Fatalf("%q was left out", gap)
		}
		if token.kind == tokEnd {
			return
		}
	}
}

// checkError checks that an error has a code, a message and a position inside the text.
func checkError(t *testing.T, sql string, err error) {
	var e *errcode.Error
	if !errors.As(err, &e) || len(e.Code) != 5 || e.Message == "" {
		t.Fatalf("not a client's error: %#v", err)
	}
	if e.Position < 0 || e.Position > utf8.RuneCountInString(sql)+1 {
		t.Fatalf("position %d in a text of %d characters", e.Position, utf8.RuneCountInString(sql))
	}
}

// FuzzPlan checks that planning never panics, that planning the Source of a plan gives the same plan, and that SQLite
// accepts the SQL.
func FuzzPlan(f *testing.F) {
	addSeeds(f)
	e := newEngine(f)
	released := fuzzSchema(f, e)
	newest := released.Clone()
	newest.Level = feature.Newest
	f.Fuzz(func(t *testing.T, sql string) {
		checkPlan(t, e, released, sql)
		checkPlan(t, e, newest, sql)
	})
}

func checkPlan(t *testing.T, e *engine, schema *Schema, sql string) {
	plan, err := schema.Plan(sql, Options{})
	if err != nil {
		checkError(t, sql, err)
		return
	}
	again, err := schema.Plan(plan.Source, Options{})
	if err != nil {
		t.Fatalf("the source %q of %q is not a statement: %v", plan.Source, sql, err)
	}
	if plan.SQL != again.SQL || !reflect.DeepEqual(plan.Columns, again.Columns) || !reflect.DeepEqual(plan.Params, again.Params) {
		t.Fatalf("the second plan differs:\n%s\n%s", plan.SQL, again.SQL)
	}
	if plan.Parts != nil {
		return // a part may need what an earlier one creates
	}
	if plan.Kind == Read && !plan.Catalog || plan.Kind == Write && !plan.Schema && plan.Tag != "ALTER TABLE" {
		if plan.SQL != "" && plan.Explain == nil {
			checkPrepare(t, e, plan, 0)
			checkLocks(t, e, plan)
		}
		for i, step := range slices.Concat(plan.Steps, plan.Reordered) {
			checkPrepare(t, e, &Plan{Source: sql, SQL: step.SQL, Params: plan.Params, Session: plan.Session}, len(plan.Picks)+i)
		}
	}
}

// checkLocks checks that SQLite accepts the queries of Plan.Locking and Plan.Picks, and PickedSQL.
func checkLocks(t *testing.T, e *engine, plan *Plan) {
	if plan.Locking != nil {
		checkLocking(t, e, plan, plan.Locking, slices.Clone(plan.Columns))
	}
	for _, l := range plan.Picks {
		checkLocking(t, e, plan, l, nil)
	}
	if plan.PickedSQL != "" {
		picked := *plan
		picked.SQL = plan.PickedSQL
		checkPrepare(t, e, &picked, len(plan.Picks))
	}
}

// checkLocking checks the queries of a Locking. columns are those of the result, or nil if they are not known.
func checkLocking(t *testing.T, e *engine, plan *Plan, l *Locking, columns []ResultColumn) {
	if l.Refused != "" {
		return
	}
	query := *plan
	query.SQL, query.Columns = l.SQL, columns
	for _, table := range l.Tables {
		if columns != nil {
			query.Columns = append(query.Columns, make([]ResultColumn, table.Key)...)
		}
	}
	checkPrepare(t, e, &query, len(plan.Picks))
	if l.Bounds != "" {
		query.SQL, query.Columns = l.Bounds, make([]ResultColumn, 2)
		checkPrepare(t, e, &query, len(plan.Picks))
	}
}

// checkPrepare checks that SQLite accepts a plan's SQL. It ignores errors of SQLite's limits.
// The SQL can have arguments for so many results of picks and steps.
func checkPrepare(t *testing.T, e *engine, plan *Plan, results int) {
	s, tail, err := e.db.Prepare(plan.SQL, false)
	if err != nil {
		for _, known := range []string{"too many", "too large", "too deep", "parser stack overflow", "ON CONFLICT clause does not match",
			"cannot modify", "recursive"} {
			if strings.Contains(err.Error(), known) {
				return
			}
		}
		t.Fatalf("%v\n%s\n%s", err, plan.Source, plan.SQL)
	}
	defer s.Finalize()
	if strings.TrimSpace(tail) != "" {
		t.Fatalf("two statements: %s", plan.SQL)
	}
	if plan.Columns != nil && s.Columns() != max(len(plan.Columns), 1) {
		t.Fatalf("%d columns, not %d: %s", s.Columns(), len(plan.Columns), plan.SQL)
	}
	if want := len(plan.Params) + len(plan.Session) + results; s.Parameters() > want {
		t.Fatalf("%d parameters, not %d: %s", s.Parameters(), want, plan.SQL)
	}
}

// FuzzDefine checks that no stored declaration makes Define panic. Databases of other programs have declarations that the
// planner did not write.
func FuzzDefine(f *testing.F) {
	addSeeds(f)
	schema := fuzzSchema(f, newEngine(f))
	f.Fuzz(func(t *testing.T, sql string) {
		for _, declaration := range []string{"CREATE VIEW v (a, b) AS " + sql, "CREATE TABLE t (a, b, CHECK (" + sql + "))",
			"CREATE INDEX i ON t (a) WHERE " + sql, "CREATE TABLE t (" + sql, sql} {
			for _, table := range []string{"t", "v"} {
				schema.Define(schema.Relations[table], declaration)
			}
		}
	})
}
