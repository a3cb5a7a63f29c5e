using Grpc.Core;
using Veche.Api;
using Veche.Client.Transport;
using Stub = Veche.Api.Maintenance.MaintenanceClient;

namespace Veche.Client;

/// <summary>etcd's Maintenance service, and compaction.</summary>
internal sealed class MaintenanceOperations(VecheClient client, Transport.Cluster cluster) : IVecheMaintenance
{
    /// <summary>For calls that take time in proportion to the data.</summary>
    private static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(10);

    public IReadOnlyList<string> Endpoints => client.Options.Endpoints;

    public Task CompactAsync(long revision, bool physical = false, TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        var request = new CompactionRequest { Revision = revision, Physical = physical };
        return client.CallAsync(
            "compact",
            Attempts.Of((member, call) => new KV.KVClient(member).CompactAsync(request, call)),
            Repetition.OnlyIfNotBegun,
            isWrite: true,
            cancellationToken,
            Checked(timeout) ?? (physical ? LongTimeout : null));
    }

    public async Task<VecheMemberStatus> GetStatusAsync(string endpoint, CancellationToken cancellationToken = default)
    {
        StatusResponse status = await AskAsync(
            "status", endpoint, static (stub, call) => stub.StatusAsync(new(), call), client.Options.Timeout, cancellationToken).ConfigureAwait(false);
        return new VecheMemberStatus
        {
            MemberId = status.Header.MemberId,
            ClusterId = status.Header.ClusterId,
            LeaderId = status.Leader,
            IsLearner = status.IsLearner,
            Version = status.Version,
            Revision = status.Header.Revision,
            RaftTerm = status.RaftTerm,
            RaftIndex = status.RaftIndex,
            RaftAppliedIndex = status.RaftAppliedIndex,
            DatabaseBytes = status.DbSize,
            DatabaseBytesInUse = status.DbSizeInUse,
            QuotaBytes = status.DbSizeQuota,
            StorageVersion = status.StorageVersion,
            DowngradeTarget = status.DowngradeInfo is { Enabled: true } downgrade ? downgrade.TargetVersion : null,
            Errors = [.. status.Errors],
        };
    }

    public Task DefragmentAsync(string endpoint, TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        AskAsync("defragment", endpoint, static (stub, call) => stub.DefragmentAsync(new(), call), Checked(timeout), cancellationToken);

    public async Task<KeyValueHash> HashKeysAsync(string endpoint, long revision = 0, TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        HashKVResponse hash = await AskAsync(
            "hashkv", endpoint, (stub, call) => stub.HashKVAsync(new() { Revision = revision }, call), Checked(timeout), cancellationToken)
            .ConfigureAwait(false);
        return new KeyValueHash(hash.Hash, revision > 0 ? revision : hash.Header.Revision, hash.CompactRevision);
    }

    public async Task<uint> HashDatabaseAsync(string endpoint, TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        (await AskAsync("hash", endpoint, static (stub, call) => stub.HashAsync(new(), call), Checked(timeout), cancellationToken)
            .ConfigureAwait(false)).Hash;

    public async Task<IReadOnlyList<MemberAlarm>> ListAlarmsAsync(CancellationToken cancellationToken = default)
    {
        AlarmResponse active = await client.QueryAsync("alarm list", static (member, call) => new Stub(member).AlarmAsync(new(), call), cancellationToken)
            .ConfigureAwait(false);

        // AlarmKind has the numbers of the API.
        return [.. active.Alarms.Select(static alarm => new MemberAlarm(alarm.MemberID, (AlarmKind)alarm.Alarm))];
    }

    public Task RaiseAlarmAsync(MemberAlarm alarm, CancellationToken cancellationToken = default) =>
        ChangeAlarmAsync("alarm raise", AlarmRequest.Types.AlarmAction.Activate, alarm, cancellationToken);

    public async Task<bool> DisarmAsync(MemberAlarm alarm, CancellationToken cancellationToken = default) =>
        (await ChangeAlarmAsync("alarm disarm", AlarmRequest.Types.AlarmAction.Deactivate, alarm, cancellationToken).ConfigureAwait(false)).Alarms.Count > 0;

    public Task<long> SaveSnapshotAsync(
        Stream destination, string? endpoint = null, IProgress<long>? progress = null, TimeSpan? idleTimeout = null, CancellationToken cancellationToken = default) =>
        SaveAsync(destination, endpoint, progress, idleTimeout, allowsStale: false, cancellationToken);

    public Task<long> SaveStaleSnapshotAsync(
        Stream destination, string? endpoint = null, IProgress<long>? progress = null, TimeSpan? idleTimeout = null, CancellationToken cancellationToken = default) =>
        SaveAsync(destination, endpoint, progress, idleTimeout, allowsStale: true, cancellationToken);

    // A follower answers "not leader", which makes the client try the next member.
    public Task MoveLeaderAsync(ulong memberId, CancellationToken cancellationToken = default) =>
        client.ChangeAsync("move-leader", (member, call) => new Stub(member).MoveLeaderAsync(new() { TargetID = memberId }, call), cancellationToken);

    public Task ValidateDowngradeAsync(string version, CancellationToken cancellationToken = default)
    {
        var request = new DowngradeRequest { Action = DowngradeRequest.Types.DowngradeAction.Validate, Version = version };
        return client.QueryAsync("downgrade validate", (member, call) => new Stub(member).DowngradeAsync(request, call), cancellationToken);
    }

    public Task EnableDowngradeAsync(string version, CancellationToken cancellationToken = default)
    {
        var request = new DowngradeRequest { Action = DowngradeRequest.Types.DowngradeAction.Enable, Version = version };
        return client.ChangeAsync("downgrade enable", (member, call) => new Stub(member).DowngradeAsync(request, call), cancellationToken);
    }

    public Task CancelDowngradeAsync(CancellationToken cancellationToken = default)
    {
        var request = new DowngradeRequest { Action = DowngradeRequest.Types.DowngradeAction.Cancel };
        return client.ChangeAsync("downgrade cancel", (member, call) => new Stub(member).DowngradeAsync(request, call), cancellationToken);
    }

    private static TimeSpan? Checked(TimeSpan? timeout) => timeout is null || (timeout > TimeSpan.Zero && timeout <= TimeSpan.FromDays(1))
        ? timeout
        : throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "The timeout must be positive and at most one day.");

    private async Task<long> SaveAsync(
        Stream destination, string? endpoint, IProgress<long>? progress, TimeSpan? idleTimeout, bool allowsStale, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(destination);
        TimeSpan idle = Checked(idleTimeout) ?? TimeSpan.FromMinutes(1);
        using var download = new SnapshotDownload(idle, client.Time, allowsStale);
        await (endpoint is null
            ? (Task)client.CallAsync("snapshot", download.OpenAsync, Repetition.Harmless, isWrite: true, cancellationToken)
            : cluster.CallMemberAsync("snapshot", endpoint, download.OpenAsync, client.Options.Timeout, cancellationToken)).ConfigureAwait(false);
        return await download.CopyToAsync(destination, progress, cancellationToken).ConfigureAwait(false);
    }

    private Task<AlarmResponse> ChangeAlarmAsync(
        string operation, AlarmRequest.Types.AlarmAction action, MemberAlarm alarm, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(alarm);
        if (alarm.Kind is not (AlarmKind.NoSpace or AlarmKind.Corrupt))
        {
            throw new ArgumentException($"The alarm's kind must be {AlarmKind.NoSpace} or {AlarmKind.Corrupt}.", nameof(alarm));
        }

        var request = new AlarmRequest { Action = action, MemberID = alarm.MemberId, Alarm = (AlarmType)alarm.Kind };
        return client.ChangeAsync(operation, (member, call) => new Stub(member).AlarmAsync(request, call), cancellationToken);
    }

    private Task<T> AskAsync<T>(
        string operation, string endpoint, Func<Stub, CallOptions, AsyncUnaryCall<T>> call, TimeSpan? timeout, CancellationToken cancellationToken) =>
            cluster.CallMemberAsync(
                operation, endpoint, Attempts.Of((member, options) => call(new Stub(member), options)), timeout ?? LongTimeout, cancellationToken);
}
