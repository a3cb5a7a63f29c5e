// Uses a cluster lightly through etcd's Go client until its input ends. Writes a line of JSON for each call and each lost session.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const (
	// The default of etcdctl.
	callTimeout = 5 * time.Second
	// Longer than the servers' own timeout.
	patientTimeout    = time.Minute
	callInterval      = 100 * time.Millisecond
	probeInterval     = 250 * time.Millisecond
	sequentialClients = 3
	sessionsPerMember = 12
	largeValueBytes   = 100_000
)

var (
	endpointList = flag.String("endpoints", "", "separated by commas")
	writers      = flag.Int("writers", 0, "observe nothing, and put large values with so many callers")
	ttlSeconds   = []int64{5, 10, 15}
	output       sync.Mutex
)

// Times are Unix seconds. A lost session begins with the last answer to a keep-alive, which Member gave.
type event struct {
	Source string  `json:"source"`
	Began  float64 `json:"began"`
	Ended  float64 `json:"ended"`
	Member uint64  `json:"member"`
	What   string  `json:"what"`
	Error  string  `json:"error"`
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func now() float64 { return float64(time.Now().UnixMicro()) / 1e6 }

func report(found event) {
	found.Ended = now()
	output.Lock()
	defer output.Unlock()
	must(fmt.Printf("%s\n", must(json.Marshal(found))))
}

func connect(endpoints ...string) *clientv3.Client {
	// With gRPC's growing pauses, a member that starts slowly would get no call before the measurement ends.
	options := []grpc.DialOption{grpc.WithBackoffMaxDelay(time.Second)}
	return must(clientv3.New(clientv3.Config{Endpoints: endpoints, DialOptions: options, Logger: zap.NewNop()}))
}

// A member that is compiled just in time takes long for its first call of each kind.
func warmUp(ctx context.Context, endpoint string) {
	client := connect(endpoint)
	defer client.Close()
	must(client.Do(ctx, putOrGet(0)))
	must(client.Do(ctx, putOrGet(1)))
	must(client.KeepAliveOnce(ctx, must(client.Grant(ctx, 3600)).ID))
}

func call(source string, client *clientv3.Client, operation clientv3.Op, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	found := event{Source: source, Began: now(), What: "get"}
	if operation.IsPut() {
		found.What = "put"
	}
	if response, err := client.Do(ctx, operation); err != nil {
		found.Error = err.Error()
	} else if operation.IsPut() {
		found.Member = response.Put().Header.MemberId
	} else {
		found.Member = response.Get().Header.MemberId
	}
	report(found)
}

func putOrGet(turn int) clientv3.Op {
	if turn%2 == 0 {
		return clientv3.OpPut("key", "value")
	}
	return clientv3.OpGet("key")
}

// Turns that are due while one runs are left out.
func every(ctx context.Context, interval time.Duration, act func(turn int)) {
	ticks := time.Tick(interval)
	for turn := 0; ctx.Err() == nil; turn++ {
		act(turn)
		<-ticks
	}
}

// The keep-alive stream begins at home. When it ends, the client may choose any endpoint.
func openSession(home string, endpoints []string, ttl int64) {
	client := connect(home)
	answers := must(client.KeepAlive(context.Background(), must(client.Grant(context.Background(), ttl)).ID))
	first := <-answers
	if first == nil {
		log.Fatalf("%s did not answer the first keep-alive", home)
	}
	client.SetEndpoints(endpoints...)
	go func() {
		lost := event{Source: "session", Began: now(), Member: first.MemberId, What: fmt.Sprintf("TTL %d, opened at %s", ttl, home), Error: "lost"}
		for answer := range answers {
			lost.Began, lost.Member = now(), answer.MemberId
		}
		report(lost)
	}()
}

func observe(ctx context.Context, endpoints []string) {
	var sessions, calls sync.WaitGroup
	for _, endpoint := range endpoints {
		warmUp(ctx, endpoint)
	}
	for _, endpoint := range endpoints {
		client := connect(endpoint)
		go every(ctx, probeInterval, func(int) { go call("probe", client, putOrGet(0), patientTimeout) })
		time.Sleep(probeInterval / time.Duration(len(endpoints)))
	}
	for number := 0; number < sequentialClients; number++ {
		client := connect(endpoints...)
		calls.Go(func() { every(ctx, callInterval, func(turn int) { call("sequential", client, putOrGet(turn), callTimeout) }) })
	}
	steady := connect(endpoints...)
	calls.Go(func() {
		every(ctx, callInterval, func(turn int) { calls.Go(func() { call("steady", steady, putOrGet(turn), callTimeout) }) })
	})
	for number := 0; number < sessionsPerMember; number++ {
		ttl := ttlSeconds[number%len(ttlSeconds)]
		for _, endpoint := range endpoints {
			home := endpoint
			sessions.Go(func() { openSession(home, endpoints, ttl) })
		}
		// So that a fault meets the sessions at different ages.
		time.Sleep(150 * time.Millisecond)
	}
	sessions.Wait()
	report(event{Source: "ready"})
	calls.Wait()
}

func flood(ctx context.Context, endpoints []string) {
	client, value := connect(endpoints...), make([]byte, largeValueBytes)
	must(rand.Read(value))
	for number := 0; number < *writers; number++ {
		put := clientv3.OpPut(fmt.Sprint("large/", number), string(value))
		go every(ctx, callInterval, func(int) { call("writer", client, put, patientTimeout) })
	}
	<-ctx.Done()
}

func main() {
	flag.Parse()
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		must(io.Copy(io.Discard, os.Stdin))
		cancel()
	}()
	if endpoints := strings.Split(*endpointList, ","); *writers > 0 {
		flood(ctx, endpoints)
	} else {
		observe(ctx, endpoints)
	}
	// No line is cut short by the exit.
	output.Lock()
}
