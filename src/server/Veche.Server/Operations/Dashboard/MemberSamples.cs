using System.Diagnostics;
using Veche.Api.Members;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Server.Admission;
using Veche.Server.Http;
using Veche.Server.Membership;
using Veche.Server.Writes;

namespace Veche.Server.Dashboard;

/// <summary>What this member was and did in the last hour, for whoever looks at the cluster.</summary>
internal sealed class MemberSamples(MemberContext member, ArchiveWriter? archive, WriteAdmission admission, WriteMetrics writeMetrics)
{
    /// <summary>An hour, with one every five seconds.</summary>
    public const int Kept = 720;

    private readonly Lock _lock = new();
    private readonly Queue<Sample> _samples = new();
    private readonly MemberWarnings _warnings = new(TimeProvider.System);
    private long _takenAt = Stopwatch.GetTimestamp();
    private int[]? _writes;
    private int[]? _reads;
    private long? _ledTerm;

    public ClientLoads Loads { get; } = new();

    /// <summary>Takes one more. Called by one thread at a time.</summary>
    public void Take()
    {
        int[] writes = Loads.Writes.Read();
        int[] reads = Loads.Reads.Read();
        CallLoad written = CallTimes.Between(_writes ?? new int[writes.Length], writes);
        CallLoad read = CallTimes.Between(_reads ?? new int[reads.Length], reads);
        long takenAt = Stopwatch.GetTimestamp();
        MemberStatus status = member.Host.Status;

        // A member that is started finds a leader, and has seen no election.
        bool isElected = !status.Leader.IsNone && status.Term > (_ledTerm ?? long.MaxValue);
        var sample = new Sample
        {
            AtMs = NowMs(),
            SpanMs = (int)Stopwatch.GetElapsedTime(_takenAt, takenAt).TotalMilliseconds,
            Writes = written.Calls,
            WriteP50Us = written.HalfUs,
            WriteP99Us = written.MostUs,
            Reads = read.Calls,
            ReadP50Us = read.HalfUs,
            ReadP99Us = read.MostUs,
            Elections = isElected ? 1 : 0,
            Committed = status.CommitIndex,
            Applied = status.AppliedIndex,
            DataBytes = member.Store.UsedBytes,
            FreeDiskBytes = FreeDiskBytes,
            MemoryBytes = Environment.WorkingSet,
            Leases = member.Store.LeaseCount,
            Watches = (int)member.Watches.WatcherCount,
            Alarms = member.Store.Alarms.Count,
        };
        _warnings.Record(Measure());
        (_writes, _reads, _takenAt) = (writes, reads, takenAt);
        _ledTerm = isElected ? status.Term : _ledTerm ?? status.Term;
        lock (_lock)
        {
            if (_samples.Count == Kept)
            {
                _samples.Dequeue();
            }

            _samples.Enqueue(sample);
        }
    }

    /// <summary>How this member is now, and what was sampled after a moment, by its own clock.</summary>
    public MemberReport Report(long sinceMs)
    {
        MemberStatus status = member.Host.Status;
        var report = new MemberReport
        {
            Id = member.Identity.Self.Value,
            Now = new MemberNow
            {
                AtMs = NowMs(),
                Leader = status.Leader.Value,
                Term = status.Term,
                Committed = status.CommitIndex,
                Applied = status.AppliedIndex,
                BehindWitnesses = { status.BehindWitnesses.Select(static voter => voter.Value) },
                Trouble = member.Health.WhyFails(HealthCheck.Dashboard) ?? string.Empty,
                Errors = { member.Health.Failures(HealthCheck.Status) },
                Warnings = { _warnings.Of(Measure() with { OpenFilesShare = ProcessMetrics.OpenFilesShare() }), MemberWarnings.Of(member.ReadStandbyStatus()) },
                Version = MemberVersion.Own.Veche,
                EtcdVersion = member.Options.ReportedEtcdVersion,
                DataBytes = member.Store.UsedBytes,
                QuotaBytes = member.QuotaBytes == long.MaxValue ? 0 : member.QuotaBytes,
                FreeDiskBytes = FreeDiskBytes,
                MemoryBytes = Environment.WorkingSet,
                Keys = member.Store.Keys,
                Leases = member.Store.LeaseCount,
                Watches = member.Watches.WatcherCount,
                ElectionTimeoutMs = member.Options.ElectionTimeoutMs,
                Certificates = { member.Certificates.At(DateTimeOffset.UtcNow) },
            },
        };
        if (archive is not null)
        {
            report.Now.Archive = new ArchiveView
            {
                Through = archive.Through,
                AtMs = archive.TimeMs,
                Trouble = archive.Trouble ?? string.Empty,
                Gaps = archive.Gaps,
                Timeline = archive.Timeline?.Id ?? string.Empty,
                MissingTimelines = archive.MissingTimelines,
            };
        }

        lock (_lock)
        {
            report.Samples.AddRange(_samples.Where(sample => sample.AtMs > sinceMs));
        }

        return report;
    }

    public static long NowMs() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    private long FreeDiskBytes => member.Options.Memory ? 0 : member.Metrics.FreeDiskBytes;

    /// <summary>All but the open files, which are too expensive to count at rest.</summary>
    private Measurements Measure()
    {
        DurationHistogram syncs = member.Metrics.LogSyncSeconds;
        long SyncsAbove(double seconds) => Enumerable.Range(0, syncs.Buckets + 1).Where(bucket => syncs.BoundSeconds(bucket) / 2 > seconds).Sum(syncs.CountOf);
        return new Measurements
        {
            FreeDiskBytes = FreeDiskBytes,
            QuotaShare = (double)member.Store.UsedBytes / member.QuotaBytes,
            IsForceNewClusterSet = member.Options.ForceNewCluster || member.Options.ForceNewClusterIsUsedUp,
            ShedWrites = admission.RefusedForRoom + admission.RefusedForShare + admission.RefusedForBacklog,
            LostWrites = writeMetrics.Lost + member.Metrics.UnattendedRefused,
            Repairs = member.Guard.Repairs + member.Metrics.LogRepairs,
            LogSyncs = SyncsAbove(0),
            SlowLogSyncs = SyncsAbove(0.5),
            LaterTimelineAge = archive is { Timelines: > 1, Timeline: { } latest } ? TimeSpan.FromMilliseconds(NowMs() - latest.BeganMs) : null,
        };
    }
}
