package main

import (
	"flag"
	"fmt"
	"regexp"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

var (
	overJSON  = flag.Bool("json", false, "a sweep calls the JSON gateway")
	withUsers = flag.Bool("users", false, "a sweep turns authentication on")
	onlyCells = flag.String("cells", "", "a regular expression for the names of a sweep's cells")
)

// Measures one cell after another on a new cluster. One caller takes the members in turn.
type sweep struct {
	// The user may read and write all keys.
	users, roots []wire
	wanted       *regexp.Regexp
	found        []cell
	// The last revisions of the keys that watches resume.
	resumable []int64
}

type cell struct {
	Name     string
	CpuUs    float64
	MedianMs float64
}

func runSweep() any {
	s := sweep{wanted: regexp.MustCompile(*onlyCells)}
	for _, url := range strings.Split(*endpoints, ",") {
		s.users = append(s.users, dial(url, *overJSON))
		s.roots = append(s.roots, s.users[len(s.users)-1])
	}
	s.addUsers()
	time.Sleep(settleTime / time.Duration(*shrink))
	s.wholeStore("empty store")
	s.fill()
	s.wholeStore("35 MB")
	s.reads()
	s.status()
	s.writes()
	s.watches()
	s.leases()
	s.locks()
	s.auth()
	s.members()
	return s.found
}

func (s *sweep) addUsers() {
	w := s.roots[0]
	for _, name := range []string{"root", "user"} {
		call[pb.AuthRoleAddResponse](w, "Auth/RoleAdd", &pb.AuthRoleAddRequest{Name: name})
		call[pb.AuthUserAddResponse](w, "Auth/UserAdd", &pb.AuthUserAddRequest{Name: name, Password: name})
		call[pb.AuthUserGrantRoleResponse](w, "Auth/UserGrantRole", &pb.AuthUserGrantRoleRequest{User: name, Role: name})
	}
	all := &authpb.Permission{PermType: authpb.READWRITE, Key: []byte{0}, RangeEnd: []byte{0}}
	call[pb.AuthRoleGrantPermissionResponse](w, "Auth/RoleGrantPermission", &pb.AuthRoleGrantPermissionRequest{Name: "user", Perm: all})
	if *withUsers {
		call[pb.AuthEnableResponse](w, "Auth/AuthEnable", &pb.AuthEnableRequest{})
		s.logIn()
	}
}

func (s *sweep) logIn() {
	for i := range s.users {
		s.users[i].token, s.roots[i].token = tokenOf(s.users[i], "user"), tokenOf(s.roots[i], "root")
	}
}

func tokenOf(w wire, name string) string {
	w.token = ""
	return call[pb.AuthenticateResponse](w, "Auth/Authenticate", &pb.AuthenticateRequest{Name: name, Password: name}).Token
}

// After one request at each member, which is not counted.
func (s *sweep) measure(name string, wires []wire, request func(wire)) {
	if !s.wanted.MatchString(name) {
		return
	}
	defer func() {
		if failure := recover(); failure != nil {
			must(0, fmt.Errorf("the cell %q failed: %v", name, failure))
		}
	}()
	for _, w := range wires {
		request(w)
	}
	var latencies []time.Duration
	cpuBefore, began := membersCpu(), time.Now()
	for time.Since(began) < *duration || len(latencies)%len(wires) != 0 {
		sent := time.Now()
		request(wires[len(latencies)%len(wires)])
		latencies = append(latencies, time.Since(sent))
	}
	s.found = append(s.found, cell{name, float64((membersCpu() - cpuBefore).Microseconds()) / float64(len(latencies)), percentileMs(latencies, 50)})
}
