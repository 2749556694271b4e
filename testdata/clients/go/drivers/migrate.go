package main

import (
	"database/sql"
	"embed"
	"errors"
	"fmt"
	"sync"

	"github.com/golang-migrate/migrate/v4"
	_ "github.com/golang-migrate/migrate/v4/database/postgres"
	"github.com/golang-migrate/migrate/v4/source/iofs"
)

//go:embed migrations
var migrations embed.FS

// useMigrate migrates through all nodes at once. An advisory lock lets only one do the work.
func useMigrate(urls []string) {
	open := func(url string) *migrate.Migrate {
		return must(migrate.NewWithSourceInstance("iofs", must(iofs.New(migrations, "migrations")), url))
	}
	var wg sync.WaitGroup
	for _, url := range urls {
		wg.Go(func() {
			if err := open(url).Up(); !errors.Is(err, migrate.ErrNoChange) {
				fmt.Println("up:", err)
			}
		})
	}
	wg.Wait()
	var account string
	check(must(sql.Open("postgres", urls[1])).QueryRow("select concat_ws(' ', id, email, plan, seats + 1) from accounts").Scan(&account))
	fmt.Println(account)
	m := open(urls[2])
	fmt.Println(m.Version())
	check(m.Down())
	fmt.Println(m.Version())
	check(m.Drop())
}
