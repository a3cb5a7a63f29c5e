package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	callInterval = 10 * time.Millisecond
	callTimeout  = 10 * time.Second
)

type outage struct {
	PauseMs, SlowestMs int64
	Errors             int
	LastError          string

	lock    sync.Mutex
	lastPut time.Time
}

func (o *outage) endPause() {
	o.PauseMs, o.lastPut = max(o.PauseMs, time.Since(o.lastPut).Milliseconds()), time.Now()
}

func (o *outage) call(client *clientv3.Client, next request, isPut bool) {
	ctx, cancel := context.WithTimeout(background, callTimeout)
	defer cancel()
	sent := time.Now()
	err := next(ctx, client, 0)
	o.lock.Lock()
	defer o.lock.Unlock()
	o.SlowestMs = max(o.SlowestMs, time.Since(sent).Milliseconds())
	if err != nil {
		o.Errors, o.LastError = o.Errors+1, err.Error()
	} else if isPut {
		o.endPause()
	}
}

// Prints a line, and then begins a put and a read at every interval, answered or not, until standard input ends.
func watchOutage(clients []*clientv3.Client) *outage {
	must(clients[0].Put(background, "any", ""))
	found, ticker := &outage{lastPut: time.Now()}, time.NewTicker(callInterval)
	ended := make(chan int64, 1)
	go func() { ended <- must(io.Copy(io.Discard, os.Stdin)) }()
	fmt.Println("started")
	var running sync.WaitGroup
	for ; len(ended) == 0; <-ticker.C {
		running.Add(2)
		go func() { defer running.Done(); found.call(clients[0], put(smallBytes), true) }()
		go func() { defer running.Done(); found.call(clients[1], get, false) }()
	}
	// The wait for calls that still hang is no pause: no puts begin in it.
	found.lock.Lock()
	found.endPause()
	pauseMs := found.PauseMs
	found.lock.Unlock()
	running.Wait()
	found.PauseMs = pauseMs
	return found
}
