using System.Globalization;
using Veche.Api.Members;
using Veche.Cli.Status;
using Veche.Remote;
using Veche.Server.Standby.Etcd;

namespace Veche.Cli.Doctor;

/// <summary>What is looked at, and what is said about it. Decides only: what is known comes from outside.</summary>
internal static class Checkup
{
    private const double Mib = 1 << 20;

    private const string MetricsAdvice = "ask for /metrics with curl: --host-whitelist or --listen-client-http-urls may keep it from this address";

    /// <summary>As in the alert VecheMemberBehind.</summary>
    private const double MaxLagEntries = 10_000;

    /// <summary>As in the alerts VecheFollowerLagging and VecheFollowerFarBehind.</summary>
    private const double MaxLagSeconds = 10, CriticalLagSeconds = 60;

    /// <summary>The default heartbeat interval.</summary>
    private const double MaxRoundTripSeconds = 0.1;

    /// <summary>Every check, in the order in which a person should read them.</summary>
    public static IReadOnlyList<Finding> Of(Patient patient)
    {
        // These are judged member by member. They are fine only if every member has shown its metrics.
        Finding OfAll(Func<Patient, Finding> check) => patient.UnlessUnseen(check(patient), static member => member.Metrics is null);
        Finding OfAnswers(Func<Patient, Finding> check) => patient.UnlessUnseen(check(patient), static member => member.Status.Response is null);
        return
        [
            Health(patient), Endpoints(patient), Size(patient), Zones(patient), Alarms(patient), OfAll(Damage), OfAll(Replication), OfAll(LostWrites),
            OfAll(Elections), OfAnswers(Versions), OfAll(Clocks), OfAll(RoundTrips), OfAll(DiskLatency), OfAll(DiskSpace), OfAll(Quota), OfAll(History),
            OfAll(OpenFiles), OfAll(Overload), SecurityChecks.ClientEncryption(patient), SecurityChecks.PeerEncryption(patient),
            SecurityChecks.Certificates(patient), SecurityChecks.Users(patient), BackupCheck.Of(patient), OfAll(WeakWrites), OfAll(ForceSetting),
            .. StandbyCheck.Of(patient), .. Autopilot(patient), .. KeptCopies(patient), .. RefusedForks(patient), .. Addresses(patient),
            .. SettingsCheck.Of(patient),
        ];
    }

    private static Finding Health(Patient patient)
    {
        EndpointStatus[] unhealthy = [.. patient.Members.Select(static member => member.Status).Where(static status => !status.IsHealthy)];
        if (unhealthy.Length == 0)
        {
            return patient.MembersAreUnknown
                ? new Finding("members", Verdict.Unknown, "no endpoint lists the members", "add a voter to --endpoints")
                : new Finding("members", Verdict.Fine, $"all {patient.Members.Count} answer and know a leader");
        }

        string advice =
            patient.Members.Any(static member => member.Status.InvalidCertificate is not null)
            || unhealthy.Any(static status => status.Error?.Contains("certificate", StringComparison.Ordinal) == true)
                ? "replace the certificates first: without valid ones, a member that starts cannot join. See docs/runbooks.md#a-certificate-expires"
            : unhealthy.Any(static status => status.AuthFailure is not null) ? "a member that refuses the user may be cut off, and have old passwords"
            : HasAutopilot(patient) && unhealthy.Any(static status => status.Response is null) ? "start those that are down, and see the line on autopilot"
            : unhealthy.Any(static status => status.Response is null) ? "start those that are down; `veche member replace` replaces one that is lost"
            : unhealthy.Any(static status => status.WhatIsSlow is not null || status.ConfirmationTimedOut)
                ? "see the lines on round trips, disk latency and replication"
            : unhealthy.Any(static status => !status.TakesPart) ? "they run, but reach too few other members: check the network between the peer URLs"
            : "docs/runbooks.md has a section for each cause";
        string who = string.Join(", ", unhealthy.Select(static status => $"{status.Name} ({status.Problem})"));
        return new Finding("members", Verdict.Wrong, $"unhealthy: {who}", advice);
    }

    private static Finding Endpoints(Patient patient) =>
        patient.StrayEndpoints.Count > 0 ? new Finding(
            "endpoints",
            Verdict.Look,
            $"no member is at {string.Join(", ", patient.StrayEndpoints)}",
            "update --endpoints, here and in your clients; `veche member list` has the client URLs")
        : patient.MembersAreUnknown ? new Finding("endpoints", Verdict.Unknown, "no endpoint lists the members")
        : new Finding("endpoints", Verdict.Fine, "each is the address of a member");

    private static Finding Size(Patient patient)
    {
        EndpointStatus[] statuses = [.. patient.Members.Select(static member => member.Status)];
        EndpointStatus[] voters = [.. statuses.Where(static status => !status.IsLearner)];
        (int commit, int election) = ClusterSummary.QuorumsOf(voters.Length, statuses);
        int mayFail = Raft.FaultTolerance.Of(voters.Length, voters.Count(static status => status.View is not { Priority: 0 }), commit, election);
        int failed = voters.Count(static status => !status.TakesPart || status.WhatIsSlow is not null);
        string tolerance = $"{voters.Length} members vote, {mayFail} may fail";
        string? resize = HasAutopilot(patient) ? "give autopilot a size of 3 or 5, and as many processes" : null;
        return voters.Length switch
        {
            _ when patient.MembersAreUnknown => new Finding("size", Verdict.Unknown, "no endpoint lists the members"),
            1 => new Finding(
                "size",
                Verdict.Look,
                "one member: it is a single point of failure, and its disk is the only copy",
                resize ?? "add two more with `veche member add`"),
            _ when failed > 0 => new Finding(
                "size", Verdict.Look, $"{voters.Length} members vote; {ClusterSummary.Of(statuses).Text}", "see the line on members"),
            _ when MovedMembers.MissingLink(voters) is not null => new Finding(
                "size", Verdict.Wrong, $"{voters.Length} members vote; {ClusterSummary.Of(statuses).Text}", "see the lines on addresses"),
            _ when mayFail < voters.Length - Math.Max(commit, election) =>
                new Finding("size", Verdict.Look, $"{tolerance}: too few of them may lead", "give more of them a priority above 0"),
            _ when voters.Length % 2 == 0 && commit == election =>
                new Finding("size", Verdict.Look, $"{tolerance}: one member fewer would tolerate as many failures", resize ?? "add one, or remove one"),
            > 7 =>
                new Finding("size", Verdict.Look, $"{voters.Length} members vote: each write waits for {commit}", "five are enough; make the others learners"),
            _ => new Finding("size", Verdict.Fine, tolerance),
        };
    }

    private static bool HasAutopilot(Patient patient) => Autopilot(patient).Length > 0;

    private static Finding[] Autopilot(Patient patient) => EndpointStatus.AutopilotOf(patient.Members.Select(static member => member.Status)) switch
    {
        null => [],
        { SeesOtherHistory: true } forked => [new Finding("autopilot", Verdict.Wrong, forked.Detail, "see docs/runbooks.md#two-histories")],
        { Activity: "idle" } idle => [new Finding("autopilot", Verdict.Fine, idle.Detail)],
        { Activity: "waiting" } view => [new Finding("autopilot", Verdict.Look, $"waiting: {view.Detail}", "see docs/runbooks.md#autopilot-waits")],
        { } view => [new Finding(
            "autopilot",
            Verdict.Look,
            $"{view.Activity}: {view.Detail}",
            view.Activity == "paused" ? "`veche autopilot resume` ends the pause" : "see docs/autopilot.md")],
    };

    private static IEnumerable<Finding> KeptCopies(Patient patient) =>
        from member in patient.Members
        from path in member.Status.More?.Autopilot?.KeptCopies ?? []
        select new Finding(
            "copies", Verdict.Look, $"{member.Status.Name} keeps {path}, which may hold writes that the cluster lacks", "see docs/runbooks.md#a-copy-is-kept");

    private static IEnumerable<Finding> RefusedForks(Patient patient) =>
        from member in patient.Members
        from other in member.Status.More?.RefusedForks ?? []
        select new Finding(
            "histories",
            Verdict.Look,
            $"in the last day {member.Status.Name} has met {other}. That may be another history, with writes that the cluster lacks",
            "keep that member's data, and see docs/runbooks.md#two-histories");

    private static IEnumerable<Finding> Addresses(Patient patient) => MovedMembers.Of([.. patient.Members.Select(static member => member.Status)])
        .Select(static moved => new Finding("addresses", Verdict.Look, MovedMembers.Describe(moved), MovedMembers.Advise(moved)));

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
                "the members report no zones",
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

    private static Finding Alarms(Patient patient) => patient.Alarms is null ? new Finding("alarms", Verdict.Unknown, "no member with a leader answers")
        : patient.Alarms.Count == 0
        ? new Finding("alarms", Verdict.Fine, "none")
        : patient.Members.Any(static member => member.Status.Response?.Errors.Any(FenceAlarm.IsFence) == true)
        ? new Finding("alarms", Verdict.Wrong, string.Join(", ", patient.Alarms), FenceAlarm.Warning)
        : new Finding(
            "alarms", Verdict.Wrong, string.Join(", ", patient.Alarms), "docs/runbooks.md explains each; run `veche alarm disarm` once the cause is fixed");

    private static Finding Damage(Patient patient)
    {
        string[] damaged = Named(patient, static metrics => metrics.Sum("veche_state_quarantined") > 0 || metrics.Sum("veche_member_recovering") > 0);
        string[] mended = Named(patient, static metrics => metrics.Sum("veche_state_repairs_total") > 0 || metrics.Sum("veche_log_repairs_total") > 0);
        if (damaged.Length > 0 && damaged.Length == patient.Answering.Count())
        {
            return new Finding(
                "data",
                Verdict.Wrong,
                $"damaged at {string.Join(", ", damaged)}, and no undamaged member answers",
                "start any member that is down; otherwise see docs/runbooks.md#all-members-are-damaged");
        }

        return damaged.Length > 0
            ? new Finding("data", Verdict.Wrong, $"damaged at {string.Join(", ", damaged)}, and being replaced from the other members", "check the disk")
            : mended.Length > 0 ? new Finding(
                "data", Verdict.Look, $"was damaged at {string.Join(", ", mended)}, and is repaired", "check the disk before it happens again")
            : Measured(patient, "veche_state_quarantined", "data", "no member has found damage");
    }

    private static Finding Replication(Patient patient)
    {
        double committed = patient.Max("etcd_server_proposals_committed_total") ?? 0;
        string[] behind = Named(patient, metrics => committed - metrics.Sum("etcd_server_proposals_applied_total") > MaxLagEntries);
        EndpointStatus[] statuses = [.. patient.Members.Select(static member => member.Status)];
        (string Name, FollowerLagShape Lag)[] lags =
            [.. from status in statuses
                let lag = FollowerLagShape.Of(status, statuses)
                where lag is not null
                orderby lag.Seconds descending
                select (status.Name, lag)];
        string listed = string.Join("; ", lags.Select(static follower => $"{follower.Name} by {follower.Lag}"));

        // A few entries are always on their way. They are at risk only while a member is away.
        double notCopied = patient.Members.All(static member => member.Status.TakesPart) ? 0 : patient.Max("veche_entries_not_copied") ?? 0;
        return notCopied > 0 ? new Finding(
                "replication",
                Verdict.Wrong,
                $"{Number(notCopied)} committed entries are on fewer disks than a majority: a witness stands in",
                "start the member that is down before another one fails")
            : lags is [{ Lag.Seconds: > MaxLagSeconds and double seconds }, ..] ? new Finding(
                "replication",
                seconds > CriticalLagSeconds ? Verdict.Wrong : Verdict.Look,
                $"behind the leader: {listed}",
                "see docs/runbooks.md#a-member-is-behind")
            : behind.Length > 0 ? new Finding(
                "replication",
                Verdict.Look,
                $"more than {Number(MaxLagEntries)} entries behind: {string.Join(", ", behind)}",
                "watch the column lag of `veche status`; if it does not shrink, check the disk and the network there")
            : lags.Length > 0 ? new Finding("replication", Verdict.Fine, $"less than {MaxLagSeconds} s behind the leader, as far as it knows: {listed}")
            : Measured(patient, "etcd_server_proposals_committed_total", "replication", "no member is far behind in entries");
    }

    private static Finding Overload(Patient patient) => Total(patient, "veche_writes_shed_total") is > 0 and double shed
        ? new Finding(
            "overload",
            Verdict.Look,
            $"{Number(shed)} writes were refused as too many requests since the members were started",
            "check the disk latency, and find the client that writes so much: see docs/runbooks.md")
        : Measured(patient, "veche_writes_shed_total", "overload", "no write was refused because too many were waiting");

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
                "`veche rollback list` shows them; use the write concern majority for writes that matter")
            : Measured(patient, "veche_state_quarantined", "failovers", "rolled back no acknowledged write since the members were started");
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
                "check the lines on disk latency and round trips, and the load of the machines")
            : Measured(patient, "etcd_server_leader_changes_seen_total", "elections", "hardly any");
    }

    private static Finding Versions(Patient patient)
    {
        return ClusterSummary.VersionsOf([.. patient.Answering.Select(static member => member.Status)]) is { } different
            ? new Finding("versions", Verdict.Look, different, "finish the upgrade")
            : patient.Answering.Count == 0 ? new Finding("versions", Verdict.Unknown, "no member answers")
            : new Finding("versions", Verdict.Fine, $"all members report etcd version {patient.Answering[0].Status.Response!.Version}");
    }

    private static Finding Clocks(Patient patient)
    {
        TimeSpan[] clocks = [.. patient.Answering.Select(static member => member.ClockAhead).OfType<TimeSpan>().Order()];
        return clocks.Length == 0 ? new Finding("clocks", Verdict.Unknown, "no member reports its time")
            : (clocks[^1] - clocks[0]).TotalSeconds > 2 ? new Finding(
                "clocks",
                Verdict.Look,
                $"up to {Number((clocks[^1] - clocks[0]).TotalSeconds)} s apart",
                "synchronize them with chrony or systemd-timesyncd: certificates, tokens and logs depend on them")
            : new Finding("clocks", Verdict.Fine, "agree within two seconds");
    }

    private static Finding RoundTrips(Patient patient)
    {
        const string Histogram = "etcd_network_peer_round_trip_time_seconds";
        if (Ailing(patient, "links") is { Length: > 0 } ailing)
        {
            return new Finding("round trips", Verdict.Wrong, $"the links of {ailing} are slow", "check the network there");
        }

        double? slowest = Slowest(patient, Histogram);
        string slowLinks = string.Concat(
            from member in patient.Answering
            from peer in patient.Members
            where member.Metrics?.Quantile(Histogram, 0.99, $"To=\"{peer.Status.MemberId:x}\"") > MaxRoundTripSeconds
            select $", slow from {member.Name} to {peer.Name}");
        return slowest is null ? new Finding("round trips", Verdict.Unknown, patient.Members.Count == 1 ? "there is one member" : "not measured yet")
            : slowest > MaxRoundTripSeconds ? new Finding(
                "round trips",
                Verdict.Look,
                $"p99 between members is {Seconds(slowest.Value)}{slowLinks}",
                "check the network; if the distance explains it, set --heartbeat-interval to at least that, and --election-timeout to ten times as much")
            : new Finding("round trips", Verdict.Fine, $"p99 between members is at most {Seconds(slowest.Value)}");
    }

    private static Finding DiskLatency(Patient patient)
    {
        // A sync is counted only when it ends.
        if (Ailing(patient, "disk") is { Length: > 0 } ailing)
        {
            return new Finding("disk latency", Verdict.Wrong, $"the disk of {ailing} is slow or stalled", "see docs/runbooks.md#a-disk-is-slow");
        }

        MemberExam? worst = patient.Answering.MaxBy(static member => member.Metrics?.Quantile("etcd_disk_wal_fsync_duration_seconds", 0.99));
        double? slowest = Slowest(patient, "etcd_disk_wal_fsync_duration_seconds");
        return slowest is null ? new Finding("disk latency", Verdict.Unknown, "not measured")
            : slowest > 0.1 ? new Finding(
                "disk latency",
                Verdict.Wrong,
                $"fsync p99 is {Seconds(slowest.Value)} at {worst!.Name}",
                "put the log on a dedicated SSD: `--wal-dir`")
            : slowest > 0.025 ? new Finding(
                "disk latency",
                Verdict.Look,
                $"fsync p99 is {Seconds(slowest.Value)} at {worst!.Name}",
                "an SSD takes a few milliseconds; does another program use the disk?")
            : new Finding("disk latency", Verdict.Fine, $"fsync p99 is at most {Seconds(slowest.Value)}");
    }

    private static Finding DiskSpace(Patient patient)
    {
        (string Name, double Bytes)[] free = [.. patient.Answering
            .Select(static member => (member.Name, member.Metrics?.Sum("veche_disk_free_bytes") ?? -1))
            .Where(static disk => disk.Item2 >= 0)];
        (string name, double least) = free.DefaultIfEmpty().MinBy(static disk => disk.Bytes);
        return free.Length == 0 ? new Finding("disk space", Verdict.Unknown, "the members do not report it")
            : least < 128 * Mib ? new Finding(
                "disk space",
                Verdict.Wrong,
                $"{StatusRows.Bytes((long)least)} are free at {name}, which refuses writes",
                "free some space there; writes resume automatically")
            : least < 1024 * Mib ? new Finding(
                "disk space", Verdict.Look, $"{StatusRows.Bytes((long)least)} are free at {name}", "free some space: below 128 MiB a member refuses writes")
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
            ? new Finding("history", Verdict.Look, $"{Number(kept)} revisions are kept", "--auto-compaction-retention=1h keeps one hour of history")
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
                $"{name} uses {Number(100 * used)}% of its limit",
                "raise the limit (LimitNOFILE= in the unit), or find the client that opens so many connections")
            : Measured(patient, "process_open_fds", "open files", "far from the limit");
    }

    private static Finding WeakWrites(Patient patient)
    {
        double weak = Total(patient, "veche_writes_total", "concern=\"none", "concern=\"leader", "concern=\"majority-memory");
        return weak > 0
            ? new Finding(
                "write concerns",
                Verdict.Look,
                $"{Number(weak)} writes did not wait until a majority had them on disk: a failover or a power failure may lose them",
                "see docs/semantics.md; acceptable for data that can be recreated")
            : Measured(patient, "veche_state_quarantined", "write concerns", "every write waited for a majority");
    }

    /// <summary>Fine, when at least one member has what it was judged by.</summary>
    public static Finding Measured(Patient patient, string metric, string subject, string why) =>
        patient.Answering.Any(member => member.Metrics?.Sum(metric) is not null)
            ? new Finding(subject, Verdict.Fine, why)
            : new Finding(subject, Verdict.Unknown, "no member serves its metrics", MetricsAdvice);

    private static string Ailing(Patient patient, string ailment) =>
        string.Join(" and ", patient.Answering.Where(member => member.Status.More?.Ailments.Contains(ailment) == true).Select(static member => member.Name));

    private static string[] Named(Patient patient, Func<Metrics, bool> isSo) =>
        [.. patient.Answering.Where(member => member.Metrics is { } metrics && isSo(metrics)).Select(static member => member.Name)];

    public static double Total(Patient patient, string metric, params string[] labels) =>
        patient.Answering.Sum(member => member.Metrics?.Sum(metric, labels) ?? 0);

    private static double? Slowest(Patient patient, string histogram) => patient.Answering.Select(member => member.Metrics?.Quantile(histogram, 0.99)).Max();

    private static string Number(double value) => value.ToString("#,0.#", CultureInfo.InvariantCulture);

    private static string Seconds(double value) => double.IsInfinity(value) ? "above the histogram's range"
        : value >= 1 ? $"{Number(value)} s"
        : $"{Number(value * 1000)} ms";
}
