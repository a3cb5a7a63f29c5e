// Runs one group of clients through a day. A line of input begins the day, and another ends it.
// Writes "ready", a line of JSON for each failure and each effect to be judged, the number of calls that were served, and "done".
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
)

const (
	patience = 30 * time.Second
	// Clients that connect at the same time.
	maxArriving = 32
	password    = "secret"
)

var (
	plan struct {
		// Home is the member at which the group's keys are prepared and changed.
		Call, Home, Identity                          string
		Endpoints                                     []string
		Number, Clients, Depth, Size, Speed, Deadline int
		JSON, Leader, Users                           bool
		// The deadline of an attempt that is retried, in seconds.
		Haste float64
		// How long the members get at the end to remove the keys of waiters that gave up.
		CleanupSeconds int
	}
	begun, over = make(chan struct{}), make(chan struct{})
	// What the day waits for before it is done.
	running  sync.WaitGroup
	served   atomic.Int64
	output   sync.Mutex
	security *tls.Config
	operator *clientv3.Client
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func seconds(moment time.Time) float64 { return float64(moment.UnixMicro()) / 1e6 }

func record(kind string, began time.Time, err error) bool {
	if err == nil {
		served.Add(1)
		return true
	}
	emit("failure", fields{"group": plan.Number, "kind": kind, "began": seconds(began), "ended": seconds(time.Now()), "error": err.Error()})
	return false
}

type fields = map[string]any

func emit(kind string, record fields) {
	record["record"] = kind
	output.Lock()
	defer output.Unlock()
	fmt.Printf("%s\n", must(json.Marshal(record)))
}

func background() context.Context {
	if plan.Leader {
		return clientv3.WithRequireLeader(context.Background())
	}
	return context.Background()
}

func call(kind string, act func(context.Context) error) bool {
	ctx, cancel := context.WithTimeout(background(), time.Duration(plan.Deadline)*time.Second)
	defer cancel()
	began, member := time.Now(), &peer.Peer{}
	err := act(context.WithValue(ctx, memberKey{}, member))
	if err != nil && member.Addr != nil {
		err = fmt.Errorf("%w at %s", err, member.Addr)
	}
	return record(kind, began, err)
}

type memberKey struct{}

// Tells a call which endpoint the library has picked for it.
func noteMember(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	if member, isAsked := ctx.Value(memberKey{}).(*peer.Peer); isAsked {
		options = append(options, grpc.Peer(member))
	}
	return invoke(ctx, method, request, reply, conn, options...)
}

// Acts from the beginning of the day to its end.
func every(first, pause time.Duration, act func()) {
	running.Go(func() {
		<-begun
		for wait := first; ; wait = pause {
			select {
			case <-over:
				return
			case <-time.After(wait):
				act()
			}
		}
	})
}

// A link with so many bytes a second in each direction.
type thinLink struct {
	net.Conn
	speed int
}

func (l thinLink) pace(count int, err error) (int, error) {
	time.Sleep(time.Duration(count) * time.Second / time.Duration(l.speed))
	return count, err
}

func (l thinLink) Read(into []byte) (int, error)   { return l.pace(l.Conn.Read(into)) }
func (l thinLink) Write(bytes []byte) (int, error) { return l.pace(l.Conn.Write(bytes)) }

func dial(address string, speed int) (net.Conn, error) {
	socket, err := net.Dial("tcp", address)
	if err != nil || speed == 0 {
		return socket, err
	}
	return thinLink{socket, speed}, nil
}

func connect(speed int, endpoints ...string) (*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: endpoints, DialTimeout: patience, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{
		grpc.WithBackoffMaxDelay(time.Second),
		grpc.WithChainUnaryInterceptor(noteMember, noteDeletion),
		grpc.WithContextDialer(func(_ context.Context, address string) (net.Conn, error) { return dial(address, speed) })}}
	if strings.HasPrefix(endpoints[0], "https:") {
		config.TLS = security.Clone()
	}
	if plan.Users {
		config.Username, config.Password = "root", password
	}
	return clientv3.New(config)
}

func arrive(number int) {
	began := time.Now()
	open := openLibrary
	if plan.JSON {
		open = openGateway
	}
	if client, err := open(); record("connection", began, err) {
		habits[plan.Call](client, number)
	}
}

// Those that do not get their turn in time have failed.
func inParallel(count int, act func(int)) {
	var all sync.WaitGroup
	turns, until := make(chan bool, maxArriving), time.Now().Add(3*patience)
	for number := 0; number < count; number++ {
		if turns <- true; time.Now().After(until) {
			record("connection", until, fmt.Errorf("only %d of %d have begun in time", number, count))
			break
		}
		own := number
		all.Go(func() {
			act(own)
			<-turns
		})
	}
	all.Wait()
}

func main() {
	must(0, json.Unmarshal([]byte(os.Args[1]), &plan))
	security = &tls.Config{RootCAs: x509.NewCertPool()}
	security.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(plan.Identity+".crt", plan.Identity+".key"))}
	security.RootCAs.AppendCertsFromPEM(must(os.ReadFile(plan.Identity + "-ca.crt")))
	operator = must(connect(0, plan.Home))
	prepare()
	inParallel(plan.Clients, arrive)
	fmt.Println("ready")
	input := bufio.NewReader(os.Stdin)
	for _, phase := range []chan struct{}{begun, over} {
		must(input.ReadString('\n'))
		close(phase)
	}
	change(farewell)
	running.Wait()
	output.Lock()
	fmt.Printf("%d\ndone\n", served.Load())
}
