package main

import (
	"context"
	"fmt"
	"math/rand"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

// Far longer than a day, so no lock ends with its lease.
const lockLeaseSeconds = 3600

type release func(context.Context) error

// Asks for a lock, or campaigns, always with the same lease.
type acquire func(context.Context) (release, error)

var ways = []struct {
	name string
	open func(c *clientv3.Client, name string, lease clientv3.LeaseID) acquire
}{
	{"Lock", func(c *clientv3.Client, name string, lease clientv3.LeaseID) acquire {
		locks := v3lockpb.NewLockClient(c.ActiveConnection())
		return func(ctx context.Context) (release, error) {
			held, err := locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte(name), Lease: int64(lease)})
			return func(ctx context.Context) error {
				return failure(locks.Unlock(ctx, &v3lockpb.UnlockRequest{Key: held.Key}))
			}, err
		}
	}},
	{"Campaign", func(c *clientv3.Client, name string, lease clientv3.LeaseID) acquire {
		elections := v3electionpb.NewElectionClient(c.ActiveConnection())
		return func(ctx context.Context) (release, error) {
			won, err := elections.Campaign(ctx, &v3electionpb.CampaignRequest{Name: []byte(name), Lease: int64(lease), Value: []byte(value)})
			return func(ctx context.Context) error {
				return failure(elections.Resign(ctx, &v3electionpb.ResignRequest{Leader: won.Leader}))
			}, err
		}
	}},
	{"concurrency.Mutex", func(c *clientv3.Client, name string, lease clientv3.LeaseID) acquire {
		session := must(concurrency.NewSession(c, concurrency.WithLease(lease)))
		return func(ctx context.Context) (release, error) {
			mutex := concurrency.NewMutex(session, name)
			return mutex.Unlock, mutex.Lock(ctx)
		}
	}},
	{"concurrency.Election", func(c *clientv3.Client, name string, lease clientv3.LeaseID) acquire {
		session := must(concurrency.NewSession(c, concurrency.WithLease(lease)))
		return func(ctx context.Context) (release, error) {
			election := concurrency.NewElection(session, name)
			return election.Resign, election.Campaign(ctx, value)
		}
	}},
}

func keyOf(name string, lease clientv3.LeaseID) string { return fmt.Sprintf("%s/%x", name, lease) }

func lockLease() (clientv3.LeaseID, bool) {
	granted, isGranted := insist("a grant", func(ctx context.Context) (*clientv3.LeaseGrantResponse, error) {
		return operator.Grant(ctx, lockLeaseSeconds)
	})
	if !isGranted {
		return clientv3.NoLease, false
	}
	return granted.ID, true
}

// Two clients take turns at each lock. Holds often outlast the deadline, so waiters give up and retry in a healthy cluster too.
func retryLocks(c client, number int) {
	if number == 0 {
		giveUpWaits(c.(library))
	}
	lease, isGranted := lockLease()
	if !isGranted {
		return
	}
	name, way := fmt.Sprint(prefix, "lock-", number/2), ways[number%len(ways)]
	lock, key := way.open(c.(library).Client, name, lease), keyOf(name, lease)
	running.Go(func() {
		<-begun
		for !isOver() {
			var unlock release
			a := try(func(ctx context.Context) (err error) {
				unlock, err = lock(ctx)
				return err
			})
			if a.err != nil {
				if strings.Contains(a.err.Error(), "session is expired") {
					emit("expiry", fields{"way": way.name, "key": key, "ended": seconds(a.ended)})
				}
				continue
			}
			hold(way.name, name, key)
			// After an unlock that failed, some clients retry it, and some go on to lock again.
			for try(unlock).err != nil && rand.Intn(2) == 0 {
			}
		}
	})
}

// Reads the oldest key of the lock after the grant, and again before the release.
func hold(way, name, key string) {
	var sightings []fields
	for _, pause := range []float64{0, 1.5 * plan.Haste * rand.Float64()} {
		time.Sleep(time.Duration(pause * float64(time.Second)))
		oldest, isRead := inspect(name+"/", clientv3.WithFirstCreate()...)
		if !isRead {
			return
		}
		seen := fields{"revision": oldest.Header.Revision, "key": "", "created": 0}
		for _, kv := range oldest.Kvs {
			seen["key"], seen["created"] = string(kv.Key), kv.CreateRevision
		}
		sightings = append(sightings, seen)
	}
	emit("hold", fields{"way": way, "key": key, "ended": seconds(time.Now()), "first": sightings[0], "last": sightings[1]})
}
