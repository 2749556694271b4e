//go:build capture

package pgcatalog

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/sqlplan/pgfunc"
	"github.com/quorate/quorate/sqlplan/pgtype"
)

// TestCapture writes relations.txt, known.txt and rows.txt from the catalogues of the PostgreSQL 15 of PGT_DSN:
//
//	PGT_DSN='host=/tmp user=postgres' go test -tags capture -run Capture ./sqlplan/pgcatalog
func TestCapture(t *testing.T) {
	ctx := context.Background()
	conn, err := pgconn.Connect(ctx, os.Getenv("PGT_DSN"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	copyOut := func(query string) string {
		var out bytes.Buffer
		if _, err := conn.CopyTo(ctx, &out, "COPY ("+query+") TO STDOUT"); err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		return out.String()
	}
	capture := func(name string) string {
		query, err := os.ReadFile(name + ".sql")
		if err != nil {
			t.Fatal(err)
		}
		text := copyOut(string(query))
		if err := os.WriteFile(name+".txt", []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return text
	}
	relationsText = capture("relations")
	capture("known")

	var types, functions []string
	for oid := range uint32(20000) {
		if pgtype.InternalName(oid) != "" || pgtype.ElementOf(oid) != 0 {
			types = append(types, fmt.Sprint(oid))
		}
	}
	for _, name := range strings.Fields(copyOut("SELECT DISTINCT proname FROM pg_proc")) {
		if pgfunc.Lookup(name, feature.Newest) != nil || Functions()[name] != nil {
			functions = append(functions, "'"+name+"'")
		}
	}
	known := "(" + strings.Join(types, ", ") + ")"
	operators := "(oprleft IN " + known + " OR oprleft = 0) AND oprright IN " + known + " AND oprname IN ('=', '<>', '<', '>', '<=', '>=', '+', '-', '*', '/', '%', '^', '||', '~', '!~', '~*', '!~*', '~~', '!~~', '~~*', '!~~*', '&', '|', '<<', '>>', '->', '->>', '#>', '#>>', '#-', '#', '@>', '<@', '&&', '?', '?|', '?&', '<<=', '>>=')"
	filters := []struct{ relation, where string }{
		{"pg_am", "true"},
		{"pg_cast", "castsource IN " + known + " AND casttarget IN " + known},
		{"pg_collation", "collname IN ('default', 'C', 'POSIX', 'ucs_basic')"},
		{"pg_depend", "deptype = 'e'"},
		{"pg_extension", "true"},
		{"pg_language", "true"},
		{"pg_namespace", "true"},
		{"pg_opclass", "true"},
		{"pg_operator", operators},
		{"pg_opfamily", "true"},
		{"pg_proc", "proname IN (" + strings.Join(functions, ", ") + ") AND prorettype IN " + known +
			" AND NOT EXISTS (SELECT FROM unnest(proargtypes) a WHERE a NOT IN " + known + ")" +
			" OR EXISTS (SELECT FROM pg_cast WHERE p.oid = castfunc AND castsource IN " + known + " AND casttarget IN " + known + ")" +
			" OR EXISTS (SELECT FROM pg_operator WHERE p.oid = oprcode AND " + operators + ")" +
			" OR EXISTS (SELECT FROM pg_language WHERE p.oid IN (lanvalidator, lanplcallfoid, laninline)) OR pronamespace <> 11 OR proname ~ '^enum_(in|out|send|recv)$'" +
			" OR EXISTS (SELECT FROM pg_am WHERE p.oid = amhandler)" +
			" OR EXISTS (SELECT FROM pg_type WHERE p.oid IN (typinput, typoutput, typreceive, typsend, typmodin, typmodout, typanalyze, typsubscript))" +
			" OR EXISTS (SELECT FROM pg_range WHERE p.oid IN (rngcanonical, rngsubdiff))"},
		{"pg_range", "true"},
		{"pg_tablespace", "true"},
		{"pg_type", "true"}, // drivers look for types by name when they connect, also for those that they never use
	}
	var rows strings.Builder
	for _, f := range filters {
		var columns []string
		for _, c := range Find("pg_catalog", f.relation).Columns {
			switch {
			case strings.HasPrefix(c.Name, "quorate_"):
			case c.Name == "nspacl":
				columns = append(columns, "CASE WHEN nspname = 'public' THEN nspacl END") // pg_dump compares it
			case c.Name == "prosrc":
				columns = append(columns, "CASE WHEN prolang = 14 THEN '' ELSE prosrc END") // Quorate does not execute that SQL
			case pgtype.IsReg(c.Type):
				columns = append(columns, c.Name+"::oid")
			case pgtype.InternalName(c.Type) == "pg_node_tree", pgtype.InternalName(pgtype.ElementOf(c.Type)) == "aclitem":
				columns = append(columns, "NULL")
			default:
				columns = append(columns, c.Name)
			}
		}
		fmt.Fprintf(&rows, "= %s\n%s", f.relation, copyOut(fmt.Sprintf("SELECT %s FROM pg_catalog.%s p WHERE %s ORDER BY ctid", strings.Join(columns, ", "), f.relation, f.where)))
	}
	if err := os.WriteFile("rows.txt", []byte(rows.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}
