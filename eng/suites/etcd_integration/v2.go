package integration

// The suite changes members and checks progress through the v2 API. These types make the same calls in v3.

import (
	"context"
	"errors"
	"path"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/client/v2"
	"google.golang.org/grpc"
)

type throughV3 struct {
	connection *grpc.ClientConn
	running    []*grpc.ClientConn
}

// newThroughV3 calls the oldest of the client's members that runs. A newer one may be a learner.
func newThroughV3(v2 client.Client) (api throughV3) {
	for _, url := range slices.Sorted(slices.Values(v2.Endpoints())) {
		found, _ := processes.Load(url)
		process := found.(*memberProcess)
		api.connection = process.Admin
		select {
		case <-process.StopNotify():
		default:
			api.running = append(api.running, process.Admin)
		}
	}
	if len(api.running) > 0 {
		api.connection = api.running[0]
	}
	return api
}

func (a throughV3) List(ctx context.Context) (members []client.Member, err error) {
	listed, err := pb.NewClusterClient(a.connection).MemberList(ctx, &pb.MemberListRequest{})
	for _, m := range listed.GetMembers() {
		members = append(members, client.Member{Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: append([]string{}, m.ClientURLs...)})
	}
	return members, err
}

func (a throughV3) Add(ctx context.Context, peerURL string) (*pb.MemberAddResponse, error) {
	return pb.NewClusterClient(a.connection).MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{peerURL}})
}

// Remove asks the next member after a refusal, as the v2 client does. A member that removes itself may stop before it answers.
// The next one then reports it as gone, which the v2 client accepts.
func (a throughV3) Remove(ctx context.Context, member string) error {
	id, err := types.IDFromString(member)
	if err != nil {
		return err
	}
	err = errors.New("no member runs")
	for attempt, connection := range a.running {
		_, err = pb.NewClusterClient(connection).MemberRemove(ctx, &pb.MemberRemoveRequest{ID: uint64(id)})
		if err == nil || attempt > 0 && errors.Is(err, rpctypes.ErrGRPCMemberNotFound) {
			return nil
		}
	}
	return err
}

func v2Key(key string) []byte { return []byte(path.Join("/", key)) }

func v2Response(pair *mvccpb.KeyValue) *client.Response {
	return &client.Response{Node: &client.Node{Key: string(pair.Key), Value: string(pair.Value), ModifiedIndex: uint64(pair.ModRevision)}}
}

func (a throughV3) Create(ctx context.Context, key, value string) (*client.Response, error) {
	put, err := pb.NewKVClient(a.connection).Put(ctx, &pb.PutRequest{Key: v2Key(key), Value: []byte(value)})
	return v2Response(&mvccpb.KeyValue{Key: v2Key(key), Value: []byte(value), ModRevision: put.GetHeader().GetRevision()}), err
}

func (a throughV3) Set(ctx context.Context, key, value string, _ *client.SetOptions) (*client.Response, error) {
	return a.Create(ctx, key, value)
}

func (a throughV3) Get(ctx context.Context, key string, options *client.GetOptions) (*client.Response, error) {
	found, err := pb.NewKVClient(a.connection).Range(ctx, &pb.RangeRequest{Key: v2Key(key), Serializable: options == nil || !options.Quorum})
	switch {
	case err != nil:
		// The suite tries again without a pause.
		time.Sleep(tickDuration)
		return nil, err
	case key == "/":
		return &client.Response{}, nil
	case len(found.Kvs) == 0:
		return nil, errors.New("Key not found")
	}
	return v2Response(found.Kvs[0]), nil
}

type watcherThroughV3 struct {
	throughV3
	create *pb.WatchCreateRequest
}

func (a throughV3) Watcher(key string, options *client.WatcherOptions) client.Watcher {
	return watcherThroughV3{a, &pb.WatchCreateRequest{Key: v2Key(key), StartRevision: int64(options.AfterIndex) + 1}}
}

func (w watcherThroughV3) Next(ctx context.Context) (*client.Response, error) {
	stream, err := pb.NewWatchClient(w.connection).Watch(ctx)
	if err == nil {
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: w.create}})
	}
	for err == nil {
		var response *pb.WatchResponse
		if response, err = stream.Recv(); len(response.GetEvents()) > 0 {
			return v2Response(response.Events[0].Kv), nil
		}
	}
	return nil, err
}
