package integration

// A member as a process. What the tests ask of the embedded server is asked through the API.

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/testutil"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/config"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"go.etcd.io/etcd/tests/v3/storeprocess"
)

const needsEmbedding = "the test calls into the embedded server"

// The latest process of each member, by its client URL.
var processes sync.Map

type memberProcess struct {
	*storeprocess.Process
	*peerRelay
	Cfg config.ServerConfig
	// Still known while the member is down, and after a restart.
	ID func() types.ID
}

func (m *member) Launch() error {
	clientURLs := m.ClientURLs.StringSlice()
	for _, listener := range m.ClientListeners {
		listener.Close()
	}
	if m.grpcListener != nil {
		m.grpcListener.Close()
		_, host, port := m.grpcAddr()
		clientURLs = append(clientURLs, fmt.Sprintf("%s://%s:%s", m.clientScheme(), host, port))
	}
	peerSocket := storeprocess.NewSocket()
	flags := m.flags()
	flags["listen-client-urls"] = strings.Join(clientURLs, ",")
	// etcd has no TLS between members on socket files.
	flags["listen-peer-urls"] = strings.Replace(schemeFromTLSInfo(m.PeerTLSInfo), "unix", "http", 1) + "://" + peerSocket
	relay := newPeerRelay(m.PeerListeners, peerSocket)
	process, err := storeprocess.Start(flags)
	if err != nil {
		relay.close()
		return err
	}
	relays.Store(process.Pid(), relay)
	started := &memberProcess{Process: process, peerRelay: relay, Cfg: m.ServerConfig}
	started.ID = sync.OnceValue(started.askID)
	if m.s != nil {
		started.ID = m.s.ID
	}
	go func() {
		<-process.StopNotify()
		relay.close()
	}()
	m.s = started
	processes.Store(m.URL(), started)
	return nil
}

func (m *member) flags() storeprocess.Flags {
	flags := storeprocess.Flags{
		"name":                        m.Name,
		"data-dir":                    m.DataDir,
		"advertise-client-urls":       m.ClientURLs,
		"initial-advertise-peer-urls": m.PeerURLs,
		"initial-cluster":             m.InitialPeerURLsMap.String(),
		"initial-cluster-token":       m.InitialClusterToken,
		"force-new-cluster":           m.ForceNewCluster,
		"strict-reconfig-check":       m.StrictReconfigCheck,
		"heartbeat-interval":          m.TickMs,
		"election-timeout":            int(m.TickMs) * m.ElectionTicks,
		"quota-backend-bytes":         m.QuotaBackendBytes,
		"max-txn-ops":                 m.MaxTxnOps,
		"max-request-bytes":           m.MaxRequestBytes,
		"snapshot-count":              m.SnapshotCount,
		"auth-token":                  m.AuthToken,
		"bcrypt-cost":                 m.BcryptCost,

		"experimental-snapshot-catchup-entries":        m.SnapshotCatchUpEntries,
		"experimental-corrupt-check-time":              m.CorruptCheckTime,
		"experimental-enable-lease-checkpoint":         m.EnableLeaseCheckpoint,
		"experimental-enable-lease-checkpoint-persist": m.LeaseCheckpointPersist,
	}
	if !m.NewCluster {
		flags["initial-cluster-state"] = "existing"
	}
	if m.TokenTTL > 0 {
		flags["auth-token-ttl"] = m.TokenTTL
	}
	// Some tests set the interval in a global variable.
	flags["experimental-watch-progress-notify-interval"] = v3rpc.GetProgressReportInterval().Truncate(time.Second)
	if m.WatchProgressNotifyInterval > 0 {
		flags["experimental-watch-progress-notify-interval"] = m.WatchProgressNotifyInterval
	}
	if m.asked.grpcKeepAliveMinTime > 0 {
		flags["grpc-keepalive-min-time"] = m.asked.grpcKeepAliveMinTime
	}
	flags.AddTLS("", m.ClientTLSInfo)
	flags.AddTLS("peer-", m.PeerTLSInfo)
	if files := m.ClientTLSInfo; files != nil {
		var suites []string
		for _, suite := range files.CipherSuites {
			suites = append(suites, tls.CipherSuiteName(suite))
		}
		flags["cipher-suites"] = strings.Join(suites, ",")
		versions := map[uint16]string{tls.VersionTLS12: "TLS1.2", tls.VersionTLS13: "TLS1.3"}
		flags["tls-min-version"] = versions[files.MinVersion]
		flags["tls-max-version"] = versions[files.MaxVersion]
	}
	return flags
}

func (m *member) Close() {
	if m.grpcBridge != nil {
		m.grpcBridge.Close()
		m.grpcBridge = nil
	}
	if m.s != nil {
		m.s.Stop()
		m.s.peerRelay.close()
		// A killed member leaves this file, and the next cluster of the test uses the same name.
		_, host, port := m.grpcAddr()
		os.Remove(host + ":" + port)
	}
}

// dialWhenListening waits for a process that is starting. The bridge would close for good after one refusal.
func (b *bridge) dialWhenListening() (net.Conn, error) {
	for {
		connection, err := b.dialer.Dial()
		if err == nil {
			return connection, nil
		}
		select {
		case <-b.stopc:
			return nil, err
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// kill saves the time of a clean shutdown when the member's data is to be deleted anyway.
func (m *member) kill() {
	if m.s != nil && !m.keepDataDirTerminate {
		m.s.Kill()
	}
}

func (m *member) Pause() { m.s.setPaused(true) }

func (m *member) Resume() { m.s.setPaused(false) }

func (m *member) WaitOK(testutil.TB) { <-m.s.ReadyNotify() }

func (c *cluster) waitVersion() {
	for _, m := range c.Members {
		<-m.s.ReadyNotify()
	}
}

// status is nil when the member does not answer.
func (p *memberProcess) status() *pb.StatusResponse {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	status, _ := pb.NewMaintenanceClient(p.Admin).Status(ctx, &pb.StatusRequest{})
	return status
}

func (p *memberProcess) askID() (id types.ID) {
	p.Until(func() bool {
		id = types.ID(p.status().GetHeader().GetMemberId())
		return id != 0
	})
	return id
}

func (p *memberProcess) Lead() uint64 {
	// Tests call this in loops without a pause.
	time.Sleep(2 * time.Millisecond)
	return p.status().GetLeader()
}

func (p *memberProcess) Leader() types.ID { return types.ID(p.Lead()) }

func (p *memberProcess) AppliedIndex() uint64 { return p.status().GetRaftAppliedIndex() }

func (p *memberProcess) Alarm(ctx context.Context, request *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	return pb.NewMaintenanceClient(p.Admin).Alarm(ctx, request)
}

func (p *memberProcess) TransferLeadership() error { panic(needsEmbedding) }

func (p *memberProcess) FirstCommitInTermNotify() <-chan struct{} { panic(needsEmbedding) }

func (p *memberProcess) CorruptionChecker() etcdserver.CorruptionChecker { panic(needsEmbedding) }

func (p *memberProcess) embedded() *etcdserver.EtcdServer { panic(needsEmbedding) }
