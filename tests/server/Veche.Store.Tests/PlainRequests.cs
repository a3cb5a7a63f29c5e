using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;

namespace Veche.Store.Tests;

/// <summary>Short names for requests and commands.</summary>
internal static class PlainRequests
{
    public static RangeRequest AllKeys(long revision = 0) => new() { Key = B("\0"), RangeEnd = B("\0"), Revision = revision };

    public static RequestOp PutOp(string key, int valueBytes = 0) => new() { RequestPut = new() { Key = B(key), Value = B(new string('v', valueBytes)) } };

    public static RequestOp DeleteOp(string key, string end = "") => new() { RequestDeleteRange = new() { Key = B(key), RangeEnd = B(end) } };

    public static RequestOp ReadOp(RangeRequest request) => new() { RequestRange = request };

    public static RequestOp NestedOp(TxnRequest request) => new() { RequestTxn = request };

    public static TxnRequest Then(params IEnumerable<RequestOp> operations) => new() { Success = { operations } };

    /// <summary>A transaction whose comparison fails.</summary>
    public static TxnRequest Else(params IEnumerable<RequestOp> operations) =>
        new() { Compare = { new Compare { Key = B("absent"), Version = 1 } }, Failure = { operations } };

    /// <summary>Puts the keys prefix0, prefix1 and so on.</summary>
    public static TxnRequest Puts(string prefix, int count, int valueBytes = 0) =>
        Then(Enumerable.Range(0, count).Select(i => PutOp($"{prefix}{i}", valueBytes)));

    public static Command GrantOf(long lease) => new() { LeaseGrant = new() { ID = lease, TTL = 60 } };

    public static Command RevokeOf(long lease) => new() { LeaseRevoke = new() { ID = lease } };

    public static Command AlarmOf(AlarmType kind, ulong member) =>
        new() { Alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = kind, MemberID = member } };

    public static Command OpenOf(long session) => new() { Session = new() { Open = new() { Id = session } } };

    public static Command InSession(long session, long sequence, Command command) => new(command) { SessionId = session, SessionSequence = sequence };

    public static Command RoleOf(StoreHarness store, StandbyCommand command) =>
        new() { Standby = new StandbyCommand(command) { Generation = store.Store.Standby.Generation }, Caller = new Caller { IsMember = true } };

    public static void ChangeRole(StoreHarness store, StandbyCommand command) => Assert.IsType<StandbyState>(store.Do(RoleOf(store, command)));

    /// <summary>Why the store refuses a read; null when it answers.</summary>
    public static StoreError? RefusalOf(Action read) => Record.Exception(read) is { } thrown ? Assert.IsType<StoreException>(thrown).Error : null;
}
