// Runs groups of gRPC clients, each on its own connection and without retries. Prints what each group saw, as JSON.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

const (
	patience = 5 * time.Minute
	// What a slow client reads at full speed, so that its calls begin.
	promptBytes = 1000
)

type plan struct {
	Endpoints []string
	Seconds   int
	Groups    []*group
}

type group struct {
	Call                 string
	Clients, Size, Depth int
	// Bytes a second: 0 for a prompt reader, and -1 for one that stops.
	Speed int

	Served, Refused, Failed int
	Error                   string
	Slowest                 float64

	// The revision at which its keys are there.
	prepared int64
	prefix   string
	lock     sync.Mutex
}

// The context ends what is still under way, and `until` is when no new call begins.
type client struct {
	context.Context
	*group
	connection *grpc.ClientConn
	number     int
	until      time.Time
}

func (c *client) record(began time.Time, err error) {
	c.lock.Lock()
	defer c.lock.Unlock()
	switch {
	case err == nil:
		c.Served++
		c.Slowest = max(c.Slowest, time.Since(began).Seconds())
	case c.Err() == context.Canceled:
		// The run is over.
	case strings.Contains(err.Error(), "too many"):
		c.Refused++
	default:
		c.Failed++
		c.Error = err.Error()
	}
}

func (c *client) repeat(pause time.Duration, call func() error) {
	for again := true; again; again = time.Now().Before(c.until) && c.Err() == nil {
		began := time.Now()
		err := call()
		c.record(began, err)
		if err != nil {
			time.Sleep(time.Second)
		}
		time.Sleep(pause)
	}
}

type slowReader struct {
	net.Conn
	ended       context.Context
	speed, read int
}

func (r *slowReader) Read(into []byte) (int, error) {
	if r.speed < 0 && r.read > promptBytes {
		<-r.ended.Done()
	}
	count, err := r.Conn.Read(into)
	if r.read += count; r.speed > 0 && r.read > promptBytes {
		time.Sleep(time.Duration(count) * time.Second / time.Duration(r.speed))
	}
	return count, err
}

func dial(ended context.Context, endpoint string, speed int) *grpc.ClientConn {
	return must(grpc.Dial(endpoint, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithBlock(), grpc.WithTimeout(patience),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)),
		grpc.WithContextDialer(func(_ context.Context, address string) (net.Conn, error) {
			socket, err := net.Dial("tcp", address)
			return &slowReader{Conn: socket, ended: ended, speed: speed}, err
		})))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	var p plan
	must(0, json.Unmarshal([]byte(os.Args[1]), &p))
	ended, end := context.WithCancel(context.Background())
	own := dial(ended, p.Endpoints[0], 0)
	var clients []*client
	for _, g := range p.Groups {
		g.prefix = g.Call + "/"
		prepare(&client{Context: ended, group: g, connection: own})
		for number := 0; number < g.Clients; number++ {
			clients = append(clients, &client{group: g, number: number, connection: dial(ended, p.Endpoints[number%len(p.Endpoints)], g.Speed)})
		}
	}

	// The run lasts until every prompt client has its last answer. Slow ones stay for that long.
	until := time.Now().Add(time.Duration(p.Seconds) * time.Second)
	patient, cancel := context.WithDeadline(ended, until.Add(patience))
	defer cancel()
	var prompt sync.WaitGroup
	for _, c := range clients {
		c.Context, c.until = patient, until
		for i := 0; i < c.Depth; i++ {
			prompt.Add(1)
			go func(c *client) {
				if c.Speed == 0 {
					defer prompt.Done()
				} else {
					prompt.Done()
				}
				calls[c.Call](c)
			}(c)
		}
	}
	for _, g := range p.Groups {
		go causeEvents(&client{Context: patient, group: g, connection: dial(ended, p.Endpoints[0], 0), until: until})
	}
	time.Sleep(time.Until(until))
	prompt.Wait()
	end()
	for _, g := range p.Groups {
		g.lock.Lock()
	}
	must(0, json.NewEncoder(os.Stdout).Encode(p.Groups))
}
