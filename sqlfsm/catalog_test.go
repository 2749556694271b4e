package sqlfsm

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgcatalog"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// ask plans and runs a query, and returns its rows as a client sees them.
func ask(f *FSM, sql string) ([]string, error) {
	p, err := f.Schema().Plan(sql, sqlplan.Options{})
	if err != nil {
		return nil, err
	}
	b := sqlplan.Bound{Plan: p}
	for _, v := range p.Session {
		b.Args = append(b.Args, map[sqlplan.SessionValue]value.Value{sqlplan.CurrentUser: value.String("alice"),
			sqlplan.TimeZone: value.String("UTC"), sqlplan.Settings: value.String(`[["jit","off","","1"]]`)}[v])
	}
	view, err := f.ReadView(context.Background(), p.SchemaVersion, false)
	if err != nil {
		return nil, err
	}
	defer view.Close()
	rows, err := view.Query(b)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var lines []string
	for {
		row, err := rows.Next()
		if row == nil {
			return lines, err
		}
		fields := make([]string, len(row))
		for i, v := range row {
			text, err := pgtype.AppendText(nil, p.Columns[i].Type, v, nil)
			if err != nil {
				return nil, fmt.Errorf("column %d: %w", i+1, err)
			}
			fields[i] = string(text)
			if v.IsNull() {
				fields[i] = "NULL"
			}
		}
		lines = append(lines, strings.Join(fields, " | "))
	}
}

// TestCatalogRuns runs a query on every relation of pg_catalog and information_schema, and a call of every function that is
// written in SQL.
func TestCatalogRuns(t *testing.T) {
	f := openTest(t)
	var l log
	apply(t, f, l.sql(`CREATE TABLE t (a INTEGER PRIMARY KEY, b TEXT UNIQUE) STRICT`, `CREATE VIEW v AS SELECT a FROM t`)...)
	for _, r := range pgcatalog.Relations() {
		if _, err := ask(f, "SELECT * FROM "+r.Schema+"."+r.Name); err != nil {
			t.Errorf("%s.%s: %v", r.Schema, r.Name, err)
		}
	}
	examples := map[string]string{"any": "'t'", "oidvector": "'23'", "anyarray": "ARRAY[1, 2]", "boolean": "true", "text": "'t'", "name": "'t'", "text[]": "ARRAY['a=b']",
		"pg_node_tree": `'["a","b"]'`, "aclitem[]": "NULL::aclitem[]", `"char"`: "'r'"}
	for name, list := range pgcatalog.Functions() {
		if strings.HasPrefix(name, "_pg_truetyp") { // they take rows
			continue
		}
		for _, function := range list {
			args := make([]string, len(function.Args))
			for i, arg := range function.Args {
				if args[i] = examples[arg]; args[i] == "" {
					args[i] = "1"
				}
				if !strings.HasPrefix(arg, "any") {
					args[i] += "::" + arg
				}
			}
			sql := "SELECT * FROM " + name + "(" + strings.Join(args, ", ") + ")"
			_, err := ask(f, sql)
			var e *errcode.Error
			if err != nil && !(errors.As(err, &e) && strings.Contains(e.Message, `"t"`)) { // there is no role t, for example
				t.Errorf("%s: %v", sql, err)
			}
		}
	}
}

// TestManyConstraints shows that constraints of one table have different ids, however many there are.
func TestManyConstraints(t *testing.T) {
	f := openTest(t)
	var l log
	sql := "CREATE TABLE t (a INTEGER"
	for i := range 300 {
		sql += fmt.Sprintf(", CONSTRAINT c%d CHECK (a <> %d)", i, i)
	}
	apply(t, f, l.sql(sql+", PRIMARY KEY (a)) STRICT")...)
	rows, err := ask(f, "SELECT count(*), count(DISTINCT oid), min(oid) > 0, max(oid::bigint) < 4294967296 FROM pg_constraint")
	if want := "301 | 301 | t | t"; err != nil || len(rows) != 1 || rows[0] != want {
		t.Errorf("the ids are %v, %v, want %s", rows, err, want)
	}
}

// TestTakenNames shows that a database of an earlier version can be used if a table has the name of a constraint's index.
func TestTakenNames(t *testing.T) {
	f := openTest(t)
	var l log
	apply(t, f, l.sql(`CREATE TABLE t (a INTEGER PRIMARY KEY) STRICT`, `CREATE TABLE t_pkey (a INTEGER PRIMARY KEY) STRICT`, `INSERT INTO t_pkey VALUES (5)`)...)
	apply(t, f, l.raise(feature.Newest))
	for sql, want := range map[string]string{"SELECT a FROM t_pkey": "[5]", "SELECT relkind FROM pg_class WHERE relname = 't_pkey' ORDER BY 1": "[i r]"} {
		if got, err := ask(f, sql); err != nil || fmt.Sprint(got) != want {
			t.Errorf("%s: %v, %v", sql, got, err)
		}
	}
	for _, sql := range []string{"INSERT INTO t_pkey VALUES (6)", "ALTER TABLE t ADD COLUMN b int", "ALTER TABLE t_pkey RENAME TO other", "ALTER TABLE t RENAME TO other",
		"COMMENT ON TABLE t_pkey IS 'x'", "DROP TABLE t_pkey", "DROP TABLE t"} {
		if _, err := f.Schema().Plan(sql, sqlplan.Options{}); err != nil {
			t.Errorf("%s: %v", sql, err)
		}
	}
}

// TestCatalog compares answers of the catalogues with those of PostgreSQL 15 in testdata/catalog:
//
//	schema  changes the schema
//	query   shows the rows of queries
//	level   raises the feature level to the newest
func TestCatalog(t *testing.T) {
	datadriven.Walk(t, "testdata/catalog", func(t *testing.T, path string) {
		f := openTest(t)
		var l log
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "level" {
				apply(t, f, l.raise(feature.Newest))
				return ""
			}
			statements, err := sqlplan.Split(d.Input)
			if err != nil {
				t.Fatal(err)
			}
			var out []string
			for _, s := range statements {
				if d.Cmd == "query" {
					rows, err := ask(f, s.Text)
					if err != nil {
						rows = []string{err.Error()}
					}
					out = append(out, rows...)
					continue
				}
				p, err := f.Schema().Plan(s.Text, sqlplan.Options{})
				if err != nil {
					t.Fatalf("%s: %v", s.Text, err)
				}
				l.schemaVersion = p.SchemaVersion
				if r := apply(t, f, l.entry(sqlplan.Bound{Plan: p}))[0]; r.Err != nil {
					out = append(out, r.Err.Error())
				}
			}
			return strings.Join(append(out, ""), "\n")
		})
	})
}

// TestUnusedParameter checks that a parameter can have no effect on the result.
func TestUnusedParameter(t *testing.T) {
	f := openTest(t)
	for _, sql := range []string{"SELECT pg_has_role($1::text, 'member')", "SELECT pg_has_role($1::text, 'member'), current_user"} {
		p, err := f.Schema().Plan(sql, sqlplan.Options{})
		if err != nil {
			t.Fatal(err)
		}
		args := []value.Value{value.String("t"), value.String("alice")}
		view, err := f.ReadView(context.Background(), p.SchemaVersion, false)
		if err != nil {
			t.Fatal(err)
		}
		defer view.Close()
		defer view.Close()
		rows, err := view.Query(sqlplan.Bound{Plan: p, Args: args[:1+len(p.Session)]})
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		if row, err := rows.Next(); err != nil || row[0].Int() != 1 {
			t.Errorf("%s: %v, %v", sql, row, err)
		}
		rows.Close()
		view.Close()
	}
}
