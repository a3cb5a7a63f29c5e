package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/golang/protobuf/proto"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	election "go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	lock "go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

// A cell of one call, named after its method.
func single[Response any, Pointer interface {
	*Response
	proto.Message
}](s *sweep, wires []wire, method, input string, message proto.Message) {
	_, name, _ := strings.Cut(method, "/")
	s.measure(strings.TrimSuffix(name+": "+input, ": "), wires, func(w wire) { call[Response, Pointer](w, method, message) })
}

func (w wire) mustRefuse(method string, message, response proto.Message) {
	if w.open(background, method, message)(response) == nil {
		panic(method + " was not refused")
	}
}

func (s *sweep) wholeStore(size string) {
	single[pb.HashResponse](s, s.roots, "Maintenance/Hash", size, &pb.HashRequest{})
	single[pb.HashKVResponse](s, s.roots, "Maintenance/HashKV", size, &pb.HashKVRequest{})
	s.measure("Snapshot: "+size, s.roots, func(w wire) {
		next := w.open(background, "Maintenance/Snapshot", &pb.SnapshotRequest{})
		for err := next(&pb.SnapshotResponse{}); err != io.EOF; err = next(&pb.SnapshotResponse{}) {
			must(0, err)
		}
	})
	single[pb.DefragmentResponse](s, s.roots, "Maintenance/Defragment", size, &pb.DefragmentRequest{})
}

func (s *sweep) status() {
	single[pb.StatusResponse](s, s.roots, "Maintenance/Status", "", &pb.StatusRequest{})
	single[pb.AlarmResponse](s, s.roots, "Maintenance/Alarm", "", &pb.AlarmRequest{})
	single[pb.MemberListResponse](s, s.roots, "Cluster/MemberList", "", &pb.MemberListRequest{Linearizable: true})
	s.measure("Downgrade: refused", s.roots, func(w wire) {
		w.mustRefuse("Maintenance/Downgrade", &pb.DowngradeRequest{Version: "3.0.0"}, &pb.DowngradeResponse{})
	})
	if *overJSON {
		for _, path := range []string{"/health", "/version", "/metrics"} {
			s.measure("GET "+path, s.roots, func(w wire) { w.get(path) })
		}
	}
}

func (w wire) grant() int64 {
	return call[pb.LeaseGrantResponse](w, "Lease/LeaseGrant", &pb.LeaseGrantRequest{TTL: 3600}).ID
}

func (w wire) revoke(lease int64) {
	call[pb.LeaseRevokeResponse](w, "Lease/LeaseRevoke", &pb.LeaseRevokeRequest{ID: lease})
}

func (s *sweep) leases() {
	s.measure("LeaseGrant, LeaseRevoke", s.users, func(w wire) { w.revoke(w.grant()) })
	s.measure("LeaseGrant, 100 puts, LeaseRevoke", s.users, func(w wire) {
		lease := w.grant()
		w.putHundred("/leased/", smallBytes, lease)
		w.revoke(lease)
	})
	lease := s.users[0].grant()
	single[pb.LeaseKeepAliveResponse](s, s.users, "Lease/LeaseKeepAlive", "a new stream", &pb.LeaseKeepAliveRequest{ID: lease})
	single[pb.LeaseTimeToLiveResponse](s, s.users, "Lease/LeaseTimeToLive", "", &pb.LeaseTimeToLiveRequest{ID: lease})
	single[pb.LeaseLeasesResponse](s, s.roots, "Lease/LeaseLeases", "one", &pb.LeaseLeasesRequest{})
	for number := range 1000 / *shrink {
		s.users[0].grant()
		if number%100 == 0 {
			s.users[0].putHundred(fmt.Sprintf("/leased/%d/", number), 1, lease)
		}
	}
	single[pb.LeaseTimeToLiveResponse](s, s.users, "Lease/LeaseTimeToLive", "with 1,000 keys", &pb.LeaseTimeToLiveRequest{ID: lease, Keys: true})
	single[pb.LeaseLeasesResponse](s, s.roots, "Lease/LeaseLeases", "1,000", &pb.LeaseLeasesRequest{})
}

func (s *sweep) locks() {
	lease, name := s.users[0].grant(), []byte("/election")
	campaign := func(w wire) *election.LeaderKey {
		return call[election.CampaignResponse](w, "Election/Campaign", &election.CampaignRequest{Name: name, Lease: lease}).Leader
	}
	s.measure("Lock, Unlock", s.users, func(w wire) {
		held := call[lock.LockResponse](w, "Lock/Lock", &lock.LockRequest{Name: []byte("/lock"), Lease: lease})
		call[lock.UnlockResponse](w, "Lock/Unlock", &lock.UnlockRequest{Key: held.Key})
	})
	s.measure("Campaign, Resign", s.users, func(w wire) {
		call[election.ResignResponse](w, "Election/Resign", &election.ResignRequest{Leader: campaign(w)})
	})
	single[election.ProclaimResponse](s, s.users, "Election/Proclaim", "", &election.ProclaimRequest{Leader: campaign(s.users[0]), Value: name})
	single[election.LeaderResponse](s, s.users, "Election/Leader", "", &election.LeaderRequest{Name: name})
	single[election.LeaderResponse](s, s.users, "Election/Observe", "a new stream", &election.LeaderRequest{Name: name})
}

func (s *sweep) auth() {
	const other = "other"
	single[pb.AuthStatusResponse](s, s.roots, "Auth/AuthStatus", "", &pb.AuthStatusRequest{})
	single[pb.AuthUserGetResponse](s, s.roots, "Auth/UserGet", "", &pb.AuthUserGetRequest{Name: "user"})
	single[pb.AuthUserListResponse](s, s.roots, "Auth/UserList", "", &pb.AuthUserListRequest{})
	single[pb.AuthRoleGetResponse](s, s.roots, "Auth/RoleGet", "", &pb.AuthRoleGetRequest{Role: "user"})
	single[pb.AuthRoleListResponse](s, s.roots, "Auth/RoleList", "", &pb.AuthRoleListRequest{})
	s.measure("RoleAdd, RoleGrantPermission, UserGrantRole, and the reverse", s.roots, func(w wire) {
		call[pb.AuthRoleAddResponse](w, "Auth/RoleAdd", &pb.AuthRoleAddRequest{Name: other})
		call[pb.AuthRoleGrantPermissionResponse](w, "Auth/RoleGrantPermission", &pb.AuthRoleGrantPermissionRequest{Name: other, Perm: &authpb.Permission{Key: []byte(other)}})
		call[pb.AuthUserGrantRoleResponse](w, "Auth/UserGrantRole", &pb.AuthUserGrantRoleRequest{User: "user", Role: other})
		call[pb.AuthUserRevokeRoleResponse](w, "Auth/UserRevokeRole", &pb.AuthUserRevokeRoleRequest{Name: "user", Role: other})
		call[pb.AuthRoleRevokePermissionResponse](w, "Auth/RoleRevokePermission", &pb.AuthRoleRevokePermissionRequest{Role: other, Key: []byte(other)})
		call[pb.AuthRoleDeleteResponse](w, "Auth/RoleDelete", &pb.AuthRoleDeleteRequest{Role: other})
	})
	s.measure("UserAdd, UserChangePassword, UserDelete", s.roots, func(w wire) {
		call[pb.AuthUserAddResponse](w, "Auth/UserAdd", &pb.AuthUserAddRequest{Name: other, Password: other})
		call[pb.AuthUserChangePasswordResponse](w, "Auth/UserChangePassword", &pb.AuthUserChangePasswordRequest{Name: other, Password: "new"})
		call[pb.AuthUserDeleteResponse](w, "Auth/UserDelete", &pb.AuthUserDeleteRequest{Name: other})
	})
	if *withUsers {
		s.measure("Authenticate", s.users, func(w wire) { tokenOf(w, "user") })
		s.measure("Authenticate, AuthDisable, AuthEnable", s.roots, func(w wire) {
			w.token = tokenOf(w, "root")
			call[pb.AuthDisableResponse](w, "Auth/AuthDisable", &pb.AuthDisableRequest{})
			w.token = ""
			call[pb.AuthEnableResponse](w, "Auth/AuthEnable", &pb.AuthEnableRequest{})
		})
		s.logIn()
	}
}

func (s *sweep) members() {
	var ids []uint64
	for _, w := range s.roots {
		ids = append(ids, call[pb.StatusResponse](w, "Maintenance/Status", &pb.StatusRequest{}).Header.MemberId)
	}
	leader := slices.Index(ids, call[pb.StatusResponse](s.roots[0], "Maintenance/Status", &pb.StatusRequest{}).Leader)
	// Nothing listens at the learner's addresses. Each has its own, because etcd derives its id from that and takes no id twice.
	port := 3000
	nextURLs := func() []string {
		port++
		return []string{fmt.Sprint("https://127.0.0.1:", port)}
	}
	s.measure("MemberAdd, MemberUpdate, a refused MemberPromote, MemberRemove", s.roots[leader:leader+1], func(w wire) {
		id := call[pb.MemberAddResponse](w, "Cluster/MemberAdd", &pb.MemberAddRequest{PeerURLs: nextURLs(), IsLearner: true}).Member.ID
		call[pb.MemberUpdateResponse](w, "Cluster/MemberUpdate", &pb.MemberUpdateRequest{ID: id, PeerURLs: nextURLs()})
		w.mustRefuse("Cluster/MemberPromote", &pb.MemberPromoteRequest{ID: id}, &pb.MemberPromoteResponse{})
		call[pb.MemberRemoveResponse](w, "Cluster/MemberRemove", &pb.MemberRemoveRequest{ID: id})
	})
	// A member of etcd ignores a handover while it has a change of members to apply, and MoveLeader then never returns. A put makes it catch up.
	for _, w := range s.roots {
		w.put(putOf([]byte("/small"), 1))
	}
	s.measure("MoveLeader, and a put at the new leader", s.roots, func(wire) {
		next := (leader + 1) % len(ids)
		call[pb.MoveLeaderResponse](s.roots[leader], "Maintenance/MoveLeader", &pb.MoveLeaderRequest{TargetID: ids[next]})
		leader = next
		s.roots[leader].put(putOf([]byte("/small"), 1))
	})
}
