using Google.Protobuf;
using Veche.Api;
using Veche.Api.Replication;

namespace Veche.Store.Standby;

/// <summary>What must hold before a planned promotion pauses any write. A dry run makes the same checks. Each message says what the operator can do.</summary>
internal static class PromotionChecks
{
    /// <summary>No cluster's users have this revision, so a source that is asked with it sends its own.</summary>
    public const ulong NoAuthRevision = ulong.MaxValue;

    /// <summary>For a primary that waits for the outcome of its standby's attempt.</summary>
    public const string HasYielded = "this cluster has yielded to its standby, and does not know the outcome yet; 'veche standby status' there shows it. "
        + "If that site is lost, run 'veche standby promote --force' here";

    /// <summary>A put under a condition that never holds. It passes the log, the role, the quota and the alarms as any put does, and changes nothing.</summary>
    public static TxnRequest ProbeWrite()
    {
        ByteString key = ByteString.CopyFromUtf8("veche/probe");
        return new TxnRequest
        {
            Compare = { new Compare { Key = key, Target = Compare.Types.CompareTarget.Version, Result = Compare.Types.CompareResult.Less, Version = 0 } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key } } },
        };
    }

    /// <summary>Why a standby in this state cannot take over; null when it can.</summary>
    public static string? OfStandby(StandbyState state, IReadOnlyCollection<AlarmMember> alarms) =>
        state.YieldedToAttempt != 0 ? HasYielded
        : state.NeedsCopy ? "this cluster is about to copy its source again; wait for that, or promote with --force"
        : state.Source.Divergence.Length > 0 ? state.Source.Divergence
        : alarms.Count > 0 ? "this cluster has an alarm, and would refuse writes; 'veche alarm list' shows it, and 'veche alarm disarm' ends it"
        : null;

    /// <summary>Why a Veche source in this state cannot be fenced; null when it can.</summary>
    public static string? OfSource(StandbyState source) => source switch
    {
        { Role: ClusterRole.Primary } => null,
        { Source: null } => "the source is not a primary, because it is fenced; run 'veche standby fence --lift' there, or promote with --force",
        { Source.Kind: not RemoteCluster.Types.Kind.Veche } => "the source is not a primary, but itself a standby; run 'veche standby promote' there first",
        _ => $"the source is not a primary, but itself a standby; first run 'veche standby follow --source {string.Join(',', source.Source.Endpoints)}' here",
    };

    /// <summary>Any member may lead during the attempt, or get clients after it. Null when all that have answered can.</summary>
    public static string? OfMembers(IEnumerable<MemberReadiness> members) => members.Select(static member => member switch
    {
        { WriteProblem.Length: > 0 } => $"member {member.Name} would refuse writes: {member.WriteProblem}",
        { CallProblem.Length: > 0 } => $"member {member.Name} cannot call the source: {member.CallProblem}",
        _ => null,
    }).FirstOrDefault(static problem => problem is not null);

    /// <summary>One gateway that does not confirm would make all others hold their clients until the timeout.</summary>
    public static IEnumerable<string> OfGateways(StandbyState state, IReadOnlyCollection<MemberReadiness> members) =>
        from gateway in state.Gateways
        where state.Source?.Kind == RemoteCluster.Types.Kind.Etcd
        let poll = members.SelectMany(static member => member.Gateways).FirstOrDefault(heard => heard.Gateway.Name == gateway.Name)
        where poll is not { Problem.Length: 0 }
        select poll is not null
            ? $"gateway {gateway.Name} cannot hold its clients: {poll.Problem}"
            : $"gateway {gateway.Name} does not poll any member that answers; start it, or run 'veche standby forget --gateway {gateway.Name}'";

    /// <summary>Names the leases, users and roles in which two inventories differ. <c>HashKV</c> covers none of these.</summary>
    /// <remarks>Each member of etcd 3.4 salts a password itself. So for etcd the revision of the users stands for their passwords.</remarks>
    public static IEnumerable<string> Differences(SourceReport own, SourceReport source) =>
    [
        .. Unequal(own.Leases, source.Leases, static lease => $"lease {lease.Id:x}"),
        .. Unequal(UsersOf(own, own.State), UsersOf(source, own.State), static user => $"user {user.Name.ToStringUtf8()}"),
        .. Unequal(own.Users.Roles, source.Users.Roles, static role => $"role {role.Name.ToStringUtf8()}"),
        .. Unequal([own.Users.IsEnabled], [source.Users.IsEnabled], static _ => "whether authentication is on"),
        .. Unequal([Math.Max(own.Users.Revision, 1)], [Math.Max(source.Users.Revision, 1)], static _ => "the revision of the users"),
    ];

    private static User[] UsersOf(SourceReport report, StandbyState? standby) =>
        [.. report.Users.Users.Select(user => standby?.Source?.Kind == RemoteCluster.Types.Kind.Etcd ? new User(user) { Password = ByteString.Empty } : user)];

    private static IEnumerable<string> Unequal<T>(IReadOnlyCollection<T> own, IReadOnlyCollection<T> source, Func<T, string> name) =>
        own.Except(source).Concat(source.Except(own)).Select(name).Distinct();
}
