package main

import (
	"context"
	cryptorand "crypto/rand"
	"fmt"
	"math/rand"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	pods        = "/registry/pods/"
	objects     = 50_000
	objectBytes = 3000
	namespaces  = 100
	pageSize    = 500
	smallKeys   = 10_000
	smallBytes  = 256
	// For the work that a fill leaves behind, which is no cost of the row.
	settleTime = 3 * time.Second
)

type request func(ctx context.Context, client *clientv3.Client, caller int) error

// Each prepares the store, and returns what one request is. deployed_rows.py says that in words.
var workloads = map[string]func(clients []*clientv3.Client) request{
	"idle":       always(func(context.Context, *clientv3.Client, int) error { return nil }),
	"put":        always(put(smallBytes)),
	"put-500k":   always(put(500_000)),
	"put-1m":     always(put(1_000_000)),
	"get":        always(get),
	"connect":    always(connectAndGet),
	"register":   always(register),
	"count":      list(clientv3.WithCountOnly()),
	"first-page": list(clientv3.WithLimit(pageSize)),
	"namespace":  withObjects(listNamespace),
	"all-pages":  withObjects(listInPages),
	"batch-get":  withObjects(getInBatch),
	"past-list":  listBeforeUpdates,
	"kube":       updateUnderWatches,
	"lock":       takeTurns,
	"rewatch":    resumeWatches,
	"queue":      firstAfterDeletion,
}

var background = context.Background()

func always(next request) func([]*clientv3.Client) request {
	return func([]*clientv3.Client) request { return next }
}

func failure[T any](_ T, err error) error { return err }

func keyOf(prefix string, number int) string {
	return fmt.Sprintf("%sns-%03d/object-%07d", prefix, number%namespaces, number)
}

func randomValue(length int) string {
	bytes := make([]byte, length)
	must(cryptorand.Read(bytes))
	return string(bytes)
}

// Writes keys in random order.
func fill(client *clientv3.Client, prefix string, count, valueBytes int) {
	var puts []clientv3.Op
	for done, number := range rand.Perm(count / *shrink) {
		puts = append(puts, clientv3.OpPut(keyOf(prefix, number), randomValue(valueBytes)))
		if len(puts) == 100 || done+1 == count / *shrink {
			must(client.Txn(background).Then(puts...).Commit())
			puts = nil
		}
	}
	time.Sleep(settleTime / time.Duration(*shrink))
}

func withObjects(next request) func([]*clientv3.Client) request {
	return func(clients []*clientv3.Client) request {
		if must(clients[0].Get(background, keyOf(pods, 0))).Count == 0 {
			fill(clients[0], pods, objects, objectBytes)
		}
		return next
	}
}

func put(valueBytes int) request {
	return func(ctx context.Context, client *clientv3.Client, _ int) error {
		return failure(client.Put(ctx, keyOf("/small/", rand.Intn(smallKeys)), randomValue(valueBytes)))
	}
}

func get(ctx context.Context, client *clientv3.Client, _ int) error {
	return failure(client.Get(ctx, keyOf("/small/", rand.Intn(smallKeys))))
}

func connectAndGet(ctx context.Context, _ *clientv3.Client, caller int) error {
	client, err := connect()
	if err != nil {
		return err
	}
	defer client.Close()
	return get(ctx, client, caller)
}

func register(ctx context.Context, client *clientv3.Client, _ int) error {
	lease, err := client.Grant(ctx, 60)
	if err == nil {
		err = failure(client.Put(ctx, fmt.Sprint("/services/", lease.ID), "address", clientv3.WithLease(lease.ID)))
	}
	if err == nil {
		err = failure(client.KeepAliveOnce(ctx, lease.ID))
	}
	if err == nil {
		err = failure(client.Revoke(ctx, lease.ID))
	}
	return err
}

func list(option clientv3.OpOption) func([]*clientv3.Client) request {
	return withObjects(func(ctx context.Context, client *clientv3.Client, _ int) error {
		return failure(client.Get(ctx, pods, clientv3.WithPrefix(), option))
	})
}

func listNamespace(ctx context.Context, client *clientv3.Client, _ int) error {
	return failure(client.Get(ctx, fmt.Sprintf("%sns-%03d/", pods, rand.Intn(namespaces)), clientv3.WithPrefix()))
}

func listInPages(ctx context.Context, client *clientv3.Client, _ int) error {
	for from, revision := pods, int64(0); ; {
		page, err := client.Get(ctx, from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(pods)), clientv3.WithLimit(pageSize), clientv3.WithRev(revision))
		if err != nil || !page.More {
			return err
		}
		from = string(page.Kvs[pageSize-1].Key) + "\x00"
		if revision == 0 {
			revision = page.Header.Revision
		}
	}
}

func getInBatch(ctx context.Context, client *clientv3.Client, _ int) error {
	gets := make([]clientv3.Op, 100)
	for i := range gets {
		gets[i] = clientv3.OpGet(keyOf(pods, rand.Intn(objects / *shrink)))
	}
	return failure(client.Txn(ctx).Then(gets...).Commit())
}

func listBeforeUpdates(clients []*clientv3.Client) request {
	const prefix = "/registry/leases/"
	update := func() int64 {
		var puts []clientv3.Op
		for _, number := range rand.Perm(100) {
			puts = append(puts, clientv3.OpPut(keyOf(prefix, number), randomValue(400)))
		}
		return must(clients[0].Txn(background).Then(puts...).Commit()).Header.Revision
	}
	past := update()
	for version := 0; version < 200; version++ {
		update()
	}
	return func(ctx context.Context, client *clientv3.Client, _ int) error {
		return failure(client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(past)))
	}
}

func updateUnderWatches(clients []*clientv3.Client) request {
	update := withObjects(func(ctx context.Context, client *clientv3.Client, _ int) error {
		key := keyOf(pods, rand.Intn(objects / *shrink))
		exists := clientv3.Compare(clientv3.ModRevision(key), ">", 0)
		return failure(client.Txn(ctx).If(exists).Then(clientv3.OpPut(key, randomValue(objectBytes))).Else(clientv3.OpGet(key)).Commit())
	})(clients)
	for _, client := range clients {
		go func(responses clientv3.WatchChan) {
			for response := range responses {
				must(0, response.Err())
			}
		}(client.Watch(background, pods, clientv3.WithPrefix(), clientv3.WithPrevKV()))
	}
	return update
}

func takeTurns(clients []*clientv3.Client) request {
	var locks []*concurrency.Mutex
	name := fmt.Sprint("/lock/", rand.Int())
	for caller := 0; caller < *callers; caller++ {
		locks = append(locks, concurrency.NewMutex(must(concurrency.NewSession(clients[caller%len(clients)])), name))
	}
	return func(ctx context.Context, _ *clientv3.Client, caller int) error {
		if err := locks[caller].Lock(ctx); err != nil {
			return err
		}
		return locks[caller].Unlock(ctx)
	}
}

func resumeWatches(clients []*clientv3.Client) request {
	const watches = 200
	before := must(clients[0].Put(background, "mark", "")).Header.Revision
	fill(clients[0], "/other/", 10_000, objectBytes)
	for number := 0; number < watches; number++ {
		must(clients[0].Put(background, fmt.Sprintf("/quiet/%d/key", number), ""))
	}
	return func(ctx context.Context, client *clientv3.Client, _ int) error {
		var resumed []clientv3.WatchChan
		for number := 0; number < watches; number++ {
			resumed = append(resumed, client.Watch(ctx, fmt.Sprintf("/quiet/%d/", number), clientv3.WithPrefix(), clientv3.WithRev(before)))
		}
		for _, responses := range resumed {
			if response := <-responses; len(response.Events) != 1 {
				return fmt.Errorf("a watch got %d events: %v", len(response.Events), response.Err())
			}
		}
		return nil
	}
}

func firstAfterDeletion(clients []*clientv3.Client) request {
	const queue = "/queue/"
	fill(clients[0], queue, objects, 50)
	must(clients[0].Delete(background, queue, clientv3.WithPrefix()))
	last := must(clients[0].Put(background, queue+"z", ""))
	must(clients[0].Compact(background, last.Header.Revision, clientv3.WithCompactPhysical()))
	time.Sleep(8 * time.Second / time.Duration(*shrink))
	return func(ctx context.Context, client *clientv3.Client, _ int) error {
		return failure(client.Get(ctx, queue, clientv3.WithFirstKey()...))
	}
}
