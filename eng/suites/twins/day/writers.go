package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Writes with the short deadline, and retries at once. Each attempt has a key of its own, whose revision tells when it took effect.
func retryWrites(c client, number int) {
	own := fmt.Sprint(prefix, number, "/")
	running.Go(func() {
		<-begun
		var reads sync.WaitGroup
		var abandoned sync.Map
		acknowledged := 0
		for count := 0; !isOver(); count++ {
			key := fmt.Sprint(own, count)
			a := try(func(ctx context.Context) error { return c.put(ctx, key) })
			if a.err == nil {
				acknowledged++
				time.Sleep(200 * time.Millisecond)
			} else if a.hasExpired() {
				reads.Go(func() {
					if after, isRead := inspect(key); isRead {
						abandoned.Store(key, fields{"call": a.fields(), "read_revision": after.Header.Revision, "revision": 0})
					}
				})
			}
		}
		reads.Wait()
		if acknowledged == 0 {
			record("write", time.Now(), fmt.Errorf("no attempt was acknowledged"))
		}
		written, isRead := inspect(own, clientv3.WithPrefix(), clientv3.WithKeysOnly())
		if !isRead {
			return
		}
		for _, kv := range written.Kvs {
			if write, isAbandoned := abandoned.Load(string(kv.Key)); isAbandoned {
				write.(fields)["revision"] = kv.ModRevision
			}
		}
		abandoned.Range(func(_, write any) bool {
			emit("write", write.(fields))
			return true
		})
	})
}
