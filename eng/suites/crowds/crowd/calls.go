package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/metadata"
)

const (
	deletedKeys  = 20_000
	historyKeys  = 10
	listedBytes  = 3_000_000
	maxTxnPuts   = 100
	modestPause  = 100 * time.Millisecond
	leaseSeconds = 86_400
)

var noise = func() []byte {
	bytes := make([]byte, 2<<20)
	must(rand.Read(bytes))
	return bytes
}()

var calls = map[string]func(*client){
	"put": func(c *client) { c.repeat(0, func() error { return c.put(c.number) }) },
	"weak-put": func(c *client) {
		concern := []string{"none", "leader", "majority-memory"}[c.number/3%3]
		weak := metadata.AppendToOutgoingContext(c, "veche-write-concern", concern)
		c.repeat(0, func() error { return failure(c.kv().Put(weak, &pb.PutRequest{Key: c.key(c.number), Value: noise[:c.Size]})) })
	},
	"get": func(c *client) { c.read(&pb.RangeRequest{Key: c.key(0)}) },
	"list": func(c *client) {
		c.read(&pb.RangeRequest{Key: c.key(0), RangeEnd: c.end()})
	},
	// Each begins at another moment, and so keeps another state of the store alive.
	"staggered-list": func(c *client) {
		time.Sleep(time.Until(c.until) * time.Duration(c.number) / time.Duration(c.Clients))
		c.read(&pb.RangeRequest{Key: c.key(0), RangeEnd: c.end()})
	},
	"sorted-list": func(c *client) {
		c.read(&pb.RangeRequest{Key: c.key(0), RangeEnd: c.end(), SortOrder: pb.RangeRequest_DESCEND})
	},
	"backup": func(c *client) {
		c.repeat(0, func() error {
			stream, err := pb.NewMaintenanceClient(c.connection).Snapshot(c, &pb.SnapshotRequest{})
			for err == nil {
				_, err = stream.Recv()
			}
			if err == io.EOF {
				return nil
			}
			return err
		})
	},
	"create-or-get": func(c *client) {
		request := &pb.TxnRequest{
			Compare: []*pb.Compare{{Key: c.key(0), Target: pb.Compare_CREATE, TargetUnion: &pb.Compare_CreateRevision{}}},
			Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: c.key(0)}}}},
			Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: c.key(0)}}}}}
		c.repeat(0, func() error { return failure(c.kv().Txn(c, request)) })
	},
	"grant": func(c *client) {
		c.repeat(0, func() error { return failure(c.leases().LeaseGrant(c, &pb.LeaseGrantRequest{TTL: leaseSeconds})) })
	},
	"fill-leases": func(c *client) {
		for err := error(nil); err == nil; {
			began := time.Now()
			_, err = c.leases().LeaseGrant(c, &pb.LeaseGrantRequest{TTL: leaseSeconds})
			c.record(began, err)
		}
	},
	"resume": func(c *client) {
		c.repeat(0, func() error {
			return c.watch(&pb.WatchCreateRequest{Key: c.key(0), RangeEnd: c.end(), StartRevision: 1}, c.keys())
		})
	},
	"watch-deletion": func(c *client) {
		c.record(time.Now(), c.watch(&pb.WatchCreateRequest{Key: c.key(0), RangeEnd: c.end(), StartRevision: c.prepared + 1}, deletedKeys))
	},
	"watch-own":    func(c *client) { c.follow(c.number) },
	"watch-shared": func(c *client) { c.follow(0) },
	"many-watches": func(c *client) {
		stream, err := pb.NewWatchClient(c.connection).Watch(c)
		if err != nil {
			c.record(time.Now(), err)
			return
		}
		number := 0
		c.repeat(0, func() error {
			number++
			return create(stream, &pb.WatchCreateRequest{Key: c.key(number)})
		})
	},
	"modest": modest,
}

func failure[T any](_ T, err error) error { return err }

func (c *client) kv() pb.KVClient        { return pb.NewKVClient(c.connection) }
func (c *client) leases() pb.LeaseClient { return pb.NewLeaseClient(c.connection) }
func (c *client) key(number int) []byte  { return fmt.Appendf(nil, "%s%06d", c.prefix, number) }
func (c *client) end() []byte            { return []byte(c.prefix + "end") }

// The keys that the group finds in the store.
func (c *client) keys() int {
	switch c.Call {
	case "list", "staggered-list", "sorted-list":
		return min(2000, listedBytes/c.Size)
	case "resume":
		return min(historyKeys, listedBytes/c.Size)
	case "watch-deletion":
		return deletedKeys
	}
	return 1
}

func (c *client) put(number int) error {
	return failure(c.kv().Put(c, &pb.PutRequest{Key: c.key(number), Value: noise[:c.Size]}))
}

func (c *client) read(request *pb.RangeRequest) {
	c.repeat(0, func() error {
		response, err := c.kv().Range(c, request)
		if err == nil && len(response.Kvs) != c.keys() {
			return fmt.Errorf("%d keys instead of %d", len(response.Kvs), c.keys())
		}
		return err
	})
}

func receive(stream pb.Watch_WatchClient) (*pb.WatchResponse, error) {
	response, err := stream.Recv()
	if err == nil && response.Canceled {
		return nil, errors.New("the watch was cancelled: " + response.CancelReason)
	}
	return response, err
}

func create(stream pb.Watch_WatchClient, request *pb.WatchCreateRequest) error {
	sent := stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}})
	return errors.Join(sent, failure(receive(stream)))
}

func (c *client) open(ended context.Context, request *pb.WatchCreateRequest) (pb.Watch_WatchClient, error) {
	stream, err := pb.NewWatchClient(c.connection).Watch(ended)
	if err != nil {
		return nil, err
	}
	return stream, create(stream, request)
}

// Returns when a watch has got so many events.
func (c *client) watch(request *pb.WatchCreateRequest, events int) error {
	ended, end := context.WithCancel(c)
	defer end()
	stream, err := c.open(ended, request)
	for err == nil && events > 0 {
		var response *pb.WatchResponse
		response, err = receive(stream)
		events -= len(response.GetEvents())
	}
	return err
}

// Watches a key until the run is over, and checks that no version is left out.
func (c *client) follow(number int) {
	stream, err := c.open(c, &pb.WatchCreateRequest{Key: c.key(number)})
	c.record(time.Now(), err)
	go func() {
		for version := int64(0); err == nil; {
			var response *pb.WatchResponse
			response, err = receive(stream)
			for _, event := range response.GetEvents() {
				if version > 0 && event.Kv.Version != version+1 {
					err = fmt.Errorf("version %d follows %d", event.Kv.Version, version)
				}
				version = event.Kv.Version
			}
			c.record(time.Now(), err)
		}
	}()
}

func prepare(c *client) {
	var puts []*pb.RequestOp
	for i := 0; i < c.keys(); i++ {
		puts = append(puts, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: c.key(i), Value: noise[:c.Size]}}})
		if len(puts) == maxTxnPuts || len(puts)*c.Size >= 100_000 || i == c.keys()-1 {
			c.prepared = must(c.kv().Txn(c, &pb.TxnRequest{Success: puts})).Header.Revision
			puts = nil
		}
	}
}

// Makes the changes that a group watches.
func causeEvents(c *client) {
	number := 0
	switch c.Call {
	case "watch-own":
		c.repeat(0, func() error {
			number++
			return c.put(number % c.Clients)
		})
	case "watch-shared":
		c.repeat(0, func() error { return c.put(0) })
	case "watch-deletion":
		time.Sleep(time.Until(c.until) / 2)
		must(c.kv().DeleteRange(c, &pb.DeleteRangeRequest{Key: c.key(0), RangeEnd: c.end()}))
	}
}

// Puts a key, hears of it on a watch, lists it and renews a lease, until the input ends.
func modest(c *client) {
	granted, err := c.leases().LeaseGrant(c, &pb.LeaseGrantRequest{TTL: leaseSeconds})
	lease := granted.GetID()
	if err != nil {
		// The crowd has taken all leases.
		lease = must(c.leases().LeaseLeases(c, &pb.LeaseLeasesRequest{})).Leases[0].ID
	}
	renewals := must(c.leases().LeaseKeepAlive(c))
	events := must(c.open(c, &pb.WatchCreateRequest{Key: c.key(c.number)}))
	var isOver atomic.Bool
	go func() {
		must(io.ReadAll(os.Stdin))
		isOver.Store(true)
	}()
	for ; !isOver.Load(); time.Sleep(modestPause) {
		began := time.Now()
		err := c.put(c.number)
		if err == nil {
			err = errors.Join(failure(receive(events)), failure(c.kv().Range(c, &pb.RangeRequest{Key: c.key(c.number), RangeEnd: c.end()})),
				renewals.Send(&pb.LeaseKeepAliveRequest{ID: lease}), failure(renewals.Recv()))
		}
		c.record(began, err)
	}
}
