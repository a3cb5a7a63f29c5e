using System.Diagnostics;
using System.Diagnostics.Metrics;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding;

/// <summary>What one replica measures. Commands and state are in none of it: they may be secret.</summary>
internal sealed class ReplicaMeter : IDisposable
{
    private static readonly string? Version = typeof(ReplicaMeter).Assembly.GetName().Version?.ToString(3);
    private static readonly ActivitySource Source = new(ReplicaTelemetry.ActivitySourceName, Version);

    private readonly Meter _meter = new(ReplicaTelemetry.MeterName, Version);
    private readonly KeyValuePair<string, object?> _replica;
    private readonly Histogram<double> _proposals;

    /// <param name="name">Of the replica, as the attribute <c>veche.replica</c>.</param>
    /// <param name="member">The running member; null before and after.</param>
    /// <param name="typed">Its state machine, if that has versions.</param>
    /// <param name="archive">Null while it has none.</param>
    public ReplicaMeter(string name, Func<ReplicaHost?> member, TypedStateMachine? typed, Func<EmbeddedArchive?>? archive = null)
    {
        _replica = new KeyValuePair<string, object?>("veche.replica", name);
        _proposals = _meter.CreateHistogram(
            "veche.replica.proposal.duration",
            "s",
            "From proposing a command to its answer.",
            tags: null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });
        Gauge("veche.replica.leads", "1", "1 while this member leads, else 0.", static host => host is { Failure: null, Status.Role: Role.Leader } ? 1 : 0);
        Gauge("veche.replica.term", "{term}", "The member's term.", static host => host.Status.Term);
        Gauge("veche.replica.committed", "{entry}", "Last index known to be committed.", static host => host.Status.CommitIndex);
        Gauge("veche.replica.applied", "{entry}", "Last index applied to the state machine.", static host => host.Status.AppliedIndex);
        Gauge("veche.replica.failed", "1", "1 when the member has stopped itself, else 0.", static host => host.Failure is null ? 0 : 1);
        Gauge("veche.replica.version", "1", "The version of the rules in force.", _ => typed?.ActiveVersion ?? 1);
        Gauge("veche.replica.state.agreed", "{entry}", "Last index at which the state was equal to a majority's.", static host => host.Agreement.AgreedIndex);
        Gauge("veche.replica.state.differs", "1", "1 while the state differs from the majority's, or no state has a majority; else 0.", static host =>
            (host.Agreement.Differs ?? host.Agreement.NoMajority) is null ? 0 : 1);
        _meter.CreateObservableCounter(
            "veche.replica.state.repairs", () => Measure(static host => host.Agreement.Repairs), "{repair}", "States replaced because they differed.");
        Counter("veche.replica.leader_changes", "{change}", "How often a different leader was seen.", static metrics => metrics.LeaderChanges);
        Counter("veche.replica.log.syncs", "{sync}", "Syncs of the log.", static metrics => metrics.LogSyncSeconds.Count);
        Counter("veche.replica.log.sync.time", "s", "Time spent in syncs of the log.", static metrics => metrics.LogSyncSeconds.SumSeconds);
        Counter("veche.replica.snapshots.saved", "{snapshot}", "Snapshots, or commits of a durable state.", static metrics => metrics.SaveSeconds.Count);
        Counter("veche.replica.snapshots.save.time", "s", "Time spent in saving them.", static metrics => metrics.SaveSeconds.SumSeconds);
        Counter("veche.replica.snapshots.sent", "{snapshot}", "Snapshots sent to other members.", static metrics =>
            metrics.Peers.Sum(static peer => peer.SnapshotsSent.Succeeded));
        Counter("veche.replica.snapshots.received", "{snapshot}", "Snapshots received from other members.", static metrics =>
            metrics.Peers.Sum(static peer => peer.SnapshotsReceived.Succeeded));
        Lag("veche.replica.follower.lag", "{entry}", "At the leader, the entries that each other member lacks.", static (peer, last) => last - peer.Match);
        Lag("veche.replica.follower.lag.size", "By", "The size of those entries, as far as the log has them.", static (peer, _) => peer.LagBytes);
        Lag("veche.replica.follower.lag.time", "s", "The age of the oldest of those entries.", static (peer, _) => peer.LagTime.TotalSeconds);
        _meter.CreateObservableGauge<double>(
            "veche.replica.archive.lag",
            () => archive?.Invoke() is { } kept ? [new(kept.Lag.TotalSeconds, _replica)] : [],
            "s",
            "For how long the archive has lacked an entry.");

        void Gauge(string instrument, string unit, string description, Func<ReplicaHost, long> value) =>
            _meter.CreateObservableGauge(instrument, () => Measure(value), unit, description);

        void Counter<T>(string instrument, string unit, string description, Func<ReplicaMetrics, T> value)
            where T : struct => _meter.CreateObservableCounter(instrument, () => Measure(host => value(host.Metrics)), unit, description);

        IEnumerable<Measurement<T>> Measure<T>(Func<ReplicaHost, T> value)
            where T : struct => member() is { } host ? [new Measurement<T>(value(host), _replica)] : [];

        void Lag<T>(string instrument, string unit, string description, Func<FollowerStatus, long, T> value)
            where T : struct => _meter.CreateObservableGauge(instrument, () => MeasureLags(value), unit, description);

        IEnumerable<Measurement<T>> MeasureLags<T>(Func<FollowerStatus, long, T> value)
            where T : struct => member() is { Failure: null, Status: var status }
            ? status.Followers.Select(follower =>
                new Measurement<T>(value(follower, status.LastIndex), _replica, new("veche.member", $"{follower.Id.Value}")))
            : [];
    }

    /// <summary>Null while nobody listens.</summary>
    public Activity? StartProposal(ICommand? command) => Source.HasListeners()
        ? Source.StartActivity(command is null ? "propose" : $"propose {command.GetType().Name}", ActivityKind.Internal, default(ActivityContext), [_replica])
        : null;

    public void Proposed(long startedAt, Activity? activity, Exception? failure)
    {
        var tags = new TagList { _replica };
        if (failure is not null)
        {
            string type = failure is RefusedException refused ? refused.Reason.ToString() : failure.GetType().Name;
            tags.Add("error.type", type);
            activity?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", type);
        }

        _proposals.Record(Stopwatch.GetElapsedTime(startedAt).TotalSeconds, tags);
    }

    public void Dispose() => _meter.Dispose();
}
