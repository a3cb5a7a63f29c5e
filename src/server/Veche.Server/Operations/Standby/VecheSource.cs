using Grpc.Core;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Store.Standby;
using StandbyClient = Veche.Api.Replication.Standby.StandbyClient;

namespace Veche.Server.Standby;

/// <summary>Another Veche cluster, through its Standby service.</summary>
internal sealed class VecheSource(RemoteCluster remote, SourceChannels channels, ulong ownClusterId) : ISource
{
    private const int MaxDoublings = 4;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CallBackTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan HashTimeout = TimeSpan.FromMinutes(10);

    private int _failedFetches;

    public async Task<RemoteCluster> CheckAsync(CancellationToken cancellationToken)
    {
        SourceReport report = await FetchAsync(new FetchRequest(), cancellationToken).ConfigureAwait(false);
        return new(SourceMembers.Learn(remote, report.Endpoints)) { ClusterId = report.ClusterId };
    }

    public async Task<SourceReport> FetchAsync(FetchRequest request, CancellationToken cancellationToken)
    {
        // A revision cannot be split. One that takes longer than the timeout would otherwise be asked for without end.
        int doublings = request.After > 0 ? Math.Min(_failedFetches++, MaxDoublings) : 0;
        SourceReport report = await channels.CallAsync(
            (member, options) => new StandbyClient(member).FetchAsync(request, options).ResponseAsync,
            request.WantsKeysHash ? HashTimeout : (CallTimeout * (1 << doublings)) + TimeSpan.FromMilliseconds(request.WaitMs),
            cancellationToken).ConfigureAwait(false);
        _failedFetches = 0;
        if (!report.Endpoints.All(static endpoint => endpoint.Length <= Sources.MaxEndpointLength && Sources.IsClientUrl(endpoint)))
        {
            // They would be stored, and shown to every user.
            report.Endpoints.Clear();
        }

        return report;
    }

    public Task ProbeWriteAsync(CancellationToken cancellationToken) => channels.CallAsync(
        static (member, options) => new KV.KVClient(member).TxnAsync(PromotionChecks.ProbeWrite(), options).ResponseAsync, CallTimeout, cancellationToken);

    public Task DownloadAsync(Stream destination, Action<long, long> progress, CancellationToken cancellationToken) => channels.CallAsync(
        async (member, options) =>
        {
            await CatchUpAsync(member, options).ConfigureAwait(false);
            return await SnapshotDownload.RunAsync(member, options, destination, progress).ConfigureAwait(false);
        },
        Timeout.InfiniteTimeSpan,
        cancellationToken);

    public Task<(uint Hash, long CompactRevision)> HashAsync(long revision, CancellationToken cancellationToken) => channels.CallAsync(
        async (member, options) =>
        {
            await CatchUpAsync(member, options).ConfigureAwait(false);
            var maintenance = new Maintenance.MaintenanceClient(member);
            HashKVResponse response = await maintenance.HashKVAsync(new HashKVRequest { Revision = revision }, options).ConfigureAwait(false);
            return (response.Hash, Math.Max(0, response.CompactRevision));
        },
        HashTimeout,
        cancellationToken);

    public Task AttachAsync(RemoteCluster standby, CancellationToken cancellationToken) => channels.CallAsync(
        (member, options) => new StandbyClient(member).AttachAsync(new AttachRequest { Standby = standby }, options).ResponseAsync, CallTimeout, cancellationToken);

    /// <summary>A demoted primary learns the outcome only from its successor. One that cannot ask would stay read-only after an abort.</summary>
    public async Task<IReadOnlyList<string>> PrepareTakeoverAsync(bool allowsDirectClients, CancellationToken cancellationToken)
    {
        var request = new CallBackRequest { StandbyClusterId = ownClusterId };
        StandbyStatus source = await channels.CallAsync(
            (member, options) => new StandbyClient(member).CallBackAsync(request, options).ResponseAsync, CallBackTimeout, cancellationToken).ConfigureAwait(false);
        return PromotionChecks.OfSource(source.State) is { } obstacle ? throw new SourceException(obstacle) : [];
    }

    public async Task<long> FenceAsync(StandbyCommand.Types.Demote demote, CancellationToken cancellationToken) => (await channels.CallAsync(
        (member, options) => new StandbyClient(member).DemoteAsync(demote, options).ResponseAsync, CallTimeout, cancellationToken).ConfigureAwait(false)).Revision;

    /// <summary>The source resumes when it sees the attempt aborted.</summary>
    public Task UnfenceAsync(ulong attempt, CancellationToken cancellationToken) => Task.CompletedTask;

    public ValueTask DisposeAsync()
    {
        channels.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>A snapshot and a hash are of the member's own state, which may be of an earlier epoch until a quorum has confirmed it.</summary>
    private static async Task CatchUpAsync(CallInvoker member, CallOptions options) =>
        await new StandbyClient(member)
            .StatusAsync(new StandbyStatusRequest { Linearizable = true }, options.WithDeadline(DateTime.UtcNow + CallTimeout)).ConfigureAwait(false);
}
