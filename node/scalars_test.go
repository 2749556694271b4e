package node

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/vfs"
)

// TestInexactNumerics uses the numeric columns of feature level 0 after an upgrade, and converts them.
func TestInexactNumerics(t *testing.T) {
	released := true
	c := startClusterWith(t, 1, func(int) vfs.FS { return vfs.OS{} }, func(cfg *Config) { cfg.released = released })
	conn := connect(t, c.nodes[0])
	check := func(sql, want string) {
		t.Helper()
		if got := answer(t, conn, sql); got != want {
			t.Errorf("%s: %q, want %q", sql, got, want)
		}
	}
	check("CREATE TABLE old (k numeric PRIMARY KEY, price numeric(10,2) DEFAULT 1.5 CHECK (price < 100), loose)", "")
	check("CREATE VIEW doubled AS SELECT k, price * 2 AS twice FROM old", "")
	check("CREATE TRIGGER dear BEFORE INSERT ON old WHEN new.price > 50 BEGIN SELECT RAISE(IGNORE); END", "")
	check("CREATE TABLE hosts (a inet)", "0A000")
	if _, err := conn.Exec(t.Context(), "INSERT INTO old VALUES ($1, 9.5, 2.5), (10, 10, 1)", 2.5); err != nil {
		t.Fatal(err)
	}

	released = false
	if err := c.stopNode(0); err != nil {
		t.Fatal(err)
	}
	c.restart(t, 0)
	c.awaitLevel(t)
	conn = connect(t, c.nodes[0])
	check("INSERT INTO old (k, loose) VALUES (3.10, 0.5) RETURNING concat(k, '|', price, '|', typeof(loose))", "3.1|1.50|real")
	check("INSERT INTO old (k) VALUES (0.12345678901234567891)", "22003")
	check("UPDATE old SET price = price / 3 WHERE k = 10.0 RETURNING price::text", "3.33")
	check("SELECT string_agg(twice::text, '|' ORDER BY twice) FROM doubled WHERE twice > 5.5", "6.66|19.00")
	check("SELECT sum(price)::text FROM old WHERE k = loose OR k = 10.000000000000000000001 OR k = ANY (ARRAY(SELECT 3.100))", "11.00")
	check("SELECT json_set('{}', '$.a', ifnull(price, 0))::text FROM (SELECT * FROM old ORDER BY k LIMIT 1) first", `{"a":9.5}`)
	for _, clause := range []string{"WHERE k = 1.5 + 1", "WHERE k BETWEEN 1.5 AND 2", "ORDER BY k"} {
		if plan := answer(t, conn, "EXPLAIN SELECT * FROM old "+clause); !strings.Contains(strings.ToLower(plan), "index") {
			t.Errorf("%s: %s", clause, plan)
		}
	}
	check("CREATE TABLE child (k numeric REFERENCES old, exact numeric)", "")
	check("INSERT INTO child VALUES (2.50, 10.00)", "")
	check("DELETE FROM old WHERE k = 2.5", "23503")
	check("SELECT price::text FROM old JOIN child ON old.k = exact", "3.33")
	check("ALTER TABLE child ADD FOREIGN KEY (exact) REFERENCES old", "0A000")

	check("DROP VIEW doubled", "")
	check("ALTER TABLE old ALTER k TYPE numeric", "0A000")
	check("ALTER TABLE old ALTER price TYPE numeric(10,2)", "0A000")
	check("DROP TABLE child", "")
	check("DROP TRIGGER dear", "")
	check("ALTER TABLE old ALTER k TYPE numeric, ALTER price TYPE numeric(10,2)", "")
	check("INSERT INTO old (k) VALUES (0.12345678901234567891)", "")
	check("INSERT INTO old (k) VALUES (2.500)", "23505")
	check("UPDATE old SET price = 100", "23514")
	check("SELECT string_agg(k || ':' || price, '|' ORDER BY k) FROM old", "0.12345678901234567891:1.50|2.5:9.50|3.1:1.50|10:3.33")
}

func TestMostParameters(t *testing.T) {
	conn := connect(t, startCluster(t, 1).nodes[0])
	if code := answer(t, conn, "CREATE TABLE wide (a int, b text, c numeric, day date DEFAULT current_date)"); code != "" {
		t.Fatal(code)
	}
	var rows []string
	var args []any
	for n := 1; n < math.MaxUint16; n += 3 {
		rows, args = append(rows, fmt.Sprintf("($%d, $%d, $%d)", n, n+1, n+2)), append(args, n, strconv.Itoa(n), n)
	}
	if _, err := conn.Exec(t.Context(), "INSERT INTO wide VALUES "+strings.Join(rows, ","), args...); err != nil {
		t.Fatal(err)
	}
	if got := answer(t, conn, "SELECT count(DISTINCT a) FROM wide WHERE a::text = b AND a = c AND day IS NOT NULL"); got != strconv.Itoa(len(rows)) {
		t.Errorf("%s of %d rows are right", got, len(rows))
	}
}
