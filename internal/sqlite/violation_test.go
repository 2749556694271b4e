package sqlite

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/value"
)

// TestViolation: an error has the row that violates a constraint, and the key that another row has.
func TestViolation(t *testing.T) {
	c, _ := openTest(t)
	exec(t, c, `CREATE TABLE t (id INTEGER PRIMARY KEY, a INT NOT NULL, b TEXT CHECK (b <> 'x'), u TEXT UNIQUE) STRICT;
		INSERT INTO t VALUES (1, 2, 'c', 'u'), (2, 2, 'c', 'w');
		CREATE TABLE x (a TEXT, b REAL, g AS (a || 'x') STORED); CREATE UNIQUE INDEX xi ON x (lower(a)); INSERT INTO x (a, b) VALUES ('A', 1.5);
		CREATE TABLE w (a INT PRIMARY KEY CHECK (a > 0)) WITHOUT ROWID; INSERT INTO w VALUES (1);
		CREATE TABLE v (a INT UNIQUE, g AS (a + 1)); INSERT INTO v VALUES (1);
		CREATE TABLE l (n INT); CREATE TRIGGER lt AFTER INSERT ON l BEGIN INSERT INTO t VALUES (new.n, 7, 'y', 'z'); END`)
	for _, test := range []struct{ sql, want string }{
		{"INSERT INTO t VALUES (3, 3, 'd', 'u')", "3 3 'd' 'u' | 'u'"},
		{"INSERT INTO t VALUES (1, 3, 'd', 'v')", "1 3 'd' 'v' | 1"},
		{"INSERT INTO t VALUES (5, 3, 'x', 'v')", "5 3 'x' 'v' |"},
		{"INSERT INTO t VALUES (5, NULL, 'x', 'v')", "5 NULL 'x' 'v' |"},
		{"INSERT INTO t SELECT 9, a, b, u FROM t ORDER BY u DESC", "9 2 'c' 'w' | 'w'"},
		{"UPDATE t SET u = 'w'", "1 2 'c' 'w' | 'w'"},
		{"UPDATE t SET id = 2 WHERE id = 1", "2 2 'c' 'u' | 2"},
		{"UPDATE t SET b = 'x' WHERE id = 2", "2 2 'x' 'w' |"},
		{"UPDATE t SET a = NULL", "1 NULL 'c' 'u' |"},
		{"INSERT INTO t VALUES (1, 3, 'k', 'q') ON CONFLICT (id) DO UPDATE SET u = 'w'", "1 2 'c' 'w' | 'w'"},
		{"INSERT INTO t VALUES (8, 3, 'k', 'u') ON CONFLICT (id) DO UPDATE SET u = 'n'", "8 3 'k' 'u' | 'u'"},
		{"INSERT INTO t VALUES (8, 3, 'x', 'u') ON CONFLICT (id) DO UPDATE SET u = 'n'", "|"},
		{"INSERT INTO x (a, b) VALUES ('a', 2)", "'a' 2 'ax' | 'a'"},
		{"INSERT INTO w VALUES (1)", "| 1"},
		{"INSERT INTO w VALUES (0)", "|"},
		{"UPDATE w SET a = 0", "|"},
		{"INSERT INTO v VALUES (1)", "| 1"},
		{"INSERT INTO l VALUES (2)", "2 7 'y' 'z' | 2"},
	} {
		var e *Error
		if err := c.Exec(test.sql); !errors.As(err, &e) {
			t.Errorf("%s: %v", test.sql, err)
			continue
		}
		got := strings.TrimSpace(showValues(e.Row) + " | " + showValues(e.Key))
		if got != test.want {
			t.Errorf("%s: %v: the row and the key are %s, want %s", test.sql, e, got, test.want)
		}
	}
}

func showValues(list []value.Value) string {
	var shown []string
	for _, v := range list {
		shown = append(shown, v.GoString())
	}
	return strings.Join(shown, " ")
}
