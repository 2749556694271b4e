package main

import (
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/lib/pq"
)

func usePq(urls []string) {
	db, other := must(sql.Open("postgres", urls[0])), must(sql.Open("postgres", urls[1]))
	must(db.Exec("create table events (id int primary key, at timestamptz, body bytea, codes int[])"))
	tx := must(db.Begin())
	load := must(tx.Prepare("COPY events FROM STDIN"))
	for i := range 10 {
		must(load.Exec(i, time.Unix(1e9, 0), []byte{0, '\\', byte(i)}, pq.Array([]int{i, -i})))
	}
	must(load.Exec())
	check(tx.Commit())
	var at time.Time
	var body []byte
	var codes []int64
	check(other.QueryRow("select at, body, codes from events where codes @> $1", pq.Array([]int{-7})).Scan(&at, &body, pq.Array(&codes)))
	fmt.Println(at.UTC(), body, codes)
	_, err := other.Exec("insert into events (id) values ($1)", 3)
	if e, ok := errors.AsType[*pq.Error](err); ok {
		fmt.Println(e.Code, e.Table, e.Constraint, e.Detail)
	}
	must(db.Exec("drop table events"))
}
