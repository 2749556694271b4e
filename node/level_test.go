package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/internal/exitcode"
	"github.com/quorate/quorate/internal/feature"
	"github.com/quorate/quorate/internal/vfs"
)

// TestLevel: while n3 runs version 0.1.0, the feature level is not raised, quorate status says why, and new functions
// are refused. When n3 runs this version, the level is raised. After that, no node of the old version can join.
func TestLevel(t *testing.T) {
	old := "n3"
	c := startClusterWith(t, 3, func(int) vfs.FS { return vfs.OS{} }, func(cfg *Config) { cfg.released = cfg.Name == old })
	conn := connect(t, c.nodes[0])
	multiple := func() error {
		_, err := conn.Exec(context.Background(), "INSERT INTO multiples VALUES (lcm(4, 6))")
		return err
	}
	until(t, "n1 knows what n3 supports", func() bool {
		return strings.Contains(strings.Join(c.nodes[0].Status().Notes, ""), "cannot go on to 1: n3 runs version test, which supports level 0 at most")
	})
	// The first definition does not wait for a level that cannot rise.
	for _, sql := range []string{fmt.Sprint("SET statement_timeout = ", newClusterWait.Milliseconds()-100), "CREATE TABLE multiples (a INTEGER)"} {
		if _, err := conn.Exec(context.Background(), sql); err != nil {
			t.Fatal(err)
		}
	}
	var refused *pgconn.PgError
	if err := multiple(); !errors.As(err, &refused) || refused.Code != string(errcode.FeatureNotSupported) {
		t.Errorf("a function of the next level: %v", err)
	}
	if _, err := conn.Exec(context.Background(), "COMMENT ON TABLE multiples IS 'x'"); !errors.As(err, &refused) || refused.Code != string(errcode.FeatureNotSupported) {
		t.Errorf("a comment: %v", err)
	}

	old = "n4"
	if err := c.stopNode(2); err != nil {
		t.Fatal(err)
	}
	c.restart(t, 2)
	c.awaitLevel(t)
	if err := multiple(); err != nil {
		t.Errorf("after the level has risen: %v", err)
	}
	if s := c.nodes[0].Status(); s.FeatureLevel != int(feature.Newest) || len(s.Notes) > 0 {
		t.Errorf("the status says level %d, %q", s.FeatureLevel, s.Notes)
	}

	l := bind(t)
	cfg := c.config(t, old)
	cfg.Join, cfg.PeerAdvertise = c.nodes[0].cfg.PeerAdvertise, l.peer.Addr().String()
	_, err := open(context.Background(), cfg, l, vfs.OS{})
	var e *exitcode.Error
	if !errors.As(err, &e) || !strings.Contains(e.Error(), "the cluster is at feature level 1, and n4 supports level 0 at most") || e.Hint == "" {
		t.Errorf("an old node that joins: %v", err)
	}
}

// TestLevelAfterRemoval: when the last member of the old version is removed, it stops before the level is raised. It
// could not apply that entry.
func TestLevelAfterRemoval(t *testing.T) {
	c := startClusterWith(t, 3, func(int) vfs.FS { return vfs.OS{} }, func(cfg *Config) { cfg.released = cfg.Name == "n3" })
	n, old := c.nodes[0], c.nodes[2]
	if _, err := n.TransferLeadership(context.Background(), "n1"); err != nil {
		t.Fatal(err)
	}
	if err := n.RemoveMember(context.Background(), "n3", ""); err != nil {
		t.Fatal(err)
	}
	<-c.done[2]
	c.done[2] = nil
	if level := old.Schema().Level; level != feature.Released {
		t.Errorf("the member that was removed is at level %d", level)
	}
	until(t, "the others raise the level", func() bool { return n.Schema().Level == feature.Newest })
}

// TestLevelOfDump: a dump uses SQLite's names of functions. There too, a function that not all members have is refused.
func TestLevelOfDump(t *testing.T) {
	c := startClusterWith(t, 1, func(int) vfs.FS { return vfs.OS{} }, func(cfg *Config) { cfg.released = true })
	for _, sql := range []string{"CREATE TABLE u (a INTEGER CHECK (\"Q_LCM4\"(a, 2) = a)) STRICT", "DELETE FROM t WHERE q_lcm4(a, 2) = a"} {
		err := loadText(t, c.nodes[0], "dump", "-- Quorate SQL dump, format 2\nCREATE TABLE IF NOT EXISTS t (a INTEGER) STRICT;\n"+sql+";\n", 1<<20)
		if err == nil || !strings.Contains(err.Error(), "function q_lcm4() cannot be used yet") {
			t.Errorf("%s: %v", sql, err)
		}
	}
}
