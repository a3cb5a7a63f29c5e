package main

import (
	"context"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
)

// Keeps a client from spinning while its calls are refused at once.
const retryPause = 20 * time.Millisecond

// One try of a call with the short deadline. Chance decides which of them fail, so their failures are not recorded.
type attempt struct {
	began, ended time.Time
	member       peer.Peer
	err          error
}

func try(act func(context.Context) error) *attempt {
	a := &attempt{began: time.Now()}
	ctx, cancel := context.WithTimeout(background(), time.Duration(plan.Haste*float64(time.Second)))
	a.err = act(context.WithValue(ctx, memberKey{}, &a.member))
	cancel()
	if a.ended = time.Now(); a.err == nil {
		served.Add(1)
	} else if !a.hasExpired() {
		time.Sleep(retryPause)
	}
	return a
}

// A member's timer may run out a moment before the client's.
func (a *attempt) hasExpired() bool { return a.ended.Sub(a.began).Seconds() > 0.95*plan.Haste }

func (a *attempt) fields() fields {
	member := ""
	if a.member.Addr != nil {
		member = a.member.Addr.String()
	}
	return fields{"group": plan.Number, "began": seconds(a.began), "ended": seconds(a.ended), "member": member}
}

func isOver() bool {
	select {
	case <-over:
		return true
	default:
		return false
	}
}

// Retries what a judge needs at the member that no event strikes. If that fails too, the day's verdict is unknown.
func insist[T any](what string, act func(context.Context) (T, error)) (T, bool) {
	for until := time.Now().Add(patience); ; time.Sleep(retryPause) {
		// etcd loses a proposal when the leader changes, and says so only after 7 s.
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		result, err := act(ctx)
		if cancel(); err == nil {
			return result, true
		}
		if time.Now().After(until) {
			emit("unchecked", fields{"what": what + ": " + err.Error()})
			return result, false
		}
	}
}

// A linearizable read.
func inspect(key string, options ...clientv3.OpOption) (*clientv3.GetResponse, bool) {
	return insist("a read of "+key, func(ctx context.Context) (*clientv3.GetResponse, error) { return operator.Get(ctx, key, options...) })
}

// Notes each deletion that was sent and not acknowledged. The library's mutex and election also make some on their own, when a wait is cancelled.
func noteDeletion(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	deletion, _ := request.(*etcdserverpb.DeleteRangeRequest)
	if txn, isTxn := request.(*etcdserverpb.TxnRequest); isTxn && len(txn.Success) > 0 {
		deletion = txn.Success[0].GetRequestDeleteRange()
	}
	if deletion == nil {
		return invoke(ctx, method, request, reply, conn, options...)
	}
	a := &attempt{began: time.Now()}
	a.err = invoke(ctx, method, request, reply, conn, append(options, grpc.Peer(&a.member))...)
	if a.ended = time.Now(); a.err != nil && a.member.Addr != nil {
		emit("deletion", fields{"call": a.fields(), "key": string(deletion.Key)})
	}
	return a.err
}
