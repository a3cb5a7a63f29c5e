package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

const (
	// The last value of the watched key. Every watch must get it.
	farewell     = "farewell"
	listedKeys   = 10
	leaseSeconds = 20
)

var prefix, value string

// A habit returns when its client is ready for the day.
var habits = map[string]func(client, int){
	"calls": func(c client, number int) {
		// Together at most 20 rounds and 1 MB a second.
		step := max(50*time.Millisecond, time.Duration(plan.Size)*time.Microsecond)
		for caller := number * plan.Depth; caller < (number+1)*plan.Depth; caller++ {
			key := fmt.Sprint(prefix, caller, "/")
			write := func(ctx context.Context) error { return c.put(ctx, key) }
			if !record("write", time.Now(), write(background())) {
				continue
			}
			// Reads do not wait for writes, so that a stall meets both kinds.
			first, pause := step*time.Duration(caller), step*time.Duration(plan.Clients*plan.Depth)
			every(first, pause, func() { call("write", write) })
			every(first+step/2, pause, func() { call("read", func(ctx context.Context) error { return c.list(ctx, key, 1) }) })
		}
	},
	"burst": func(c client, number int) {
		for i := 0; i < plan.Depth; i++ {
			key := fmt.Sprint(prefix, number, "/", i)
			every(time.Second/2, 8*time.Second, func() { call("write", func(ctx context.Context) error { return c.put(ctx, key) }) })
		}
	},
	"list": func(c client, _ int) {
		for i := 0; i < plan.Depth; i++ {
			every(0, crowdPause(), func() {
				call("read", func(ctx context.Context) error { return c.list(ctx, prefix+"listed/", listedKeys) })
			})
		}
	},
	"watch":       watchAll,
	"quiet-watch": watchAll,
	"session": func(c client, number int) {
		watchAll(c, number)
		keepLease(c.(library), number)
	},
	"lock":         func(c client, _ int) { contend(c.(library)) },
	"retry-writes": retryWrites,
	"retry-locks":  retryLocks,
}

// Keeps a group at about 10 MB and 300 messages a second.
func crowdPause() time.Duration {
	return time.Second/2 + time.Duration(plan.Clients*plan.Depth*max(plan.Size, 30_000))*100*time.Nanosecond
}

func prepare() {
	noise := make([]byte, plan.Size)
	must(rand.Read(noise))
	prefix, value = fmt.Sprint(plan.Number, "/"), string(noise)
	for i := 0; i < listedKeys && plan.Call == "list"; i++ {
		must(operator.Put(context.Background(), fmt.Sprint(prefix, "listed/", i), value[:plan.Size/listedKeys]))
	}
	if plan.Call == "watch" {
		every(0, crowdPause(), func() { change(value) })
	}
}

func change(to string) {
	call("write", func(ctx context.Context) error { return failure(operator.Put(ctx, prefix+"watched", to)) })
}

// Each watch has a stream of its own.
func watchAll(c client, _ int) {
	inParallel(plan.Depth, func(int) {
		ctx, cancel := context.WithCancel(background())
		timeout := time.AfterFunc(patience, cancel)
		began := time.Now()
		next, err := c.watch(ctx, prefix+"watched")
		if timeout.Stop(); !record("watch", began, err) {
			return
		}
		go func() {
			<-over
			timeout.Reset(patience)
		}()
		running.Go(func() {
			err := follow(next)
			// The library resumes a watch. One in JSON is a single call, and ends with its member, however late the client reads that.
			if !plan.JSON {
				began = time.Now()
			}
			record("watch", began, err)
		})
	})
}

func follow(next nextEvents) error {
	for version := int64(0); ; {
		events, err := next()
		if err != nil {
			return err
		}
		for _, event := range events {
			if version++; event.Kv.Version != version {
				return fmt.Errorf("version %d instead of %d", event.Kv.Version, version)
			}
			if string(event.Kv.Value) == farewell {
				return nil
			}
		}
	}
}

func grant(c library, ttl int64) (lease clientv3.LeaseID) {
	call("grant", func(ctx context.Context) error {
		granted, err := c.Grant(ctx, ttl)
		if err == nil {
			lease = granted.ID
		}
		return err
	})
	return lease
}

func keepLease(c library, number int) {
	lease := grant(c, leaseSeconds)
	if lease == clientv3.NoLease {
		return
	}
	answers := must(c.KeepAlive(background(), lease))
	running.Go(func() {
		for isAlive := <-answers != nil; isAlive; {
			select {
			case _, isAlive = <-answers:
			case <-over:
				time.Sleep(time.Duration(number) * time.Millisecond)
				call("revocation", func(ctx context.Context) error { return failure(c.Revoke(ctx, lease)) })
				return
			}
		}
		record("lease", time.Now(), errors.New("its keep-alives have ended"))
	})
}

// Holds a lock through the day, while more calls of the same connection wait for it.
func contend(c library) {
	locks := v3lockpb.NewLockClient(c.ActiveConnection())
	request := func() *v3lockpb.LockRequest {
		return &v3lockpb.LockRequest{Name: []byte(prefix + "lock"), Lease: int64(grant(c, 3600))}
	}
	held := must(locks.Lock(background(), request()))
	var unlocking sync.Mutex
	unlocking.Lock()
	inParallel(plan.Depth, func(int) {
		waiting := request()
		go func() {
			_, err := locks.Lock(background(), waiting)
			if err == nil && !unlocking.TryLock() {
				err = errors.New("the lock has two holders")
			}
			record("lock", time.Now(), err)
		}()
	})
	running.Go(func() {
		<-over
		unlocking.Unlock()
		call("unlock", func(ctx context.Context) error {
			return failure(locks.Unlock(ctx, &v3lockpb.UnlockRequest{Key: held.Key}))
		})
	})
}
