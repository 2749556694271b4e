package node

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// TestSequences shows which numbers sessions on several nodes get, with and without transactions. Each line has the session and its
// statement, and then what it answers.
func TestSequences(t *testing.T) {
	c := startCluster(t, 3)
	sessions := map[string]*pgx.Conn{"a": connect(t, c.nodes[0]), "b": connect(t, c.nodes[1]), "c": connect(t, c.nodes[2])}
	for line := range strings.Lines(`
a CREATE TABLE t (id serial PRIMARY KEY, v text UNIQUE) =>
a INSERT INTO t (v) VALUES ('one'), ('two') RETURNING id => 1 2
a SELECT currval('t_id_seq'), lastval() => 2 2
b SELECT currval('t_id_seq') => 55000
b SELECT lastval() => 55000
b INSERT INTO t (v) VALUES ('one') => 23505
b INSERT INTO t (v) VALUES ('four') RETURNING id => 4
a SELECT currval('t_id_seq') => 2
a SELECT nextval('t_id_seq') => 5
a BEGIN =>
a INSERT INTO t (v) VALUES ('a') RETURNING id => 6
b BEGIN =>
b INSERT INTO t (v) VALUES ('b') RETURNING id => 7
a INSERT INTO t (v) SELECT 'a' || i FROM generate_series(1, 5) i RETURNING id => 8 9 10 11 12
a SELECT currval('t_id_seq') => 12
c INSERT INTO t (v) VALUES ('c') RETURNING id => 13
b INSERT INTO t (v) VALUES ('bb') RETURNING id => 14
a INSERT INTO t (v) VALUES ('aa') RETURNING id => 15
a ROLLBACK =>
b COMMIT =>
b SELECT currval('t_id_seq') => 14
c SELECT nextval('t_id_seq') => 16
c BEGIN =>
c CREATE TABLE u (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY (START 10)) =>
c INSERT INTO u DEFAULT VALUES RETURNING * => 1 10
c SAVEPOINT s =>
c INSERT INTO u DEFAULT VALUES RETURNING * => 2 11
c CREATE SEQUENCE gone =>
c SELECT nextval('gone') => 1
c ROLLBACK TO s =>
c INSERT INTO u DEFAULT VALUES RETURNING * => 3 12
c SELECT setval('t_id_seq', 100) => 100
a INSERT INTO t (v) VALUES ('hundred') RETURNING id => 101
c ALTER SEQUENCE u_id_seq INCREMENT 5 =>
c INSERT INTO u DEFAULT VALUES RETURNING * => 8 13
c COMMIT =>
c SELECT currval('u_id_seq') => 8
a INSERT INTO u DEFAULT VALUES RETURNING * => 13 14
a BEGIN =>
a ALTER SEQUENCE t_id_seq RESTART WITH 500 =>
a SELECT nextval('t_id_seq') => 500
a ROLLBACK =>
a SELECT nextval('t_id_seq') => 102
a SELECT nextval('gone') => 42P01
a SELECT lastval() => 102
a DISCARD SEQUENCES =>
a SELECT lastval() => 55000
`) {
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		name, rest, _ := strings.Cut(line, " ")
		sql, want, _ := strings.Cut(rest, " =>")
		if got := answer(t, sessions[name], sql); got != strings.TrimSpace(want) {
			t.Errorf("%s %s\nanswers %q, want %q", name, sql, got, strings.TrimSpace(want))
		}
	}
}

// answer returns the values that a statement returns, or its SQLSTATE.
func answer(t *testing.T, c *pgx.Conn, sql string) string {
	t.Helper()
	var e *pgconn.PgError
	rows, err := c.Query(t.Context(), sql, pgx.QueryExecModeSimpleProtocol)
	if errors.As(err, &e) {
		return e.Code
	}
	var values []string
	for err == nil && rows.Next() {
		var row []any
		row, err = rows.Values()
		for _, v := range row {
			values = append(values, fmt.Sprint(v))
		}
	}
	if err == nil {
		rows.Close()
		err = rows.Err()
	}
	if errors.As(err, &e) {
		return e.Code
	}
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(values, " ")
}
