package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// usePgx runs a job queue with a producer and two workers.
func usePgx(urls []string) {
	ctx := context.Background()
	producer, first, second := must(pgx.Connect(ctx, urls[0])), must(pgx.Connect(ctx, urls[1])), must(pgx.Connect(ctx, urls[2]))
	must(producer.Exec(ctx, "create table queue (id bigint generated always as identity primary key, args jsonb, tags text[])"))
	must(first.Exec(ctx, "listen work"))
	rows := pgx.CopyFromSlice(100, func(i int) ([]any, error) { return []any{map[string]int{"n": i}, []string{"a", "b c"}}, nil })
	fmt.Println("copied:", must(producer.CopyFrom(ctx, pgx.Identifier{"queue"}, []string{"args", "tags"}, rows)))
	var batch pgx.Batch
	batch.Queue("delete from queue where id = any($1)", []int64{1, 2})
	batch.Queue("select pg_notify('work', $1)", "ready")
	check(producer.SendBatch(ctx, &batch).Close())
	fmt.Println("notified:", must(first.WaitForNotification(ctx)).Payload)

	a, b := must(first.Begin(ctx)), must(second.Begin(ctx))
	for _, tx := range []pgx.Tx{a, b} {
		job := must(pgx.CollectOneRow(must(tx.Query(ctx, "select * from queue order by id limit 1 for update skip locked")), pgx.RowToMap))
		fmt.Println(job, must(tx.Exec(ctx, "delete from queue where id = $1", job["id"])))
	}
	check(a.Rollback(ctx))
	check(b.Commit(ctx))
	fmt.Println("next:", must(pgx.CollectRows(must(producer.Query(ctx, "select id from queue order by id limit 2")), pgx.RowTo[int64])))
	must(producer.Exec(ctx, "drop table queue"))
}
