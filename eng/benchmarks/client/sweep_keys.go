package main

import (
	"context"
	"fmt"
	"math/rand"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	sweptKeys  = 10_000
	sweptBytes = 3000
	busyKeys   = 100
)

func key(prefix string, number int) []byte { return []byte(keyOf(prefix, number)) }

func under(prefix string) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix))}
}

func putOf(key []byte, valueBytes int) *pb.PutRequest {
	return &pb.PutRequest{Key: key, Value: []byte(randomValue(valueBytes))}
}

func putOp(put *pb.PutRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}}
}

func getOp(key []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}
}

func exists(key []byte) *pb.Compare {
	return &pb.Compare{Key: key, Target: pb.Compare_MOD, Result: pb.Compare_GREATER, TargetUnion: &pb.Compare_ModRevision{}}
}

func hundred[T any](make func(int) T) (all []T) {
	for number := range 100 {
		all = append(all, make(number))
	}
	return all
}

func (w wire) put(put *pb.PutRequest) int64 {
	return call[pb.PutResponse](w, "KV/Put", put).Header.Revision
}

func (w wire) txn(txn *pb.TxnRequest) int64 {
	return call[pb.TxnResponse](w, "KV/Txn", txn).Header.Revision
}

func (w wire) putHundred(prefix string, valueBytes int, lease int64) int64 {
	return w.txn(&pb.TxnRequest{Success: hundred(func(number int) *pb.RequestOp {
		put := putOf(key(prefix, number), valueBytes)
		put.Lease = lease
		return putOp(put)
	})})
}

func anyObject() []byte { return key(pods, rand.Intn(sweptKeys / *shrink)) }

func (s *sweep) fill() {
	order := rand.Perm(sweptKeys / *shrink)
	for first := 0; first+100 <= len(order); first += 100 {
		s.users[0].txn(&pb.TxnRequest{Success: hundred(func(i int) *pb.RequestOp { return putOp(putOf(key(pods, order[first+i]), sweptBytes)) })})
		s.users[0].putHundred("/busy/", smallBytes, 0)
	}
	s.users[0].put(putOf([]byte("/large"), 1_000_000))
	time.Sleep(settleTime / time.Duration(*shrink))
}

func (s *sweep) reads() {
	read := func(name string, make func(wire) *pb.RangeRequest) {
		s.measure("Range: "+name, s.users, func(w wire) { call[pb.RangeResponse](w, "KV/Range", make(w)) })
	}
	list := func(name string, change func(*pb.RangeRequest)) {
		read(name, func(wire) *pb.RangeRequest {
			all := under(pods)
			change(all)
			return all
		})
	}
	read("one key", func(wire) *pb.RangeRequest { return &pb.RangeRequest{Key: anyObject()} })
	read("one key, serializable", func(wire) *pb.RangeRequest { return &pb.RangeRequest{Key: anyObject(), Serializable: true} })
	read("a missing key", func(wire) *pb.RangeRequest { return &pb.RangeRequest{Key: key("/missing/", rand.Int())} })
	read("1 MB", func(wire) *pb.RangeRequest { return &pb.RangeRequest{Key: []byte("/large")} })
	read("100 keys", func(wire) *pb.RangeRequest { return under(fmt.Sprintf("%sns-%03d/", pods, rand.Intn(namespaces))) })
	list("10,000 keys", func(*pb.RangeRequest) {})
	list("10,000 keys without values", func(all *pb.RangeRequest) { all.KeysOnly = true })
	list("count of 10,000", func(all *pb.RangeRequest) { all.CountOnly = true })
	list("first 500 of 10,000", func(all *pb.RangeRequest) { all.Limit = pageSize })
	list("last of 10,000", func(all *pb.RangeRequest) { all.Limit, all.SortOrder = 1, pb.RangeRequest_DESCEND })
	list("oldest of 10,000", func(all *pb.RangeRequest) {
		all.Limit, all.SortOrder, all.SortTarget = 1, pb.RangeRequest_ASCEND, pb.RangeRequest_CREATE
	})
	list("10,000 sorted by value", func(all *pb.RangeRequest) {
		all.SortOrder, all.SortTarget = pb.RangeRequest_ASCEND, pb.RangeRequest_VALUE
	})
	list("10,000 filtered by revision", func(all *pb.RangeRequest) { all.MaxModRevision = 4 })
	for _, back := range []int64{1, 50} {
		past := func(w wire, request *pb.RangeRequest) *pb.RangeRequest {
			request.Revision = max(2, w.put(putOf(key("/busy/", rand.Intn(busyKeys)), smallBytes))-back)
			return request
		}
		when := fmt.Sprintf(", %d revisions back, after a put", back)
		read("a busy key"+when, func(w wire) *pb.RangeRequest {
			return past(w, &pb.RangeRequest{Key: key("/busy/", rand.Intn(busyKeys))})
		})
		read("100 busy keys"+when, func(w wire) *pb.RangeRequest { return past(w, under("/busy/")) })
	}
	s.measure("Txn: reads 100 keys", s.users, func(w wire) {
		w.txn(&pb.TxnRequest{Success: hundred(func(int) *pb.RequestOp { return getOp(anyObject()) })})
	})
}

func (s *sweep) writes() {
	s.measure("Put: 256 B", s.users, func(w wire) { w.put(putOf(key("/small/", rand.Intn(busyKeys)), smallBytes)) })
	s.measure("DeleteRange: a missing key", s.users, func(w wire) {
		call[pb.DeleteRangeResponse](w, "KV/DeleteRange", &pb.DeleteRangeRequest{Key: []byte("/missing")})
	})
	s.measure("DeleteRange: 100 keys with their values, after their puts", s.users, func(w wire) {
		w.putHundred("/deleted/", smallBytes, 0)
		all := under("/deleted/")
		call[pb.DeleteRangeResponse](w, "KV/DeleteRange", &pb.DeleteRangeRequest{Key: all.Key, RangeEnd: all.RangeEnd, PrevKv: true})
	})
	s.measure("Txn: compares and puts 3 KB", s.users, func(w wire) {
		object := anyObject()
		w.txn(&pb.TxnRequest{Compare: []*pb.Compare{exists(object)}, Success: []*pb.RequestOp{putOp(putOf(object, sweptBytes))}, Failure: []*pb.RequestOp{getOp(object)}})
	})
	s.measure("Txn: compares 100 keys, and puts", s.users, func(w wire) {
		w.txn(&pb.TxnRequest{Compare: hundred(func(int) *pb.Compare { return exists(anyObject()) }), Success: []*pb.RequestOp{putOp(putOf([]byte("/small"), 1))}})
	})
	s.measure("Txn: compares a range of 10,000, and puts", s.users, func(w wire) {
		all := exists([]byte(pods))
		all.RangeEnd = under(pods).RangeEnd
		w.txn(&pb.TxnRequest{Compare: []*pb.Compare{all}, Success: []*pb.RequestOp{putOp(putOf([]byte("/small"), 1))}})
	})
	s.measure("Txn: puts 100 new keys", s.users, func(w wire) { w.putHundred(fmt.Sprintf("/new/%x/", rand.Int()), 16, 0) })
	s.measure("Put: 1 MB with the previous value", s.users, func(w wire) {
		put := putOf([]byte("/large"), 1_000_000)
		put.PrevKv = true
		w.put(put)
	})
	time.Sleep(settleTime / time.Duration(*shrink))
}

// Each request opens a stream, and closes it. Over JSON that closes the connection too.
func (s *sweep) watches() {
	watch := func(w wire, create *pb.WatchCreateRequest, events int, whenCreated func()) {
		ctx, cancel := context.WithTimeout(background, requestTimeout)
		defer cancel()
		next := w.open(ctx, "Watch/Watch", &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
		for isFirst := true; isFirst || events > 0; isFirst = false {
			var response pb.WatchResponse
			if err := next(&response); err != nil || response.Canceled {
				panic(fmt.Errorf("the watch ended: %v %s", err, response.CancelReason))
			}
			events -= len(response.Events)
			if isFirst {
				whenCreated()
			}
		}
	}
	s.measure("Watch: a new stream", s.users, func(w wire) { watch(w, &pb.WatchCreateRequest{Key: []byte("/quiet")}, 0, func() {}) })
	s.measure("Watch: a new stream gets 100 puts", s.users, func(w wire) {
		all := under("/watched/")
		watch(w, &pb.WatchCreateRequest{Key: all.Key, RangeEnd: all.RangeEnd, PrevKv: true}, 100, func() { w.putHundred("/watched/", smallBytes, 0) })
	})
	s.measure("Watch: a new stream resumes 1,000 events back, after 100 puts", s.users, func(w wire) {
		all := under("/resumed/")
		for len(s.resumable) < 10 {
			s.resumable = append(s.resumable, w.putHundred("/resumed/", smallBytes, 0))
		}
		watch(w, &pb.WatchCreateRequest{Key: all.Key, RangeEnd: all.RangeEnd, PrevKv: true, StartRevision: s.resumable[0]}, 1000, func() {})
		s.resumable = s.resumable[1:]
	})
	s.measure("Compact: after a put", s.roots, func(w wire) {
		call[pb.CompactionResponse](w, "KV/Compact", &pb.CompactionRequest{Revision: w.put(putOf([]byte("/small"), 1))})
	})
	s.measure("Compact: physical, after 100 puts", s.roots, func(w wire) {
		call[pb.CompactionResponse](w, "KV/Compact", &pb.CompactionRequest{Revision: w.putHundred("/busy/", smallBytes, 0), Physical: true})
	})
	time.Sleep(settleTime / time.Duration(*shrink))
}
