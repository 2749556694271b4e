package sqlfsm

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan"
)

// withTypes returns a state machine that has applied statements at the newest level.
func withTypes(t *testing.T, statements ...string) *FSM {
	f := openTest(t)
	var l log
	apply(t, f, l.raise(feature.Newest))
	for _, sql := range statements {
		p, err := f.Schema().Plan(sql, sqlplan.Options{})
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		l.schemaVersion = p.SchemaVersion
		if r := apply(t, f, l.entry(sqlplan.Bound{Plan: p}))[0]; r.Err != nil {
			t.Fatalf("%s: %v", sql, r.Err)
		}
	}
	return f
}

// TestExamineUserTypes: the check of a snapshot knows its types, by which indexes are ordered.
func TestExamineUserTypes(t *testing.T) {
	f := withTypes(t, "CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy')", "CREATE DOMAIN positive AS int CHECK (VALUE > 0)",
		"CREATE TYPE state AS (m mood, n positive)", "CREATE TABLE t (m mood, n positive, s state UNIQUE)",
		"INSERT INTO t VALUES ('ok', 1, '(sad,1)'), ('ok', 2, '(ok,1)'), ('ok', 3, '(happy,1)')")
	path := filepath.Join(t.TempDir(), "snapshot")
	if _, err := f.WriteSnapshot(t.Context(), path); err != nil {
		t.Fatal(err)
	}
	if _, err := Examine(t.Context(), path, true); err != nil {
		t.Error(err)
	}
}

// TestLargeType: types cannot double in size without end.
func TestLargeType(t *testing.T) {
	statements := []string{"CREATE TYPE t0 AS (a int, b int)"}
	for i := range 10 {
		statements = append(statements, fmt.Sprintf("CREATE TYPE t%d AS (a t%d, b t%[2]d)", i+1, i))
	}
	schema := withTypes(t, statements...).Schema()
	for _, sql := range []string{"CREATE TYPE t11 AS (a t10, b t10)", "ALTER TYPE t0 ADD ATTRIBUTE c int"} {
		if _, err := schema.Plan(sql, sqlplan.Options{}); err == nil || !strings.Contains(err.Error(), "nested fields") {
			t.Errorf("%s: %v", sql, err)
		}
	}
}

// TestCircularDomain: a CHECK that casts to its own domain fails the statement.
func TestCircularDomain(t *testing.T) {
	f := withTypes(t, "CREATE DOMAIN d AS int", "ALTER DOMAIN d ADD CHECK ((VALUE + 1)::d > 0)")
	if _, err := ask(f, "SELECT 1::d"); err == nil || !strings.Contains(err.Error(), "nested more than") {
		t.Errorf("the error is %v", err)
	}
}
