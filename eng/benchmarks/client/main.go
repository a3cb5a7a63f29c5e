// Runs one workload through etcd's Go client with mutual TLS, and prints what it has measured as JSON.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	connections    = 3
	requestTimeout = time.Minute
)

var (
	endpoints    = flag.String("endpoints", "", "separated by commas")
	certificates = flag.String("certificates", "", "PREFIX.crt, PREFIX.key and PREFIX-ca.crt")
	pids         = flag.String("pids", "", "of the members, separated by commas")
	workloadName = flag.String("workload", "", "see workloads.go")
	callers      = flag.Int("callers", 1, "each waits for its answer")
	rate         = flag.Int("rate", 0, "requests per second of all callers; 0 for as many as are answered")
	duration     = flag.Duration("duration", 5*time.Second, "of the measurement")
	requests     = flag.Int("requests", math.MaxInt, "ends it earlier")
	shrink       = flag.Int("shrink", 1, "divides the numbers of keys")
)

type result struct {
	CpuUs, PerSecond, P50Ms, P99Ms float64
	Errors                         int
	LastError                      string
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

var config = sync.OnceValue(func() clientv3.Config {
	files := transport.TLSInfo{CertFile: *certificates + ".crt", KeyFile: *certificates + ".key", TrustedCAFile: *certificates + "-ca.crt"}
	return clientv3.Config{Endpoints: strings.Split(*endpoints, ","), TLS: must(files.ClientConfig()), DialTimeout: requestTimeout, Logger: zap.NewNop()}
})

func connect() (*clientv3.Client, error) { return clientv3.New(config()) }

// By the scheduler's clock. Ticks of 10 ms would be too coarse for a cluster at rest.
func membersCpu() (total time.Duration) {
	for _, pid := range strings.Split(*pids, ",") {
		// What clock_getcpuclockid(3) returns.
		clock := ^must(strconv.Atoi(pid))<<3 | 2
		var used syscall.Timespec
		if _, _, failure := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, uintptr(clock), uintptr(unsafe.Pointer(&used)), 0); failure != 0 {
			log.Fatalf("member %s has exited: %v", pid, failure)
		}
		total += time.Duration(used.Nano())
	}
	return total
}

func measure(clients []*clientv3.Client, next request) (found result) {
	var (
		lock      sync.Mutex
		running   sync.WaitGroup
		issued    atomic.Int64
		latencies []time.Duration
	)
	cpuBefore, began := membersCpu(), time.Now()
	for caller := 0; caller < *callers; caller++ {
		running.Add(1)
		go func(caller int) {
			defer running.Done()
			for time.Since(began) < *duration {
				number := issued.Add(1)
				if number > int64(*requests) {
					return
				}
				if *rate > 0 {
					due := time.Duration(number) * time.Second / time.Duration(*rate)
					if due > *duration {
						return
					}
					time.Sleep(time.Until(began.Add(due)))
				}
				ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
				sent := time.Now()
				err := next(ctx, clients[caller%len(clients)], caller)
				took := time.Since(sent)
				cancel()
				lock.Lock()
				if err == nil {
					latencies = append(latencies, took)
				} else {
					found.Errors, found.LastError = found.Errors+1, err.Error()
				}
				lock.Unlock()
			}
		}(caller)
	}
	running.Wait()
	count := len(latencies)
	if count == 0 {
		log.Fatalf("no request was answered: %s", found.LastError)
	}
	found.CpuUs = float64((membersCpu() - cpuBefore).Microseconds()) / float64(count)
	found.PerSecond = float64(count) / time.Since(began).Seconds()
	found.P50Ms, found.P99Ms = percentileMs(latencies, 50), percentileMs(latencies, 99)
	return found
}

func percentileMs(latencies []time.Duration, percent int) float64 {
	slices.Sort(latencies)
	return latencies[len(latencies)*percent/100].Seconds() * 1000
}

func attempt(ctx context.Context, client *clientv3.Client) error {
	ctx, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	return failure(client.Get(ctx, "any"))
}

// Whether the one endpoint leads, and its term, once it serves a linearizable read.
func status(client *clientv3.Client) any {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	// A member that has just started refuses calls, and the client's own pauses between attempts grow to seconds.
	for attempt(ctx, client) != nil && ctx.Err() == nil {
		client.ActiveConnection().ResetConnectBackoff()
	}
	member := must(client.Status(ctx, *endpoints))
	return map[string]any{"Leads": member.Leader == member.Header.MemberId, "Term": member.RaftTerm}
}

func main() {
	flag.Parse()
	var clients []*clientv3.Client
	for len(clients) < connections {
		clients = append(clients, must(connect()))
	}
	var found any
	if prepare, isKnown := workloads[*workloadName]; isKnown {
		// Each client has its connections before anything is measured.
		for turn := 0; turn < 3*connections; turn++ {
			must(clients[turn%connections].Get(context.Background(), "any", clientv3.WithSerializable()))
		}
		found = measure(clients, prepare(clients))
	} else if *workloadName == "outage" {
		found = watchOutage(clients)
	} else if *workloadName == "write-history" {
		found = writeHistory(clients[0])
	} else if *workloadName == "sweep" {
		found = runSweep()
	} else if *workloadName == "status" {
		found = status(clients[0])
	} else {
		log.Fatalf("there is no workload %q", *workloadName)
	}
	must(os.Stdout.Write(must(json.Marshal(found))))
}
