package main

import (
	"context"
	"math/rand"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Callers of Lock and Campaign wait for a lock that is held all day. Each tries up to three times with a lease of its own, and gives up.
func giveUpWaits(c library) {
	name := prefix + "taken"
	holder, isGranted := lockLease()
	if !isGranted {
		return
	}
	if _, isHeld := insist("a lock", ways[0].open(operator, name, holder)); !isHeld {
		return
	}
	running.Go(func() {
		<-begun
		var waiters sync.WaitGroup
		var quitters sync.Map
		for _, way := range ways[:2] {
			open := way.open
			waiters.Go(func() {
				for !isOver() {
					if lease, isGranted := lockLease(); isGranted {
						if calls, hasGivenUp := waitInVain(open(c.Client, name, lease)); hasGivenUp {
							quitters.Store(keyOf(name, lease), calls)
						}
					}
				}
			})
		}
		waiters.Wait()
		left := keysLeft(name, &quitters)
		quitters.Range(func(key, calls any) bool {
			emit("quitter", fields{"key": key, "calls": calls, "has_left_key": left[key.(string)]})
			return true
		})
	})
}

// A caller whose connection broke has not given up: its member may have died with its key in place.
func waitInVain(lock acquire) (calls []fields, hasGivenUp bool) {
	for tries := 1 + rand.Intn(3); len(calls) < tries && (calls == nil || !isOver()); {
		a := try(func(ctx context.Context) error { return failure(lock(ctx)) })
		if a.err == nil {
			emit("intruder", a.fields())
		}
		if a.err == nil || !a.hasExpired() {
			time.Sleep(10 * retryPause)
			return nil, false
		}
		calls = append(calls, a.fields())
	}
	return calls, true
}

func keysLeft(name string, quitters *sync.Map) map[string]bool {
	for until := time.Now().Add(time.Duration(plan.CleanupSeconds) * time.Second); ; time.Sleep(5 * retryPause) {
		left := map[string]bool{}
		if queue, isRead := inspect(name+"/", clientv3.WithPrefix()); isRead {
			for _, kv := range queue.Kvs {
				if _, hasGivenUp := quitters.Load(string(kv.Key)); hasGivenUp {
					left[string(kv.Key)] = true
				}
			}
		}
		if len(left) == 0 || time.Now().After(until) {
			return left
		}
	}
}
