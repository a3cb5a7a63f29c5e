// Package storeprocess runs the program that STORE_PROGRAM names where a test would embed etcd.
package storeprocess

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/embed"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
)

const pollInterval = 20 * time.Millisecond

var sockets atomic.Int32

// The package testing later points os.Stderr at the tests' own output.
var stderr = os.Stderr

// Flags are a member's settings, by name. An empty value leaves the default.
type Flags map[string]any

// AddTLS adds the files for clients, or with the prefix "peer-" those for members.
func (f Flags) AddTLS(prefix string, files *transport.TLSInfo) {
	if files == nil {
		return
	}
	f[prefix+"cert-file"] = files.CertFile
	f[prefix+"key-file"] = files.KeyFile
	f[prefix+"client-cert-file"] = files.ClientCertFile
	f[prefix+"client-key-file"] = files.ClientKeyFile
	f[prefix+"trusted-ca-file"] = files.TrustedCAFile
	f[prefix+"client-cert-auth"] = files.ClientCertAuth
}

// Process is a running member.
type Process struct {
	// Admin goes to a listener of its own, without TLS, which no test disturbs.
	Admin   *grpc.ClientConn
	command *exec.Cmd
	exited  chan struct{}
}

// NewSocket is a free address on loopback. It also serves as the name of a socket file, which etcd wants to look like one.
func NewSocket() string { return fmt.Sprintf("127.0.0.1:%d", 10000+sockets.Add(1)) }

// Start returns when the member listens. It may have no leader yet.
func Start(flags Flags) (*Process, error) {
	socket := NewSocket()
	flags["listen-client-urls"] = fmt.Sprintf("%v,unix://%s", flags["listen-client-urls"], socket)
	p := &Process{command: exec.Command(os.Getenv("STORE_PROGRAM")), exited: make(chan struct{})}
	for name, value := range flags {
		if value != "" {
			p.command.Args = append(p.command.Args, fmt.Sprintf("--%s=%v", name, value))
		}
	}
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "ETCD_") {
			p.command.Env = append(p.command.Env, variable)
		}
	}
	var log bytes.Buffer
	p.command.Stderr = io.MultiWriter(stderr, &log)
	// The runner looks for this line: a test without it says nothing about the store.
	fmt.Fprintln(stderr, "starting a store process:", p.command.Args)
	var err error
	if p.Admin, err = grpc.NewClient("unix:"+socket, grpc.WithTransportCredentials(insecure.NewCredentials())); err != nil {
		return nil, err
	}
	if err = p.command.Start(); err != nil {
		return nil, err
	}
	go func() {
		p.command.Wait()
		p.Admin.Close()
		close(p.exited)
	}()
	if !p.Until(func() bool { return listens(socket) }) && !p.command.ProcessState.Success() {
		lines := strings.Split(strings.TrimSpace(log.String()), "\n")
		return nil, fmt.Errorf("the member exited: %s", lines[len(lines)-1])
	}
	return p, nil
}

func listens(socket string) bool {
	connection, err := net.Dial("unix", socket)
	if err == nil {
		connection.Close()
	}
	return err == nil
}

// Until polls a condition. It returns false when the member exits first.
func (p *Process) Until(holds func() bool) bool {
	for !holds() {
		select {
		case <-p.exited:
			return false
		case <-time.After(pollInterval):
		}
	}
	return true
}

func (p *Process) Pid() int { return p.command.Process.Pid }

func (p *Process) StopNotify() <-chan struct{} { return p.exited }

// ReadyNotify is closed when the member has answered a linearizable read, or has refused it because it is a learner or wants a user.
func (p *Process) ReadyNotify() <-chan struct{} {
	ready := make(chan struct{})
	answers := func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, err := pb.NewKVClient(p.Admin).Range(ctx, &pb.RangeRequest{Key: []byte("ready")})
		refusal := status.Convert(err).Message()
		return err == nil || strings.HasSuffix(refusal, "for learner") || strings.HasSuffix(refusal, "user name is empty")
	}
	go func() {
		if p.Until(answers) {
			close(ready)
		}
	}()
	return ready
}

// Stop gives the member two seconds to shut down, as etcd's tests give their gRPC server.
func (p *Process) Stop() {
	p.command.Process.Signal(syscall.SIGTERM)
	select {
	case <-p.exited:
	case <-time.After(2 * time.Second):
		p.Kill()
	}
}

func (p *Process) Kill() {
	p.command.Process.Kill()
	<-p.exited
}

// Etcd has what the tests use of embed.Etcd.
type Etcd struct{ Server *Process }

func (e *Etcd) Close() { e.Server.Kill() }

// Err never has an error: a member that exits fails the test's next call.
func (e *Etcd) Err() <-chan error { return nil }

// StartEtcd takes the place of embed.StartEtcd.
func StartEtcd(config *embed.Config) (*Etcd, error) {
	flags := Flags{
		"name":                        config.Name,
		"data-dir":                    config.Dir,
		"listen-client-urls":          types.URLs(config.ListenClientUrls),
		"advertise-client-urls":       types.URLs(config.AdvertiseClientUrls),
		"listen-peer-urls":            types.URLs(config.ListenPeerUrls),
		"initial-advertise-peer-urls": types.URLs(config.AdvertisePeerUrls),
		"initial-cluster":             config.InitialCluster,
		"initial-cluster-state":       config.ClusterState,
		"initial-cluster-token":       config.InitialClusterToken,
	}
	if interval := config.ExperimentalWatchProgressNotifyInterval; interval > 0 {
		flags["experimental-watch-progress-notify-interval"] = interval
	}
	flags.AddTLS("", &config.ClientTLSInfo)
	process, err := Start(flags)
	return &Etcd{process}, err
}
