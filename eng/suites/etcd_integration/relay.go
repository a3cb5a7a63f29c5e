package integration

// Partitions without a word to the members. Each advertises a socket of the test program, which passes the bytes on.

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
)

// By the process id of their member.
var relays sync.Map

type peerRelay struct {
	listeners []net.Listener
	closed    sync.Once
	paused    atomic.Bool
	// The relays of the members that cannot reach this one.
	cutOff sync.Map
	// The open connections to this member, each with the id of the process that made it.
	incoming sync.Map
}

func newPeerRelay(listeners []net.Listener, socket string) *peerRelay {
	r := &peerRelay{listeners: listeners}
	for _, listener := range listeners {
		go func() {
			for {
				connection, err := listener.Accept()
				if err != nil {
					return
				}
				go r.pass(connection.(*net.UnixConn), socket)
			}
		}()
	}
	return r
}

func (r *peerRelay) pass(from *net.UnixConn, socket string) {
	defer from.Close()
	caller := processAt(from)
	r.incoming.Store(from, caller)
	defer r.incoming.Delete(from)
	if r.refuses(caller) {
		return
	}
	to, err := net.Dial("tcp", socket)
	if err != nil {
		return
	}
	go func() {
		io.Copy(to, from)
		to.Close()
	}()
	io.Copy(from, to)
}

func processAt(connection *net.UnixConn) (pid int) {
	raw, err := connection.SyscallConn()
	if err != nil {
		panic(err)
	}
	raw.Control(func(descriptor uintptr) {
		credentials, err := syscall.GetsockoptUcred(int(descriptor), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
		if err != nil {
			panic(err)
		}
		pid = int(credentials.Pid)
	})
	return pid
}

func (r *peerRelay) refuses(pid int) bool {
	if r.paused.Load() {
		return true
	}
	caller, hasStarted := relays.Load(pid)
	if !hasStarted {
		return false
	}
	_, isCutOff := r.cutOff.Load(caller)
	return isCutOff || caller.(*peerRelay).paused.Load()
}

func (r *peerRelay) setPaused(paused bool) {
	r.paused.Store(paused)
	closeRefused()
}

func (r *peerRelay) CutPeer(other *peerRelay) {
	r.cutOff.Store(other, true)
	closeRefused()
}

func (r *peerRelay) MendPeer(other *peerRelay) { r.cutOff.Delete(other) }

func closeRefused() {
	relays.Range(func(_, value any) bool {
		relay := value.(*peerRelay)
		relay.incoming.Range(func(connection, caller any) bool {
			if relay.refuses(caller.(int)) {
				connection.(net.Conn).Close()
			}
			return true
		})
		return true
	})
}

func (r *peerRelay) close() {
	r.closed.Do(func() {
		for _, listener := range r.listeners {
			listener.Close()
		}
	})
}
