package node

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

// TestOverview executes the examples in the table of what SQL is supported.
func TestOverview(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/sql.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Overview\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := regexp.MustCompile(`(?m)^\| \d[^|]*\|([^|]*)\|([^|]*)\|$`).FindAllStringSubmatch(section, -1)
	if want := strings.Count(section, "\n|") - 2; len(rows) != want {
		t.Fatalf("%d rows of the table can be read, want %d", len(rows), want)
	}
	c := startCluster(t, 1)
	c.awaitLevel(t)
	conn := connectTo(t, c.nodes[0])
	code := regexp.MustCompile("`([^`]+)`")
	for _, row := range rows {
		for _, works := range code.FindAllStringSubmatch(row[1], -1) {
			if err := conn.Exec(t.Context(), works[1]).Close(); err != nil {
				t.Errorf("%s: %v", works[1], err)
			}
		}
		for _, refused := range code.FindAllStringSubmatch(row[2], -1) {
			err := conn.Exec(t.Context(), refused[1]).Close()
			if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != "0A000" {
				t.Errorf("%s: %v, want 0A000", refused[1], err)
			}
		}
	}
}
