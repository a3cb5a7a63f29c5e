package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"math/rand"
	"net/http"
	"strings"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func init() {
	workloads["watch"] = always(openWatches(1))
	workloads["watches"] = always(openWatches(500))
	workloads["batch-put"] = always(putNewKeys())
	workloads["recent-list"] = listBusyKeys
	workloads["probe"] = always(probe(nil))
	workloads["probe-resumed"] = always(probe(tls.NewLRUClientSessionCache(0)))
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

// One read over JSON on a connection of its own, as nginx makes them by default. nginx resumes its sessions.
func probe(sessions tls.ClientSessionCache) request {
	return func(_ context.Context, _ *clientv3.Client, _ int) error {
		settings := config().TLS.Clone()
		settings.ClientSessionCache = sessions
		client := http.Client{Transport: &http.Transport{TLSClientConfig: settings, DisableKeepAlives: true}, Timeout: requestTimeout}
		url, _, _ := strings.Cut(*endpoints, ",")
		answer, err := client.Post(url+"/v3/kv/range", "application/json", strings.NewReader(`{"key": "YQ=="}`))
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			return fmt.Errorf("the read got %s", answer.Status)
		}
		return failure(io.Copy(io.Discard, answer.Body))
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
