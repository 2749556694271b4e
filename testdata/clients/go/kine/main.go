// Command kine runs kine's PostgreSQL driver and etcd server on each node whose URL is an argument. It uses them with etcd's
// client in the way of Kubernetes' API server.
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/k3s-io/kine/pkg/drivers"
	"github.com/k3s-io/kine/pkg/drivers/pgsql"
	"github.com/k3s-io/kine/pkg/server"
	"github.com/sirupsen/logrus"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	logrus.SetLevel(logrus.FatalLevel) // kine logs lost races as errors
	var clients []*etcd.Client
	for _, url := range os.Args[1:] {
		clients = append(clients, start(ctx, url))
	}
	a, b, c := clients[0], clients[1], clients[2]

	const prefix, counter = "/registry/pods/", "/registry/pods/counter"
	created := put(ctx, a, counter, "0", 0)
	fmt.Println("created:", created.Succeeded, "again:", put(ctx, b, counter, "0", 0).Succeeded)
	watch := c.Watch(ctx, prefix, etcd.WithPrefix(), etcd.WithRev(created.Header.Revision+1))

	const each = 10
	var wg sync.WaitGroup
	for _, client := range clients {
		wg.Go(func() {
			for done := 0; done < each; {
				kv := must(client.Get(ctx, counter)).Kvs[0]
				if put(ctx, client, counter, strconv.Itoa(must(strconv.Atoi(string(kv.Value)))+1), kv.ModRevision).Succeeded {
					done++
				}
			}
		})
	}
	wg.Wait()
	var watched []string
	for len(watched) < each*len(clients) && ctx.Err() == nil {
		for _, e := range (<-watch).Events {
			watched = append(watched, string(e.Kv.Value))
		}
	}
	fmt.Println("watched:", watched)
	fmt.Printf("at the first revision: %s\n", must(b.Get(ctx, counter, etcd.WithRev(created.Header.Revision))).Kvs[0].Value)

	for _, name := range []string{"web", "db", "api"} {
		put(ctx, a, prefix+name, name, 0)
	}
	old := must(b.Get(ctx, prefix+"db")).Kvs[0]
	deleted := must(b.Txn(ctx).If(etcd.Compare(etcd.ModRevision(prefix+"db"), "=", old.ModRevision)).
		Then(etcd.OpDelete(prefix + "db")).Else(etcd.OpGet(prefix + "db")).Commit())
	fmt.Println("deleted:", deleted.Succeeded)
	must(b.Compact(ctx, old.ModRevision))
	_, err := b.Get(ctx, prefix, etcd.WithPrefix(), etcd.WithRev(created.Header.Revision))
	fmt.Println("after compaction:", err)
	for _, kv := range must(c.Get(ctx, prefix, etcd.WithPrefix())).Kvs {
		fmt.Printf("%s = %s\n", kv.Key, kv.Value)
	}
}

// start serves the etcd API from the node at url, and returns a client of that.
func start(ctx context.Context, url string) *etcd.Client {
	_, backend, err := pgsql.New(ctx, new(sync.WaitGroup), &drivers.Config{
		Endpoint: url, Scheme: "postgres", DataSourceName: url[len("postgres://"):] + "?sslmode=disable",
		CompactTimeout: time.Minute, CompactBatchSize: 1000, PollBatchSize: 500, PollInterval: 100 * time.Millisecond,
	})
	must(0, err)
	must(0, backend.Start(ctx))
	s := grpc.NewServer()
	server.New(backend, "http", 5*time.Second, "3.5.13").Register(s)
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go s.Serve(listener)
	return must(etcd.New(etcd.Config{Endpoints: []string{listener.Addr().String()}, Logger: zap.NewNop()}))
}

// put writes a key if its last change has the revision, which is 0 for a new key.
func put(ctx context.Context, c *etcd.Client, key, value string, revision int64) *etcd.TxnResponse {
	txn := c.Txn(ctx).If(etcd.Compare(etcd.ModRevision(key), "=", revision)).Then(etcd.OpPut(key, value))
	if revision != 0 {
		txn = txn.Else(etcd.OpGet(key))
	}
	return must(txn.Commit())
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return v
}
