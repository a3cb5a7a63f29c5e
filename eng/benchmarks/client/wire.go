package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"

	"github.com/golang/protobuf/jsonpb"
	"github.com/golang/protobuf/proto"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// By gRPC's name, each method's path in the JSON gateway.
var gatewayPaths = map[string]string{
	"KV/Range": "kv/range", "KV/Put": "kv/put", "KV/DeleteRange": "kv/deleterange", "KV/Txn": "kv/txn", "KV/Compact": "kv/compaction",
	"Watch/Watch":      "watch",
	"Lease/LeaseGrant": "lease/grant", "Lease/LeaseRevoke": "lease/revoke", "Lease/LeaseKeepAlive": "lease/keepalive",
	"Lease/LeaseTimeToLive": "lease/timetolive", "Lease/LeaseLeases": "lease/leases",
	"Cluster/MemberList": "cluster/member/list", "Cluster/MemberAdd": "cluster/member/add", "Cluster/MemberUpdate": "cluster/member/update",
	"Cluster/MemberPromote": "cluster/member/promote", "Cluster/MemberRemove": "cluster/member/remove",
	"Maintenance/Alarm": "maintenance/alarm", "Maintenance/Status": "maintenance/status", "Maintenance/Defragment": "maintenance/defragment",
	"Maintenance/Hash": "maintenance/hash", "Maintenance/HashKV": "maintenance/hashkv", "Maintenance/Snapshot": "maintenance/snapshot",
	"Maintenance/MoveLeader": "maintenance/transfer-leadership", "Maintenance/Downgrade": "maintenance/downgrade",
	"Auth/AuthEnable": "auth/enable", "Auth/AuthDisable": "auth/disable", "Auth/AuthStatus": "auth/status", "Auth/Authenticate": "auth/authenticate",
	"Auth/UserAdd": "auth/user/add", "Auth/UserGet": "auth/user/get", "Auth/UserList": "auth/user/list", "Auth/UserDelete": "auth/user/delete",
	"Auth/UserChangePassword": "auth/user/changepw", "Auth/UserGrantRole": "auth/user/grant", "Auth/UserRevokeRole": "auth/user/revoke",
	"Auth/RoleAdd": "auth/role/add", "Auth/RoleGet": "auth/role/get", "Auth/RoleList": "auth/role/list", "Auth/RoleDelete": "auth/role/delete",
	"Auth/RoleGrantPermission": "auth/role/grant", "Auth/RoleRevokePermission": "auth/role/revoke",
	"Lock/Lock": "lock/lock", "Lock/Unlock": "lock/unlock",
	"Election/Campaign": "election/campaign", "Election/Proclaim": "election/proclaim", "Election/Leader": "election/leader",
	"Election/Observe": "election/observe", "Election/Resign": "election/resign",
}

var packages = map[string]string{"Lock": "v3lockpb", "Election": "v3electionpb"}

var streamed = map[string]bool{"Watch/Watch": true, "Lease/LeaseKeepAlive": true, "Maintenance/Snapshot": true, "Election/Observe": true}

// One user's connections to one member. Calls are not retried.
type wire struct {
	url    string
	isJSON bool
	token  string
	grpc   *grpc.ClientConn
	http   *http.Client
}

func dial(url string, isJSON bool) wire {
	settings := config()
	settings.Endpoints = []string{url}
	return wire{url: url, isJSON: isJSON, grpc: must(clientv3.New(settings)).ActiveConnection(),
		http: &http.Client{Transport: &http.Transport{TLSClientConfig: settings.TLS.Clone()}}}
}

// Sends one request, and returns what reads the next response.
func (w wire) open(ctx context.Context, method string, message proto.Message) func(proto.Message) error {
	if w.isJSON {
		return w.post(ctx, method, message)
	}
	service, _, _ := strings.Cut(method, "/")
	name := "/etcdserverpb." + method
	if other, isOther := packages[service]; isOther {
		name = "/" + other + "." + method
	}
	if w.token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "token", w.token)
	}
	large := grpc.MaxCallRecvMsgSize(math.MaxInt32)
	if !streamed[method] {
		return func(response proto.Message) error { return w.grpc.Invoke(ctx, name, message, response, large) }
	}
	isDuplex := service == "Watch" || service == "Lease"
	stream := must(w.grpc.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: isDuplex}, name, large))
	must(0, stream.SendMsg(message))
	return func(response proto.Message) error { return stream.RecvMsg(response) }
}

func (w wire) post(ctx context.Context, method string, message proto.Message) func(proto.Message) error {
	body := must((&jsonpb.Marshaler{OrigName: true}).MarshalToString(message))
	request := must(http.NewRequestWithContext(ctx, http.MethodPost, w.url+"/v3/"+gatewayPaths[method], strings.NewReader(body)))
	if w.token != "" {
		request.Header.Set("Authorization", w.token)
	}
	answer := must(w.http.Do(request))
	texts := json.NewDecoder(answer.Body)
	return func(response proto.Message) error {
		var text json.RawMessage
		if err := texts.Decode(&text); err != nil {
			return err
		}
		if !streamed[method] || method == "Lease/LeaseKeepAlive" {
			// Only a body that is read to its end leaves the connection open.
			must(io.Copy(io.Discard, answer.Body))
		}
		var streamedText struct{ Result json.RawMessage }
		if streamed[method] && json.Unmarshal(text, &streamedText) == nil && streamedText.Result != nil {
			text = streamedText.Result
		} else if streamed[method] || answer.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s", method, text)
		}
		return (&jsonpb.Unmarshaler{AllowUnknownFields: true}).Unmarshal(bytes.NewReader(text), response)
	}
}

// A call that must succeed. Of a stream it takes the first response.
func call[Response any, Pointer interface {
	*Response
	proto.Message
}](w wire, method string, message proto.Message) *Response {
	ctx, cancel := context.WithTimeout(background, requestTimeout)
	defer cancel()
	response := new(Response)
	if err := w.open(ctx, method, message)(Pointer(response)); err != nil {
		panic(fmt.Errorf("%s: %w", method, err))
	}
	return response
}

func (w wire) get(path string) {
	answer := must(w.http.Get(w.url + path))
	must(io.Copy(io.Discard, answer.Body))
	if answer.StatusCode != http.StatusOK {
		panic(fmt.Errorf("%s: %s", path, answer.Status))
	}
}
