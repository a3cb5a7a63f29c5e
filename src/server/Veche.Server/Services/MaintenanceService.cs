using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;
using Veche.Server.Auth;
using Veche.Server.Limits;
using Veche.Server.Membership;
using Veche.Server.Reads;
using Veche.Server.Snapshots;
using Veche.Server.Standby;
using Veche.Server.Upkeep;
using Veche.Server.Writes;
using Veche.Store;
using Veche.Store.Backups;

namespace Veche.Server.Services;

/// <summary>How the member is, and what can be done about it.</summary>
internal sealed class MaintenanceService(
    MemberContext member, Proposals proposals, ReadConfirmation confirmation, MemberDirectory directory, ClusterVersion versions, HistoryHold hold)
    : Maintenance.MaintenanceBase
{
    /// <summary>What etcd calls the compacted revision of a store that never was.</summary>
    private const long NeverCompacted = -1;

    /// <summary>How long a snapshot waits for a quorum. Clients allow 5 seconds for its first piece, whatever the election timeout is.</summary>
    private static readonly TimeSpan MaxSnapshotWait = TimeSpan.FromSeconds(3);

    private readonly SharedRuns _defragments = new(() => Defragment(member));

    public override Task<StatusResponse> Status(StatusRequest request, ServerCallContext context)
    {
        MemberStatus status = member.Host.Status;
        string? target = member.Store.DowngradeTarget;
        var response = new StatusResponse
        {
            Header = member.NewHeader(),
            Version = member.Options.ReportedEtcdVersion,
            DbSize = member.DbSizeBytes,
            DbSizeInUse = member.Store.UsedBytes,
            DbSizeQuota = member.QuotaBytes == long.MaxValue ? member.Options.QuotaBackendBytes : member.QuotaBytes,
            StorageVersion = EtcdVersion.Storage,
            DowngradeInfo = new DowngradeInfo { Enabled = target is not null, TargetVersion = target ?? string.Empty },
            Leader = status.Leader.Value,
            RaftIndex = (ulong)status.CommitIndex,
            RaftTerm = (ulong)status.Term,
            RaftAppliedIndex = (ulong)status.AppliedIndex,
            IsLearner = directory.IsLearner,
            Errors = { new MemberHealth(member, status).Failures(HealthCheck.Status) },
        };

        // In the form of etcd, down to the space at the end: its tools show it as it is.
        response.Errors.AddRange(member.Store.Alarms.Select(static alarm => $"memberID:{alarm.MemberID} alarm:{alarm.Alarm.ToString().ToUpperInvariant()} "));
        return Task.FromResult(response);
    }

    public override async Task<AlarmResponse> Alarm(AlarmRequest request, ServerCallContext context)
    {
        if (request.Action != AlarmRequest.Types.AlarmAction.Get)
        {
            AlarmResponse response = await proposals.ProposeAsync<AlarmResponse>(new Command { Alarm = request }, context).ConfigureAwait(false);
            member.Complete(response.Header);
            return response;
        }

        await confirmation.ConfirmAsync(context.CancellationToken).ConfigureAwait(false);
        var alarms = new AlarmResponse { Header = member.NewHeader() };
        alarms.Alarms.AddRange(member.Store.Alarms.Where(alarm => request.Alarm == AlarmType.None || alarm.Alarm == request.Alarm));
        return alarms;
    }

    /// <summary>Answers when the engine has put its files in order; everything else goes on meanwhile, and a caller that leaves does not stop it.</summary>
    public override async Task<DefragmentResponse> Defragment(DefragmentRequest request, ServerCallContext context)
    {
        await _defragments.RunAsync().WaitAsync(context.CancellationToken).ConfigureAwait(false);
        return new DefragmentResponse { Header = member.NewHeader() };
    }

    public override async Task<HashKVResponse> HashKV(HashKVRequest request, ServerCallContext context)
    {
        hold.Hashes(context.Peer);
        await CatchUpAsync(context.CancellationToken).ConfigureAwait(false);
        try
        {
            (uint Hash, long Current, long Compacted) Scan()
            {
                using IDisposable timer = member.Meters.HashOfHistory.NewTimer();
                return (member.Store.HashHistory(request.Revision, out long now, out long oldest), now, oldest);
            }

            (uint hash, long current, long compacted) = await ScanQueue.RunAsync(context, Scan, context.CancellationToken).ConfigureAwait(false);
            RefuseUnlessAdministrator(context);
            var response = new HashKVResponse
            {
                Header = member.NewHeader(),
                Hash = hash,
                CompactRevision = compacted == 0 ? NeverCompacted : compacted,
                HashRevision = request.Revision == 0 ? current : request.Revision
            };
            response.Header.Revision = current;
            return response;
        }
        catch (StoreException exception)
        {
            throw Errors.Of(exception.Error);
        }
    }

    /// <summary>
    /// Hashes are asked for to compare members: a compaction that was acknowledged should count on each of them. Without a leader nobody can say
    /// how far they should be.
    /// </summary>
    private Task<bool> CatchUpAsync(CancellationToken cancellationToken) =>
        confirmation.TryConfirmAsync(TimeSpan.FromMilliseconds(member.Options.ElectionTimeoutMs), cancellationToken);

    public override async Task<MoveLeaderResponse> MoveLeader(MoveLeaderRequest request, ServerCallContext context)
    {
        if (member.Host.Status.Role != Raft.Role.Leader)
        {
            throw Errors.NotLeader();
        }

        if (request.TargetID == member.Identity.Self.Value)
        {
            // It leads already; etcd finds nothing wrong with being asked for that.
            return new MoveLeaderResponse { Header = member.NewHeader() };
        }

        try
        {
            await member.Host.TransferLeadershipAsync(new MemberId(request.TargetID), context.CancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException)
        {
            throw Errors.Of(exception);
        }

        return new MoveLeaderResponse { Header = member.NewHeader() };
    }

    public override Task<HashResponse> Hash(HashRequest request, ServerCallContext context) => ScanQueue.RunAsync(
        context,
        () =>
        {
            using IDisposable timer = member.Meters.Hash.NewTimer();
            using StoreBackup backup = OpenBackup();
            RefuseUnlessAdministrator(context);
            var response = new HashResponse { Header = member.NewHeader(), Hash = backup.Hash() };
            response.Header.Revision = backup.Revision;
            return response;
        },
        context.CancellationToken).AsTask();

    public override async Task Snapshot(SnapshotRequest request, IServerStreamWriter<SnapshotResponse> responseStream, ServerCallContext context)
    {
        // Even the leader may lack an acknowledged write: a follower can commit before it. Without a quorum, the data must still be saved.
        if (member.Host.Status.Leader.IsNone || !await confirmation.TryConfirmAsync(MaxSnapshotWait, context.CancellationToken).ConfigureAwait(false))
        {
            context.Say(MetadataNames.Warning, "no quorum has confirmed this member's state, so the snapshot may lack the latest writes");
        }

        using IDisposable timer = member.Meters.Snapshot.NewTimer();
        using StoreBackup backup = OpenBackup(member.Host.Status.Lineage);
        RefuseUnlessAdministrator(context);
        using Reservation memory = member.Backups.TryTake(member.Budget.BytesPerBackup, out Reservation taken) ? taken : throw TooManyBackups();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, member.Stopping);
        try
        {
            // etcd has set the field since 3.6.
            string version = Version.Parse(versions.Current) >= new Version(3, 6) ? versions.Current : string.Empty;
            Task SendAsync(SnapshotResponse piece) => StallTimeout.WaitAsync(
                responseStream.WriteAsync(new(piece) { Version = version }, ended.Token), member, ended, CallMemory.Of(context));
            await SnapshotStream.SendAsync(backup, SendAsync, ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            member.ThrowIfStopping();
            throw;
        }
    }

    /// <summary>
    /// As etcd answers. Nothing has to be prepared here, since the data has one format: a downgrade that is enabled is known to every member and shown in the
    /// status, until it is cancelled.
    /// </summary>
    public override async Task<DowngradeResponse> Downgrade(DowngradeRequest request, ServerCallContext context)
    {
        await confirmation.ConfirmAsync(context.CancellationToken).ConfigureAwait(false);
        string version = await versions.FindAsync(context.CancellationToken).ConfigureAwait(false);
        switch (request.Action)
        {
            case DowngradeRequest.Types.DowngradeAction.Validate or DowngradeRequest.Types.DowngradeAction.Enable:
                DowngradeTarget.Check(request.Version, version);
                if (member.Store.DowngradeTarget is not null)
                {
                    throw Errors.Of(StoreErrors.DowngradeInProgress);
                }

                break;
            case DowngradeRequest.Types.DowngradeAction.Cancel when member.Store.DowngradeTarget is null:
                throw Errors.Of(StoreErrors.NoDowngrade);
        }

        var response = new DowngradeResponse { Header = member.NewHeader() };
        if (request.Action != DowngradeRequest.Types.DowngradeAction.Validate)
        {
            // Judged again in the log: another one may come first.
            response = await proposals.ProposeAsync<DowngradeResponse>(new Command { Downgrade = request }, context).ConfigureAwait(false);
            member.Complete(response.Header);
        }

        response.Version = version;
        return response;
    }

    private static void Defragment(MemberContext member)
    {
        member.Meters.DefragmentsInFlight.Inc();
        try
        {
            using IDisposable timer = member.Meters.Defragment.NewTimer();
            SpaceCheck.Defragment(member.Options, member.Store);
        }
        catch (IOException exception)
        {
            throw new RpcException(new Status(OutOfSpace.IsCauseOf(exception) ? StatusCode.ResourceExhausted : StatusCode.Internal, exception.Message));
        }
        finally
        {
            member.Meters.DefragmentsInFlight.Dec();
        }
    }

    /// <summary>
    /// For what was taken before: the caller was let in by an older state, and what was taken may hold what was written after authentication was turned on.
    /// </summary>
    private void RefuseUnlessAdministrator(ServerCallContext context)
    {
        if (member.Store.Auth.CheckAdministrator(context.Caller()) is { } denied)
        {
            throw Errors.Of(denied);
        }
    }

    /// <summary>A backup keeps its memory for as long as its client reads, so the next one is refused instead of waiting.</summary>
    private RpcException TooManyBackups() => new(new Status(
        StatusCode.ResourceExhausted,
        $"veche: this member has memory for {member.Budget.BackupBytes / member.Budget.BytesPerBackup} backups at a time; retry when one has ended"));

    private StoreBackup OpenBackup(Replica.Forks.Lineage? lineage = null)
    {
        try
        {
            return member.Store.OpenBackup(EtcdVersion.Snapshot, lineage);
        }
        catch (StoreException exception)
        {
            throw Errors.Of(exception.Error);
        }
    }
}
