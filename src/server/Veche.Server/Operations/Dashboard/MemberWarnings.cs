using System.Globalization;
using Veche.Api.Replication;
using Veche.Server.Standby;

namespace Veche.Server.Dashboard;

/// <summary>What a member has measured of itself. Counts are since its start.</summary>
internal readonly record struct Measurements
{
    /// <summary>0 when not known, or when the data is in memory.</summary>
    public long FreeDiskBytes { get; init; }

    public double QuotaShare { get; init; }

    public double OpenFilesShare { get; init; }

    public bool IsForceNewClusterSet { get; init; }

    public long ShedWrites { get; init; }

    public long LostWrites { get; init; }

    public long Repairs { get; init; }

    public long LogSyncs { get; init; }

    /// <summary>Those that took more than half a second.</summary>
    public long SlowLogSyncs { get; init; }

    /// <summary>Of the archive's latest timeline, when there is an earlier one.</summary>
    public TimeSpan? LaterTimelineAge { get; init; }
}

/// <summary>What needs attention at a member that still serves. The thresholds and periods are those of the alerts in deploy/prometheus.</summary>
internal sealed class MemberWarnings(TimeProvider time)
{
    private const long MinFreeDiskBytes = 1_000_000_000;
    private const double MaxShare = 0.8;
    private const double MaxSlowSyncShare = 0.01;
    private static readonly TimeSpan ShortPeriod = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LongPeriod = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly Queue<(long At, Measurements Measured)> _history = new([(time.GetTimestamp(), default)]);

    /// <summary>Keeps counts for later comparison. Called with every sample.</summary>
    public void Record(Measurements now)
    {
        lock (_lock)
        {
            _history.Enqueue((time.GetTimestamp(), now));
            while (time.GetElapsedTime(_history.Peek().At) > LongPeriod)
            {
                _history.Dequeue();
            }
        }
    }

    /// <summary>One clause for each warning.</summary>
    public IEnumerable<string> Of(Measurements now)
    {
        (Measurements minutesAgo, Measurements hourAgo) = (Before(ShortPeriod), Before(LongPeriod));
        (bool Applies, FormattableString Text)[] warnings =
        [
            (now.FreeDiskBytes is > 0 and < MinFreeDiskBytes, $"its disk is almost full: {now.FreeDiskBytes >> 20} MiB are free"),
            (now.QuotaShare > MaxShare, $"the data takes {now.QuotaShare:0%} of the quota: compact, delete keys, or raise --quota-backend-bytes"),
            (now.OpenFilesShare > MaxShare, $"it has {now.OpenFilesShare:0%} of the allowed files open"),
            (now.IsForceNewClusterSet, $"force-new-cluster is still set: restart it without that setting"),
            (now.ShedWrites > minutesAgo.ShedWrites, $"it is overloaded, and refused {now.ShedWrites - minutesAgo.ShedWrites} writes in the last 5 minutes"),
            (now.SlowLogSyncs - minutesAgo.SlowLogSyncs > MaxSlowSyncShare * (now.LogSyncs - minutesAgo.LogSyncs),
                $"its disk is slow: more than 1% of the log's syncs in the last 5 minutes took over 0.5 s"),
            (now.LostWrites > hourAgo.LostWrites, $"acknowledged writes were rolled back in the last hour: see veche rollback list"),
            (now.Repairs > hourAgo.Repairs, $"damaged data was found and repaired in the last hour: check its disk and memory"),
            (now.LaterTimelineAge < LongPeriod, $"the archive began a new timeline in the last hour, and may have a gap: see veche backup verify"),
        ];
        return warnings.Where(static warning => warning.Applies).Select(static warning => warning.Text.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>The same for the cluster's role. A standby that does not follow at all is more than a warning.</summary>
    public static IEnumerable<string> Of(StandbyStatus status)
    {
        if (status.WhyNotFollowing() is null && status.IsFarBehind())
        {
            yield return $"it is {status.Lag.Describe()} its source";
        }

        if (status.RollbackFiles.Count > 0)
        {
            yield return "it keeps writes that the new primary lacks: see veche rollback list";
        }
    }

    /// <summary>The oldest record within a period, or else the newest.</summary>
    private Measurements Before(TimeSpan period)
    {
        lock (_lock)
        {
            return _history.FirstOrDefault(record => time.GetElapsedTime(record.At) <= period, _history.Last()).Measured;
        }
    }
}
