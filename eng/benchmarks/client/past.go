package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand"
	"slices"
	"sync"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var (
	historyPrefix = flag.String("prefix", "", "of the keys of a history")
	historyKeys   = flag.Int("keys", 0, "of that history")
	versions      = flag.Int("versions", 0, "changes of each key")
	perRevision   = flag.Int("per-revision", 1, "changes in each revision")
	versionBytes  = flag.Int("value-bytes", 0, "of each put")
	deleted       = flag.Int("deleted-percent", 0, "of the changes")
	firstRevision = flag.Int64("first", 0, "the revision at which each key has its first version")
	lastRevision  = flag.Int64("last", 0, "the history's last revision")
)

func init() {
	workloads["watch-past"] = always(watchPast())
	workloads["watch-past-previous"] = always(watchPast(clientv3.WithPrevKV()))
	workloads["list-past"] = always(func(ctx context.Context, client *clientv3.Client, _ int) error {
		revision := *firstRevision + rand.Int63n(*lastRevision-*firstRevision)
		return failure(client.Get(ctx, *historyPrefix, clientv3.WithPrefix(), clientv3.WithRev(revision)))
	})
}

// Changes all keys in random order, once for each version. Returns the flags that read this history.
func writeHistory(client *clientv3.Client) any {
	var revisions []int64
	for version := range *versions {
		var changes []clientv3.Op
		for _, number := range rand.Perm(*historyKeys) {
			if key := keyOf(*historyPrefix, number); version > 0 && rand.Intn(100) < *deleted {
				changes = append(changes, clientv3.OpDelete(key))
			} else {
				changes = append(changes, clientv3.OpPut(key, randomValue(*versionBytes)))
			}
		}
		var writers sync.WaitGroup
		var next atomic.Int64
		transactions := slices.Collect(slices.Chunk(changes, *perRevision))
		for range max(1, 64 / *perRevision) {
			writers.Go(func() {
				for number := next.Add(1); number <= int64(len(transactions)); number = next.Add(1) {
					must(client.Txn(background).Then(transactions[number-1]...).Commit())
				}
			})
		}
		writers.Wait()
		revisions = append(revisions, must(client.Put(background, *historyPrefix, "")).Header.Revision)
	}
	return map[string]any{"prefix": *historyPrefix, "first": revisions[0], "last": revisions[len(revisions)-1]}
}

func watchPast(options ...clientv3.OpOption) request {
	return func(ctx context.Context, client *clientv3.Client, _ int) error {
		for response := range client.Watch(ctx, *historyPrefix, append(options, clientv3.WithPrefix(), clientv3.WithRev(*firstRevision))...) {
			if events := response.Events; len(events) > 0 && events[len(events)-1].Kv.ModRevision == *lastRevision {
				return nil
			}
		}
		return fmt.Errorf("the watch ended before revision %d", *lastRevision)
	}
}
