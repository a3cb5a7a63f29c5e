package main

import (
	"context"
	"fmt"
	"math/rand"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func init() {
	workloads["watch"] = always(openWatches(1))
	workloads["watches"] = always(openWatches(500))
	workloads["batch-put"] = always(putNewKeys())
	workloads["recent-list"] = listBusyKeys
}

// They end with the request. A watch that stays keeps the stream open, as in a client that runs for long.
func openWatches(count int) request {
	var lasting [connections]atomic.Bool
	return func(ctx context.Context, client *clientv3.Client, caller int) error {
		if !lasting[caller%connections].Swap(true) {
			client.Watch(background, "/lasting")
		}
		for number := range count {
			if response := <-client.Watch(ctx, keyOf("/watched/", number), clientv3.WithCreatedNotify()); !response.Created {
				return fmt.Errorf("the watch was not created: %v", response.Err())
			}
		}
		return nil
	}
}

func putNewKeys() request {
	return func(ctx context.Context, client *clientv3.Client, _ int) error {
		puts := make([]clientv3.Op, 100)
		for i := range puts {
			puts[i] = clientv3.OpPut(fmt.Sprintf("/new/%016x", rand.Uint64()), randomValue(16))
		}
		return failure(client.Txn(ctx).Then(puts...).Commit())
	}
}

func listBusyKeys(clients []*clientv3.Client) request {
	const prefix, keys, versions = "/busy/", 500, 200
	for range max(1, versions / *shrink) {
		for first := 0; first < keys; first += 100 {
			puts := make([]clientv3.Op, 100)
			for i := range puts {
				puts[i] = clientv3.OpPut(keyOf(prefix, first+i), randomValue(smallBytes))
			}
			must(clients[0].Txn(background).Then(puts...).Commit())
		}
	}
	return func(ctx context.Context, client *clientv3.Client, _ int) error {
		var revision int64
		for range 2 {
			written, err := client.Put(ctx, keyOf(prefix, rand.Intn(keys)), randomValue(smallBytes))
			if err != nil {
				return err
			}
			revision = written.Header.Revision
		}
		return failure(client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(revision-1)))
	}
}
