using System.Globalization;
using Veche.Api.Members;

namespace Veche.Cli.Doctor;

/// <summary>Snapshots and the archive, by what the members report. Only <c>veche backup verify</c> reads the archive itself.</summary>
internal static class BackupCheck
{
    private const string Subject = "backups";
    private const string SeeLog = "the members' logs say why: \"the archive cannot be written\"";

    /// <summary>How much of the last changes an archive may lack.</summary>
    private const double MaxLagSeconds = 300;

    /// <summary>A gap cannot be fixed. It asks for attention for a week, and is only mentioned after that.</summary>
    private const double RecentGapSeconds = 7 * 24 * 3600;

    public static Finding Of(Patient patient) =>
        patient.Max("veche_archive_timestamp_seconds") is { } archivedAt ? Failure(patient) ?? WithPlace(patient, Progress(patient, archivedAt))
        : Checkup.Total(patient, "etcd_disk_backend_snapshot_duration_seconds_count") > 0
            ? new Finding(Subject, Verdict.Fine, "a snapshot was saved since the members were started")
        : Checkup.Measured(patient, "etcd_server_has_leader", Subject, string.Empty) is { Verdict: Verdict.Unknown } unknown ? unknown
        : new Finding(
            Subject,
            Verdict.Look,
            "no snapshot was saved since the members were started",
            "`veche snapshot save FILE` every day, and keep it elsewhere; or --veche-archive, which keeps every change");

    private static Finding? Failure(Patient patient) =>
        NamesWith(patient, "veche_archive_missing_timelines") is { Length: > 0 } apart ? new Finding(
            Subject,
            Verdict.Wrong,
            $"the members do not share one archive: that of {apart} lacks what others wrote",
            "set --veche-archive to one place that all members reach, and copy each member's archive into it")
        : NamesWith(patient, "veche_archive_failing") is { Length: > 0 } failing
            ? new Finding(Subject, Verdict.Wrong, $"the archive cannot be written at {failing}", SeeLog)
        : patient.Max("veche_archive_unconfirmed") > 0 ? new Finding(
            Subject,
            Verdict.Wrong,
            "this cluster took the archive over at another address, so restores and standbys treat it as a possible clone",
            "`veche backup verify ARCHIVE` prints the command that confirms it; a clone needs another --veche-archive")
        : null;

    private static Finding WithPlace(Patient patient, Finding progress)
    {
        DescribeReply[] writers = [.. patient.Answering.Select(static member => member.Status.More!).Where(static more => more is { Archive.Length: > 0 })];
        if (progress.Verdict != Verdict.Fine || writers.Length == 0)
        {
            return progress;
        }

        return Array.Find(writers, static more => more.ArchiveIsInDataDirectory) is { } inside
            ? new Finding(Subject, Verdict.Look, $"the archive {inside.Archive} would be lost with its data directory", "set --veche-archive to other storage")
            : progress with { Why = $"{progress.Why}, in {string.Join(" and ", writers.Select(static more => more.Archive).Distinct())}" };
    }

    private static Finding Progress(Patient patient, double archivedAt)
    {
        TimeSpan clockAhead = patient.Answering.Select(static member => member.ClockAhead).OfType<TimeSpan>().DefaultIfEmpty().Min();
        double now = (DateTimeOffset.UtcNow + clockAhead - DateTimeOffset.UnixEpoch).TotalSeconds;
        if (!patient.Answering.Any(static member => member.Status.TakesPart))
        {
            return new Finding(Subject, Verdict.Unknown, "no member with a leader answers, so the archive may lack committed writes");
        }

        if (archivedAt == 0)
        {
            double firstStart = patient.Answering.Min(static member => member.Metrics?.Sum("process_start_time_seconds")) ?? 0;
            return now - firstStart < MaxLagSeconds && Checkup.Total(patient, "veche_archive_failures_total") == 0
                ? new Finding(Subject, Verdict.Unknown, "the members have only just started, and have not reported on the archive yet", "ask again in a minute")
                : new Finding(Subject, Verdict.Wrong, "nothing is known to be in the archive", SeeLog);
        }

        if (patient.Max("etcd_server_proposals_applied_total") > patient.Max("veche_archive_index") && now - archivedAt >= MaxLagSeconds)
        {
            return new Finding(Subject, Verdict.Wrong, $"nothing has been archived since {Time(archivedAt)}", SeeLog);
        }

        return patient.Max("veche_archive_refused_claims") > 0
            ? new Finding(Subject, Verdict.Look, "a second cluster was kept out of the archive", "`veche backup verify ARCHIVE` names it")
            : Timelines(patient, archivedAt, now);
    }

    private static Finding Timelines(Patient patient, double archivedAt, double now)
    {
        double?[] starts = [.. patient.Answering.Select(static member => member.Metrics?.Sum("veche_archive_timeline_start_seconds"))];
        double start = starts.Max() ?? 0;

        // A fork or a new key starts a timeline too, and the count of gaps does not survive a restart.
        bool hasGap = Checkup.Total(patient, "veche_archive_gaps_total") > 0;
        bool mayHaveGap = hasGap || patient.Max("veche_archive_timelines") > 1;
        string gap = $"the archive {(hasGap ? "has" : "may have")} a gap before {Time(start)}, and has every change from then through {Time(archivedAt)}";
        return mayHaveGap && now - start < RecentGapSeconds
                ? new Finding(Subject, Verdict.Look, gap, "`veche backup verify ARCHIVE` shows which points in time can be restored")
            : starts.Min() != starts.Max() ? new Finding(
                Subject,
                Verdict.Unknown,
                "the members do not all see the latest timeline of the archive",
                "ask again after --veche-archive-interval; if it stays so, look for \"archive\" in their logs")
            : mayHaveGap ? new Finding(Subject, Verdict.Fine, gap)
            : new Finding(Subject, Verdict.Fine, $"the members have archived every change through {Time(archivedAt)}");
    }

    private static string NamesWith(Patient patient, string metric) =>
        string.Join(", ", patient.Answering.Where(member => member.Metrics?.Sum(metric) > 0).Select(static member => member.Name));

    private static string Time(double seconds) =>
        DateTimeOffset.UnixEpoch.AddSeconds(seconds).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
