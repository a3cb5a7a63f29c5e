using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Server.Admission;
using Veche.Server.Services;
using Veche.Store;

namespace Veche.Server.Direct;

/// <summary>
/// The methods that are called most. They are answered from the connection itself, without the layers between it and gRPC, which cost more than a small read. They
/// pass the same guards. A call that is unusual in any way goes to gRPC: no handler has seen it yet.
/// </summary>
internal sealed class DirectCalls(
    MemberContext member, CallGuards guards, KeyValueService keys, WatchService watches, LeaseService leases, AuthService auth, LockService locks,
    ElectionService elections, MaintenanceService maintenance, EarlyRefusal refusal, ActivitySource activities, DiagnosticListener listener)
{
    private readonly DirectMethod _put = new DirectMethod<PutRequest, PutResponse>(
        EarlyRefusal.Put, guards.Before<PutRequest, PutResponse>(keys.Put), UsualMessages.ParsePut, static _ => true);
    private readonly DirectMethod _deleteRange = new DirectMethod<DeleteRangeRequest, DeleteRangeResponse>(
        EarlyRefusal.DeleteRange,
        guards.Before<DeleteRangeRequest, DeleteRangeResponse>(keys.DeleteRange),
        static (message, _) => DeleteRangeRequest.Parser.ParseFrom(message),
        static _ => true);
    private readonly DirectMethod _range = new DirectMethod<RangeRequest, RangeResponse>(
        "/etcdserverpb.KV/Range",
        guards.Before<RangeRequest, RangeResponse>(keys.Range),
        static (message, _) => UsualMessages.ParseRange(message),
        static range => range.RangeEnd.IsEmpty);
    private readonly DirectMethod _txn = new DirectMethod<TxnRequest, TxnResponse>(
        "/etcdserverpb.KV/Txn", guards.Before<TxnRequest, TxnResponse>(keys.Txn), UsualMessages.ParseTxn, static txn => !RequestValidator.IsReadOnly(txn));

    private readonly DirectMethod[] _ofIdleClients =
    [
        new DirectStream("/etcdserverpb.Watch/Watch", WatchRequest.Parser, guards.BeforeDuplex((requests, responses, call) =>
            watches.Watch(new GuardedBinder.Requests<WatchRequest>(requests), responses, call))),
        new DirectStream("/etcdserverpb.Lease/LeaseKeepAlive", LeaseKeepAliveRequest.Parser, guards.BeforeDuplex((requests, responses, call) =>
            leases.LeaseKeepAlive(new GuardedBinder.Requests<LeaseKeepAliveRequest>(requests), responses, call))),
        Unary("/etcdserverpb.Lease/LeaseGrant", LeaseGrantRequest.Parser, guards, (request, call) => leases.LeaseGrant(request, call)),
        Unary("/etcdserverpb.Lease/LeaseRevoke", LeaseRevokeRequest.Parser, guards, (request, call) => leases.LeaseRevoke(request, call)),
        Unary("/etcdserverpb.Lease/LeaseTimeToLive", LeaseTimeToLiveRequest.Parser, guards, (request, call) => leases.LeaseTimeToLive(request, call)),
        Unary("/etcdserverpb.Lease/LeaseLeases", LeaseLeasesRequest.Parser, guards, (request, call) => leases.LeaseLeases(request, call)),
        Unary("/etcdserverpb.Maintenance/Status", StatusRequest.Parser, guards, (request, call) => maintenance.Status(request, call)),
        Unary("/v3electionpb.Election/Leader", LeaderRequest.Parser, guards, (request, call) => elections.Leader(request, call)),
        Unary("/etcdserverpb.Auth/Authenticate", AuthenticateRequest.Parser, guards, (request, call) => auth.Authenticate(request, call)),
        Unary("/v3lockpb.Lock/Lock", LockRequest.Parser, guards, (request, call) => locks.Lock(request, call)),
        Unary("/v3electionpb.Election/Campaign", CampaignRequest.Parser, guards, (request, call) => elections.Campaign(request, call)),

        // Through Kestrel, a release would hear of its caller's reset much later on a busy member.
        Unary("/v3lockpb.Lock/Unlock", UnlockRequest.Parser, guards, (request, call) => locks.Unlock(request, call)),
        Unary("/v3electionpb.Election/Resign", ResignRequest.Parser, guards, (request, call) => elections.Resign(request, call)),
    ];

    /// <summary>A longer request falls back to Kestrel.</summary>
    public int MaxMessageBytes { get; } = member.Budget.MaxRequestBytes;

    /// <summary>Somebody follows calls through the program (OpenTelemetry does): gRPC says there what became of each.</summary>
    public bool AreFollowed => activities.HasListeners() || listener.IsEnabled();

    /// <summary>Who calls has to be found out, which may take long.</summary>
    public bool HaveCallers => member.Store.Auth.IsEnabled;

    /// <summary>The method of a path, or null.</summary>
    public DirectMethod? Find(string path) =>
        path == _put.Path ? _put : path == _range.Path ? _range : path == _txn.Path ? _txn : path == _deleteRange.Path ? _deleteRange : FindOther(path);

    /// <summary>Whether there is no room for a call, whatever it says.</summary>
    public bool RefusesAtOnce(DirectMethod method, ClientShare? client) => refusal.Refuses(method.Path, client);

    private static DirectMethod<TRequest, TResponse> Unary<TRequest, TResponse>(
        string path, MessageParser<TRequest> parser, CallGuards guards, UnaryServerMethod<TRequest, TResponse> method)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage<TResponse> =>
        new(path, guards.Before(method), (message, _) => parser.ParseFrom(message), static _ => false);

    private DirectMethod? FindOther(string path) => Array.Find(_ofIdleClients, method => method.Path == path);
}
