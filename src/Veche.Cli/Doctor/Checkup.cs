using System.Globalization;
using Veche.Api.Members;
using Veche.Cli.Status;

namespace Veche.Cli.Doctor;

/// <summary>What is looked at, and what is said about it. Decides only: what is known comes from outside.</summary>
internal static class Checkup
{
    private const double Mib = 1 << 20;

    /// <summary>Every check, in the order in which a person should read them.</summary>
    private static readonly Func<Patient, Finding>[] Checks =
    [
        Health, Size, Zones, Alarms, Damage, LostWrites, Elections, Versions, Clocks, RoundTrips, DiskLatency, DiskSpace, Quota, History, OpenFiles,
        ClientEncryption, PeerEncryption, Users, Backups, WeakWrites, ForceSetting,
    ];

    public static IReadOnlyList<Finding> Of(Patient patient) => [.. Checks.Select(check => check(patient))];

    private static Finding Health(Patient patient)
    {
        string[] ill = [.. patient.Members
            .Where(static member => !member.Status.TakesPart)
            .Select(static member => $"{member.Name} ({member.Status.Error ?? "no leader"})")];
        return ill.Length == 0
            ? new Finding("members", Verdict.Fine, $"all {patient.Members.Count} answer and know a leader")
            : new Finding(
                "members",
                Verdict.Wrong,
                $"unhealthy: {string.Join(", ", ill)}",
                "start those that are down; `veche member replace` puts another in the place of one that is gone");
    }

    private static Finding Size(Patient patient)
    {
        int voters = patient.Members.Count(static member => !member.Status.IsLearner);
        return voters switch
        {
            1 =>
                new Finding(
                    "size",
                    Verdict.Look,
                    "one member: when it is down, everything is, and its disk is the only copy",
                    "add two more (`veche member add`) for what matters"),
            _ when voters % 2 == 0 =>
                new Finding(
                    "size", Verdict.Look, $"{voters} members vote, and {(voters - 1) / 2} may fail: one less would do as well", "add one, or remove one"),
            > 7 =>
                new Finding(
                    "size", Verdict.Look, $"{voters} members vote: each write waits for {(voters / 2) + 1}", "five are enough; make the others learners"),
            _ => new Finding("size", Verdict.Fine, $"{voters} members vote, {(voters - 1) / 2} may fail"),
        };
    }

    private static Finding Zones(Patient patient)
    {
        MemberView[] voters = [.. patient.Answering
            .Select(static member => member.Status.More)
            .FirstOrDefault(static more => more is not null)?.Members.Where(static member => !member.IsLearner) ?? []];
        if (voters.Length < 3 || Array.TrueForAll(voters, static member => member.Zone.Length == 0))
        {
            return new Finding(
                "zones",
                Verdict.Unknown,
                "the members do not say where they are",
                voters.Length < 3 ? null : "`--veche-zone` names a member's zone, and `veche plan` says what may fail");
        }

        IGrouping<string, MemberView> largest = voters.GroupBy(static member => member.Zone, StringComparer.Ordinal).MaxBy(static zone => zone.Count())!;
        return largest.Count() > (voters.Length - 1) / 2
            ? new Finding(
                "zones",
                Verdict.Look,
                $"{largest.Count()} of {voters.Length} voters are in zone '{largest.Key}': without it nothing can be written",
                "spread them over three zones")
            : new Finding("zones", Verdict.Fine, "any one zone may fail");
    }

    private static Finding Alarms(Patient patient) => patient.Alarms is null ? new Finding("alarms", Verdict.Unknown, "no member says")
        : patient.Alarms.Count == 0
        ? new Finding("alarms", Verdict.Fine, "none")
        : new Finding(
            "alarms", Verdict.Wrong, string.Join(", ", patient.Alarms), "docs/operations.md says what each means; `veche alarm disarm` when it is over");

    private static Finding Damage(Patient patient)
    {
        string[] damaged = Named(patient, static metrics => metrics.Sum("veche_state_quarantined") > 0 || metrics.Sum("veche_member_recovering") > 0);
        string[] mended = Named(patient, static metrics => metrics.Sum("veche_state_repairs_total") > 0 || metrics.Sum("veche_log_repairs_total") > 0);
        return damaged.Length > 0
            ? new Finding("data", Verdict.Wrong, $"damaged at {string.Join(", ", damaged)}, and being replaced by the others'", "look at the disk")
            : mended.Length > 0 ? new Finding(
                "data", Verdict.Look, $"was damaged at {string.Join(", ", mended)}, and is whole again", "look at the disk before it happens again")
            : Measured(patient, "veche_state_quarantined", "data", "no member has found damage");
    }

    private static Finding ForceSetting(Patient patient) =>
        Named(patient, static metrics => metrics.Sum("veche_force_new_cluster_set") > 0) is { Length: > 0 } forced
            ? new Finding(
                "settings",
                Verdict.Look,
                $"force-new-cluster is still set at {string.Join(", ", forced)}",
                "remove it and restart the member; until then that member cannot be forced again")
            : Measured(patient, "veche_force_new_cluster_set", "settings", "no member runs with force-new-cluster");

    private static Finding LostWrites(Patient patient)
    {
        double lost = Total(patient, "veche_acknowledged_writes_lost_total");
        return lost > 0
            ? new Finding(
                "failovers",
                Verdict.Wrong,
                $"{Number(lost)} writes were lost that had been acknowledged below majority",
                "`veche rollback list` shows them; let writes that matter wait for majority")
            : Measured(patient, "veche_state_quarantined", "failovers", "took back no acknowledged write since the members were started");
    }

    private static Finding Elections(Patient patient)
    {
        double perHour = patient.Answering.Select(static member => member.Metrics).OfType<Metrics>().Select(static metrics =>
        {
            double hours = (DateTimeOffset.UtcNow.ToUnixTimeSeconds() - (metrics.Sum("process_start_time_seconds") ?? 0)) / 3600;
            return ((metrics.Sum("etcd_server_leader_changes_seen_total") ?? 0) - 1) / Math.Max(1, hours);
        }).DefaultIfEmpty(0).Max();
        return perHour > 2
            ? new Finding(
                "elections",
                Verdict.Look,
                $"{Number(perHour)} an hour: each stops writes for a moment",
                "look at disk latency and round trips below, and at how busy the machines are")
            : Measured(patient, "etcd_server_leader_changes_seen_total", "elections", "hardly any");
    }

    private static Finding Versions(Patient patient)
    {
        return ClusterSummary.VersionsOf([.. patient.Answering.Select(static member => member.Status)]) is { } different
            ? new Finding("versions", Verdict.Look, different, "finish the upgrade")
            : patient.Answering.Count == 0 ? new Finding("versions", Verdict.Unknown, "no member answers")
            : new Finding("versions", Verdict.Fine, $"all members speak as etcd {patient.Answering[0].Status.Response!.Version}");
    }

    private static Finding Clocks(Patient patient)
    {
        TimeSpan[] clocks = [.. patient.Answering.Select(static member => member.ClockAhead).OfType<TimeSpan>().Order()];
        return clocks.Length == 0 ? new Finding("clocks", Verdict.Unknown, "no member says what time it is")
            : (clocks[^1] - clocks[0]).TotalSeconds > 2 ? new Finding(
                "clocks",
                Verdict.Look,
                $"up to {Number((clocks[^1] - clocks[0]).TotalSeconds)} s apart",
                "let chrony or systemd-timesyncd set them: certificates, tokens and logs rest on them")
            : new Finding("clocks", Verdict.Fine, "agree within two seconds");
    }

    private static Finding RoundTrips(Patient patient)
    {
        double? slowest = Slowest(patient, "etcd_network_peer_round_trip_time_seconds");
        return slowest is null ? new Finding("round trips", Verdict.Unknown, patient.Members.Count == 1 ? "there is one member" : "not measured yet")
            : slowest > 0.1 ? new Finding(
                "round trips",
                Verdict.Look,
                $"one in a hundred between members takes {Seconds(slowest.Value)}",
                "set --heartbeat-interval to at least that, and --election-timeout to ten times as much")
            : new Finding("round trips", Verdict.Fine, $"99 of 100 between members take at most {Seconds(slowest.Value)}");
    }

    private static Finding DiskLatency(Patient patient)
    {
        MemberExam? worst = patient.Answering.MaxBy(static member => member.Metrics?.Quantile("etcd_disk_wal_fsync_duration_seconds", 0.99));
        double? slowest = Slowest(patient, "etcd_disk_wal_fsync_duration_seconds");
        return slowest is null ? new Finding("disk latency", Verdict.Unknown, "not measured")
            : slowest > 0.1 ? new Finding(
                "disk latency",
                Verdict.Wrong,
                $"one in a hundred writes takes {Seconds(slowest.Value)} to be durable at {worst!.Name}",
                "give the log an SSD of its own: `--wal-dir`")
            : slowest > 0.025 ? new Finding(
                "disk latency",
                Verdict.Look,
                $"one in a hundred writes takes {Seconds(slowest.Value)} to be durable at {worst!.Name}",
                "an SSD takes a few milliseconds; does another program use the disk?")
            : new Finding("disk latency", Verdict.Fine, $"99 of 100 writes are durable within {Seconds(slowest.Value)}");
    }

    private static Finding DiskSpace(Patient patient)
    {
        (string Name, double Bytes)[] free = [.. patient.Answering
            .Select(static member => (member.Name, member.Metrics?.Sum("veche_disk_free_bytes") ?? -1))
            .Where(static disk => disk.Item2 >= 0)];
        (string name, double least) = free.DefaultIfEmpty().MinBy(static disk => disk.Bytes);
        return free.Length == 0 ? new Finding("disk space", Verdict.Unknown, "the members do not say")
            : least < 128 * Mib ? new Finding(
                "disk space",
                Verdict.Wrong,
                $"{StatusRows.Bytes((long)least)} are free at {name}, which refuses writes",
                "make room there: it goes on by itself")
            : least < 1024 * Mib ? new Finding(
                "disk space", Verdict.Look, $"{StatusRows.Bytes((long)least)} are free at {name}", "make room: below 128 MiB a member refuses writes")
            : new Finding("disk space", Verdict.Fine, $"at least {StatusRows.Bytes((long)least)} are free");
    }

    private static Finding Quota(Patient patient)
    {
        double used = patient.Answering
            .Select(static member =>
                member.Metrics is { } metrics && metrics.Sum("etcd_server_quota_backend_bytes") is > 0 and double quota
                    ? (metrics.Sum("etcd_mvcc_db_total_size_in_use_in_bytes") ?? 0) / quota
                    : 0)
            .DefaultIfEmpty(0)
            .Max();
        return used > 0.8
            ? new Finding(
                "quota",
                used >= 1 ? Verdict.Wrong : Verdict.Look,
                $"{Number(100 * used)}% are used up",
                "compact, delete, or raise --quota-backend-bytes; at 100% writes are refused")
            : Measured(patient, "etcd_server_quota_backend_bytes", "quota", $"{Number(100 * used)}% are used");
    }

    private static Finding History(Patient patient)
    {
        double kept = patient.Answering
            .Select(static member =>
                (member.Metrics?.Sum("etcd_debugging_mvcc_current_revision") - member.Metrics?.Sum("etcd_debugging_mvcc_compact_revision")) ?? 0)
            .DefaultIfEmpty(0)
            .Max();
        return kept > 1_000_000
            ? new Finding("history", Verdict.Look, $"{Number(kept)} revisions are kept", "--auto-compaction-retention=1h keeps an hour's")
            : Measured(patient, "etcd_debugging_mvcc_current_revision", "history", $"{Number(kept)} revisions are kept");
    }

    private static Finding OpenFiles(Patient patient)
    {
        (string name, double used) = patient.Answering
            .Select(static member => (member.Name, (member.Metrics?.Sum("process_open_fds") / member.Metrics?.Sum("process_max_fds")) ?? 0))
            .DefaultIfEmpty()
            .MaxBy(static member => member.Item2);
        return used > 0.8
            ? new Finding(
                "open files",
                Verdict.Look,
                $"{name} has {Number(100 * used)}% of those that it may",
                "raise the limit (LimitNOFILE= in the unit), or find out who keeps so many connections")
            : Measured(patient, "process_open_fds", "open files", "far from the limit");
    }

    private static Finding ClientEncryption(Patient patient) =>
        Encryption(
            patient,
            "encryption for clients",
            patient.Members.SelectMany(static member => member.Status.Member?.ClientURLs ?? [member.Status.Endpoint]),
            "--cert-file and --key-file, and https in --listen-client-urls");

    private static Finding PeerEncryption(Patient patient) =>
        Encryption(
            patient,
            "encryption between members",
            patient.Members.SelectMany(static member => member.Status.Member?.PeerURLs ?? []),
            "--peer-cert-file, --peer-key-file and --peer-trusted-ca-file, and https in the peer URLs");

    private static Finding Encryption(Patient patient, string subject, IEnumerable<string> urls, string advice)
    {
        string? plain = urls.FirstOrDefault(static url => url.StartsWith("http:", StringComparison.Ordinal));
        return plain is null ? new Finding(subject, Verdict.Fine, "on")
            : patient.IsLocal ? new Finding(subject, Verdict.Fine, "off, and only this machine reaches the members")
            : new Finding(subject, Verdict.Wrong, $"off: anyone on the network path to {plain} can read and change everything", advice);
    }

    private static Finding Users(Patient patient) => patient switch
    {
        { HasUsers: true } => new Finding("users", Verdict.Fine, "authentication is on"),
        { HasUsers: null } => new Finding("users", Verdict.Unknown, "no member says whether authentication is on"),
        { IsLocal: true } => new Finding("users", Verdict.Fine, "authentication is off, and only this machine reaches the members"),
        _ =>
            new Finding(
                "users",
                Verdict.Look,
                "authentication is off: any client that reaches a member may do everything",
                "docs/auth.md; certificates of clients (--client-cert-auth) keep strangers out, too"),
    };

    /// <summary>How much of the last changes an archive may lack.</summary>
    private const double ArchiveLagSeconds = 300;

    private static Finding Backups(Patient patient) => Archived(patient) ?? (Total(patient, "etcd_disk_backend_snapshot_duration_seconds_count") > 0
        ? new Finding("backups", Verdict.Fine, "a snapshot was saved since the members were started")
        : Measured(patient, "etcd_server_has_leader", "backups", string.Empty) is { Verdict: Verdict.Unknown } unknown ? unknown
        : new Finding(
            "backups",
            Verdict.Look,
            "no snapshot was saved since the members were started",
            "`veche snapshot save FILE` every day, and keep it elsewhere; or --veche-archive, which keeps every change"));

    /// <summary>Null when there is no archive.</summary>
    private static Finding? Archived(Patient patient)
    {
        if (patient.Answering.Max(static member => member.Metrics?.Sum("veche_archive_timestamp_seconds")) is not { } archived)
        {
            return null;
        }

        string[] apart = [.. patient.Answering
            .Where(static member => member.Metrics?.Sum("veche_archive_missing_timelines") > 0)
            .Select(static member => member.Name)];
        if (apart.Length > 0)
        {
            return new Finding(
                "backups",
                Verdict.Wrong,
                $"the members do not share one archive: that of {string.Join(", ", apart)} lacks what others wrote",
                "set --veche-archive to one place that all members reach, and copy each member's archive into it");
        }

        double behind = (patient.Answering.Max(static member => member.Metrics?.Sum("etcd_server_proposals_applied_total")) ?? 0)
            - (patient.Answering.Max(static member => member.Metrics?.Sum("veche_archive_index")) ?? 0);
        TimeSpan clockAhead = patient.Answering.Select(static member => member.ClockAhead).OfType<TimeSpan>().DefaultIfEmpty().Min();
        double age = (DateTimeOffset.UtcNow + clockAhead - DateTimeOffset.UnixEpoch).TotalSeconds - archived;
        bool isCurrent = behind <= 0 || age < ArchiveLagSeconds;
        double?[] timelines = [.. patient.Answering.Select(static member => member.Metrics?.Sum("veche_archive_timeline_start_seconds"))];
        if (isCurrent && timelines.Min() != timelines.Max())
        {
            return new Finding(
                "backups",
                Verdict.Unknown,
                "the members do not all see the latest timeline of the archive",
                "ask again after --veche-archive-interval; if it stays so, look for \"archive\" in their logs");
        }

        return isCurrent
            ? new Finding(
                "backups", Verdict.Fine, $"the archive holds everything through {DateTimeOffset.UnixEpoch.AddSeconds(archived):yyyy-MM-dd'T'HH:mm:ss'Z'}")
            : archived == 0 ? new Finding(
                "backups", Verdict.Wrong, "nothing is known to be in the archive", "the leader's log says why: \"the archive cannot be written\"")
            : new Finding(
                "backups",
                Verdict.Wrong,
                $"the archive has got nothing since {DateTimeOffset.UnixEpoch.AddSeconds(archived):yyyy-MM-dd'T'HH:mm:ss'Z'}",
                "the leader's log says why: \"the archive cannot be written\"");
    }

    private static Finding WeakWrites(Patient patient)
    {
        double weak = Total(patient, "veche_writes_total", "concern=\"none", "concern=\"leader", "concern=\"majority-memory");
        return weak > 0
            ? new Finding(
                "write concerns",
                Verdict.Look,
                $"{Number(weak)} writes did not wait until a majority had them on disk: a failover or a power failure may lose such ones",
                "see docs/semantics.md; fine for what can be made anew")
            : Measured(patient, "veche_state_quarantined", "write concerns", "every write waited for a majority");
    }

    /// <summary>Fine, when at least one member has what it was judged by.</summary>
    private static Finding Measured(Patient patient, string metric, string subject, string why) =>
        patient.Answering.Any(member => member.Metrics?.Sum(metric) is not null)
            ? new Finding(subject, Verdict.Fine, why)
            : new Finding(subject, Verdict.Unknown, "no member shows its metrics");

    private static string[] Named(Patient patient, Func<Metrics, bool> isSo) =>
        [.. patient.Answering.Where(member => member.Metrics is { } metrics && isSo(metrics)).Select(static member => member.Name)];

    private static double Total(Patient patient, string metric, params string[] labels) =>
        patient.Answering.Sum(member => member.Metrics?.Sum(metric, labels) ?? 0);

    private static double? Slowest(Patient patient, string histogram) => patient.Answering.Select(member => member.Metrics?.Quantile(histogram, 0.99)).Max();

    private static string Number(double value) => value.ToString("#,0.#", CultureInfo.InvariantCulture);

    private static string Seconds(double value) => double.IsInfinity(value) ? "longer than is measured"
        : value >= 1 ? $"{Number(value)} s"
        : $"{Number(value * 1000)} ms";
}
