// Command drivers uses the Go client that its first argument names. The others are the URLs of three nodes.
package main

import (
	"log"
	"os"
)

func main() {
	var urls []string
	for _, url := range os.Args[2:] {
		urls = append(urls, url+"?sslmode=disable")
	}
	map[string]func([]string){"pgx": usePgx, "pq": usePq, "gorm": useGorm, "migrate": useMigrate}[os.Args[1]](urls)
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
