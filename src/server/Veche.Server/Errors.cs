using Grpc.Core;
using Veche.Api;
using Veche.Hosting;
using Veche.Replica.Health;
using Veche.Server.Semantics;
using Veche.Store;
using Veche.Store.Standby;

namespace Veche.Server;

/// <summary>Refusals as gRPC statuses, with etcd's texts: its clients decide by them.</summary>
internal static class Errors
{
    public const string TooManyRequestsText = "etcdserver: too many requests";
    public const string NoLeaderText = "etcdserver: no leader";

    /// <summary>Clients take this for an unknown outcome.</summary>
    public static RpcException TimedOut() => Make(StatusCode.Unavailable, "etcdserver: request timed out");

    public static RpcException NoLeader() => Make(StatusCode.Unavailable, NoLeaderText);

    /// <summary>Only for a call that had no effect.</summary>
    public static RpcException AskAnother(MemberStatus status) => status.Leader.IsNone || status.Availability is Availability.Searching or Availability.CutOff
        ? NoLeader()
        : Make(StatusCode.Unavailable, "veche: this member is far behind the others; ask another member");

    public static RpcException NotLeader() => Make(StatusCode.FailedPrecondition, "etcdserver: not leader");

    public static RpcException Stopped() => Make(StatusCode.Unavailable, "etcdserver: server stopped");

    public static RpcException Quarantined() =>
        Make(
            StatusCode.Unavailable,
            "veche: this member is in quarantine: its state is damaged or differs from the others', and is being replaced; ask another member");

    public static RpcException TooManyRequests() => Make(StatusCode.ResourceExhausted, TooManyRequestsText);

    public static RpcException WrongDowngradeFormat() => Make(StatusCode.InvalidArgument, "etcdserver: wrong downgrade target version format");

    public static RpcException InvalidDowngradeTarget() => Make(StatusCode.InvalidArgument, "etcdserver: invalid downgrade target version");

    public static RpcException BadRequest(string what) => Make(StatusCode.InvalidArgument, $"veche: {what}");

    public static RpcException NoLease() => Make(StatusCode.FailedPrecondition, "veche: lease reads depend on clocks; start every member with --veche-lease-clock-drift-ms, the maximum clock drift in one election timeout, or use a linearizable read");

    public static RpcException BeyondBounds(string how) =>
        Make(StatusCode.Unavailable, $"veche: {how}; raise the bound, add ',degrade' to be served with a warning, or use a stale read");

    public static RpcException TokenRefused(string why) => Make(StatusCode.FailedPrecondition, $"veche: {why}");

    public static RpcException NotYet(string how) => Make(StatusCode.Unavailable, $"veche: {how}");

    public static RpcException Of(StoreError error) => Make(
        error.Code switch
        {
            // Clients try another endpoint.
            _ when StandbyErrors.IsWrongCluster(error) => StatusCode.Unavailable,
            StoreErrorCode.InvalidArgument => StatusCode.InvalidArgument,
            StoreErrorCode.OutOfRange => StatusCode.OutOfRange,
            StoreErrorCode.NotFound => StatusCode.NotFound,
            StoreErrorCode.FailedPrecondition => StatusCode.FailedPrecondition,
            StoreErrorCode.ResourceExhausted => StatusCode.ResourceExhausted,
            StoreErrorCode.PermissionDenied => StatusCode.PermissionDenied,
            StoreErrorCode.Unauthenticated => StatusCode.Unauthenticated,
            StoreErrorCode.Unknown => StatusCode.Unknown,
            StoreErrorCode.DataLoss => StatusCode.DataLoss,
            _ => StatusCode.Unimplemented,
        },
        error.Message);

    public static RpcException Of(Exception exception) => exception switch
    {
        RefusedException refused => refused.Reason switch
        {
            RefusalReason.NoLeader => NoLeader(),
            RefusalReason.NotLeader => NotLeader(),
            RefusalReason.TooBusy => TooManyRequests(),
            RefusalReason.TooLarge => Of(StoreErrors.RequestTooLarge),
            RefusalReason.NoSpace => Of(StoreErrors.NoSpace),
            RefusalReason.BadTransferee => Make(StatusCode.FailedPrecondition, "etcdserver: bad leader transferee"),
            RefusalReason.Stopping => Stopped(),
            RefusalReason.TimedOut or RefusalReason.Unreachable => TimedOut(),
            _ => Make(StatusCode.FailedPrecondition, refused.Message),
        },
        OutcomeUnknownException unknown => new RpcException(
            TimedOut().Status,
            unknown.Command is { } command ? new Metadata { { MetadataNames.Outcome, OutcomeToken.Of(command).ToString() } } : Metadata.Empty),
        StoreException store => Of(store.Error),
        _ => Make(StatusCode.Unknown, exception.Message),
    };

    private static RpcException Make(StatusCode code, string text) => new(new Status(code, text));
}
