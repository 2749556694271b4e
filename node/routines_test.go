package node

import (
	"strings"
	"sync"
	"testing"
)

func TestRoutines(t *testing.T) { runScripts(t, "testdata/routines/*.txt") }

// TestRoutinesRefuse covers what would otherwise have another result than in PostgreSQL.
func TestRoutinesRefuse(t *testing.T) {
	c := connect(t, startCluster(t, 1).nodes[0])
	_, err := c.Exec(t.Context(), `create table parent (id int primary key); insert into parent values (1);
		create table t (id int references parent on delete cascade, place int); insert into t values (1, 1);
		create function ddl() returns int language plpgsql as 'begin create table made (a int); return 1; end';
		create function number_row() returns trigger language plpgsql as 'begin new.place := max(place) + 1 from t; return new; end';
		create function keep_row() returns trigger language plpgsql as 'begin return null; end';
		create trigger a before insert on t for each row execute function number_row();
		create trigger b before delete on t for each row execute function keep_row()`)
	if err != nil {
		t.Fatal(err)
	}
	for _, sql := range []string{
		"select ddl() from t",
		"create index on t ((id + ddl()))",
		"alter table t add column c int default ddl()",
		"insert into t values (1), (1) returning place",
		"delete from parent",
		"create constraint trigger c after insert on t initially deferred for each row execute function keep_row()",
		"create function f() returns refcursor language plpgsql as 'begin return null; end'",
	} {
		if got := strings.TrimSpace(answerOf(t, c, sql)); got != "ERROR 0A000" {
			t.Errorf("%s: %s", sql, got)
		}
	}
	if got := answerOf(t, c, "select * from t"); got != "    id | place\n    1 | 1\n" {
		t.Errorf("the table has\n%s", got)
	}
}

// TestTriggersOfConcurrentSessions checks that triggers take effect once, although their statements wait and are repeated.
func TestTriggersOfConcurrentSessions(t *testing.T) {
	for name, numbering := range map[string]string{
		"update":        "update counter set n = n + 1 returning n into new.number",
		"row lock":      "perform 1 from counter for update; select count(*) + 1 into new.number from t",
		"advisory lock": "perform pg_advisory_xact_lock(1); select count(*) + 1 into new.number from t",
	} {
		t.Run(name, func(t *testing.T) {
			cluster := startCluster(t, 3)
			c := connect(t, cluster.nodes[0])
			_, err := c.Exec(t.Context(), `create table t (number int); create table counter as select 0 as n; create table total as select 0 as n;
				create function number_row() returns trigger language plpgsql as 'begin `+numbering+`; return new; end';
				create function count_row() returns trigger language plpgsql as 'begin update total set n = n + 1; return null; end';
				create trigger a before insert on t for each row execute function number_row();
				create trigger b after insert on t for each row execute function count_row()`)
			if err != nil {
				t.Fatal(err)
			}
			var sessions sync.WaitGroup
			for _, n := range cluster.nodes {
				session := connect(t, n)
				sessions.Go(func() {
					for range 10 {
						if _, err := session.Exec(t.Context(), "insert into t default values"); err != nil {
							t.Error(err)
						}
					}
				})
			}
			sessions.Wait()
			if got := answerOf(t, c, "select count(distinct number), max(number), (table total) from t"); !strings.HasSuffix(got, " 30 | 30 | 30\n") {
				t.Errorf("after 30 rows:\n%s", got)
			}
		})
	}
}
