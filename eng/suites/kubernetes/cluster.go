// Package storeprocess stands where go.etcd.io/etcd/integration stood in Kubernetes' tests of its storage layer:
// each cluster is one process of the store that STORE_COMMAND names, on loopback.
package storeprocess

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// ClusterConfig has what Kubernetes' tests set.
type ClusterConfig struct {
	Size                        int
	WatchProgressNotifyInterval time.Duration
}

// ClusterV3 is a running store.
type ClusterV3 struct {
	process   *exec.Cmd
	client    *clientv3.Client
	directory string
}

// The network is the run's own, and outgoing connections take other ports.
var lastPort int32 = 2000

// NewClusterV3 starts a store and waits until it answers.
func NewClusterV3(t testing.TB, config *ClusterConfig) *ClusterV3 {
	directory, err := os.MkdirTemp(os.Getenv("STORE_DIRECTORY"), "store")
	if err != nil {
		t.Fatal(err)
	}
	port := atomic.AddInt32(&lastPort, 2)
	client, peer := fmt.Sprintf("http://127.0.0.1:%d", port), fmt.Sprintf("http://127.0.0.1:%d", port+1)
	arguments := append(strings.Fields(os.Getenv("STORE_COMMAND")), "--name=a", "--data-dir="+filepath.Join(directory, "data"),
		"--listen-client-urls="+client, "--advertise-client-urls="+client, "--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=a="+peer)
	if config.WatchProgressNotifyInterval > 0 {
		arguments = append(arguments, "--experimental-watch-progress-notify-interval="+config.WatchProgressNotifyInterval.String())
	}
	log, err := os.Create(filepath.Join(directory, "log"))
	if err != nil {
		t.Fatal(err)
	}
	process := exec.Command(arguments[0], arguments[1:]...)
	process.Stdout, process.Stderr = log, log
	process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	connected, err := clientv3.New(clientv3.Config{Endpoints: []string{client}, DialTimeout: 20 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		attempt, cancel := context.WithTimeout(context.Background(), time.Second)
		_, err = connected.Get(attempt, "health")
		cancel()
		if err == nil {
			return &ClusterV3{process: process, client: connected, directory: directory}
		}
		if time.Now().After(deadline) {
			t.Fatalf("the store does not answer: %v", err)
		}
	}
}

// RandClient is a client of the store.
func (c *ClusterV3) RandClient() *clientv3.Client { return c.client }

// Client is a client of the store.
func (c *ClusterV3) Client(int) *clientv3.Client { return c.client }

// Terminate ends the store and removes its data.
func (c *ClusterV3) Terminate(t testing.TB) {
	c.client.Close()
	c.process.Process.Kill()
	c.process.Wait()
	os.RemoveAll(c.directory)
}
