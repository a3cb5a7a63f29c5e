using Veche.Api;
using Veche.Api.Members;
using Veche.Api.Replication;
using Veche.Cli.Doctor;
using Veche.Remote;

namespace Veche.Cli.Tests.Doctor;

public sealed class CheckupTests
{
    private const string Well = """
        etcd_server_has_leader 1
        # HELP etcd_server_leader_changes_seen_total Leader changes seen.
        etcd_server_leader_changes_seen_total 1
        process_start_time_seconds 1
        etcd_network_peer_round_trip_time_seconds_bucket{To="b",le="0.001"} 99
        etcd_network_peer_round_trip_time_seconds_bucket{To="b",le="+Inf"} 100
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.004"} 1000
        etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 1000
        veche_disk_free_bytes 5e10
        etcd_server_quota_backend_bytes 2147483648
        etcd_mvcc_db_total_size_in_use_in_bytes 1000
        etcd_debugging_mvcc_current_revision 500
        etcd_debugging_mvcc_compact_revision 0
        process_open_fds 100
        process_max_fds 65536
        etcd_disk_backend_snapshot_duration_seconds_count 1
        veche_state_quarantined 0
        veche_force_new_cluster_set 0
        veche_writes_shed_total 0
        etcd_server_proposals_committed_total 9
        veche_writes_total{concern="majority",outcome="success"} 100
        """;

    [Fact]
    public void A_cluster_that_is_well_has_nothing_to_look_at() =>
        Assert.All(Checkup.Of(Cluster(3)), static finding => Assert.Equal(Verdict.Fine, finding.Verdict));

    [Theory]
    [InlineData("elections", nameof(Verdict.Look), "process_start_time_seconds 1", "process_start_time_seconds 99999999999")]
    [InlineData("round trips", nameof(Verdict.Look), "le=\"0.001\"} 99", "le=\"0.001\"} 0")]
    [InlineData("disk latency", nameof(Verdict.Wrong), "{le=\"0.004\"} 1000", "{le=\"0.004\"} 0")]
    [InlineData("disk space", nameof(Verdict.Look), "veche_disk_free_bytes 5e10", "veche_disk_free_bytes 5e8")]
    [InlineData("disk space", nameof(Verdict.Wrong), "veche_disk_free_bytes 5e10", "veche_disk_free_bytes 5e7")]
    [InlineData("settings", nameof(Verdict.Look), "force_new_cluster_set 0", "force_new_cluster_set 1")]
    [InlineData("quota", nameof(Verdict.Look), "in_use_in_bytes 1000", "in_use_in_bytes 2000000000")]
    [InlineData("history", nameof(Verdict.Look), "current_revision 500", "current_revision 5000000")]
    [InlineData("open files", nameof(Verdict.Look), "process_open_fds 100", "process_open_fds 60000")]
    [InlineData("backups", nameof(Verdict.Look), "duration_seconds_count 1", "duration_seconds_count 0")]
    [InlineData(
        "backups",
        nameof(Verdict.Wrong),
        "duration_seconds_count 1",
        "duration_seconds_count 1\nveche_archive_timestamp_seconds 5\nveche_archive_index 7\netcd_server_proposals_applied_total 9")]
    [InlineData(
        "backups",
        nameof(Verdict.Wrong),
        "duration_seconds_count 1",
        "duration_seconds_count 1\nveche_archive_timestamp_seconds 0\nveche_archive_index 0\netcd_server_proposals_applied_total 9")]
    [InlineData("overload", nameof(Verdict.Look), "shed_total 0", "shed_total 5")]
    [InlineData("replication", nameof(Verdict.Look), "committed_total 9", "committed_total 20000\netcd_server_proposals_applied_total 9")]
    [InlineData("failovers", nameof(Verdict.Wrong), "shed_total 0", "shed_total 0\nveche_acknowledged_writes_lost_total 2")]
    [InlineData("data", nameof(Verdict.Wrong), "quarantined 0", "quarantined 1")]
    [InlineData("write concerns", nameof(Verdict.Look), "concern=\"majority\"", "concern=\"leader+fsync\"")]
    public void What_the_metrics_show_is_said_with_what_to_do(string subject, string verdict, string well, string ill)
    {
        string metrics = Well.Replace(well, ill, StringComparison.Ordinal)
            + (subject == "elections" ? "\netcd_server_leader_changes_seen_total 9" : string.Empty);
        Assert.NotEqual(Well, metrics);
        Finding finding = Assert.Single(Checkup.Of(Cluster(3, metrics)), static finding => finding.Verdict != Verdict.Fine);
        Assert.Equal((subject, verdict), (finding.Subject, finding.Verdict.ToString()));
        Assert.NotNull(finding.Advice);
    }

    [Theory]
    [InlineData("disk latency", "{le=\"0.004\"} 1000", "{le=\"0.004\"} 0")]
    [InlineData("disk space", "veche_disk_free_bytes 5e10", "veche_disk_free_bytes 5e7")]
    [InlineData("open files", "process_open_fds 100", "process_open_fds 60000")]
    public void Where_one_machine_is_to_blame_it_is_named(string subject, string well, string ill)
    {
        Patient patient = Cluster(3);
        MemberExam second = patient.Members[1] with { Metrics = Metrics.Parse(Well.Replace(well, ill, StringComparison.Ordinal)) };
        Finding finding = Checkup.Of(new Patient([patient.Members[0], second, patient.Members[2]], HasUsers: true, Alarms: []))
            .Single(finding => finding.Subject == subject);
        Assert.Contains(second.Name, finding.Why, StringComparison.Ordinal);
    }

    [Fact]
    public void An_archive_that_has_everything_is_a_backup_however_old_the_last_change_is()
    {
        string metrics = Well.Replace(
            "duration_seconds_count 1",
            "duration_seconds_count 0\nveche_archive_timestamp_seconds 5\nveche_archive_index 9\netcd_server_proposals_applied_total 9",
            StringComparison.Ordinal);
        Assert.Equal(
            (Verdict.Fine, "the members have archived every change through 1970-01-01T00:00:05Z"),
            (Of(Cluster(3, metrics), "backups").Verdict, Of(Cluster(3, metrics), "backups").Why));
    }

    [Theory]
    [InlineData("veche_archive_timeline_start_seconds 3\nveche_archive_missing_timelines 0", nameof(Verdict.Fine))]
    [InlineData("veche_archive_timeline_start_seconds 0\nveche_archive_missing_timelines 0", nameof(Verdict.Unknown))]
    [InlineData("veche_archive_timeline_start_seconds 3\nveche_archive_missing_timelines 1", nameof(Verdict.Wrong))]
    public void An_archive_holds_everything_only_when_all_members_see_the_same(string ofSecond, string verdict)
    {
        string metrics = Well + "\nveche_archive_timestamp_seconds 5\nveche_archive_index 9\netcd_server_proposals_applied_total 9\n";
        Patient patient = Cluster(3, metrics + "veche_archive_timeline_start_seconds 3");
        MemberExam second = patient.Members[1] with { Metrics = Metrics.Parse(metrics + ofSecond) };
        Finding finding = Of(new Patient([patient.Members[0], second, patient.Members[2]], HasUsers: true, Alarms: []), "backups");
        Assert.Equal(verdict, finding.Verdict.ToString());
        Assert.Equal(finding.Verdict == Verdict.Fine, finding.Why.Contains("archived every change", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1, nameof(Verdict.Look))]
    [InlineData(2, nameof(Verdict.Look))]
    [InlineData(4, nameof(Verdict.Look))]
    [InlineData(5, nameof(Verdict.Fine))]
    [InlineData(9, nameof(Verdict.Look))]
    public void The_number_of_members_is_judged(int members, string verdict) => Assert.Equal(verdict, Of(Cluster(members), "size").Verdict.ToString());

    [Fact]
    public void A_member_that_is_down_is_named()
    {
        Patient patient = Cluster(3);
        MemberExam down = patient.Members[1];
        Finding finding = Of(
            patient with
            {
                Members =
                [
                    patient.Members[0],
                    down with { Status = down.Status with { Response = null, Error = "connection refused" }, Metrics = null },
                    patient.Members[2]
                ]
            },
            "members");
        Assert.Equal((Verdict.Wrong, "unhealthy: m1 (connection refused)"), (finding.Verdict, finding.Why));
    }

    [Fact]
    public void Clocks_are_compared_with_each_other_and_not_with_the_one_here()
    {
        Patient patient = Cluster(2);
        Assert.Equal(
            Verdict.Fine,
            Of(patient with { Members = [.. patient.Members.Select(static member => member with { ClockAhead = TimeSpan.FromHours(1) })] }, "clocks").Verdict);
        Assert.Equal(
            Verdict.Look, Of(new Patient([patient.Members[0], patient.Members[1] with { ClockAhead = TimeSpan.FromSeconds(5) }], true, []), "clocks").Verdict);
    }

    [Theory]
    [InlineData("http://127.0.0.1:2379", false, nameof(Verdict.Fine), nameof(Verdict.Fine))]
    [InlineData("http://10.0.0.1:2379", false, nameof(Verdict.Wrong), nameof(Verdict.Look))]
    [InlineData("https://10.0.0.1:2379", true, nameof(Verdict.Fine), nameof(Verdict.Fine))]
    public void Strangers_are_kept_out_where_there_may_be_some(string url, bool hasUsers, string encryption, string users)
    {
        Patient patient = Cluster(1, Well, url, hasUsers);
        Assert.Equal(
            (encryption, encryption, users),
            (
                Of(patient, "encryption for clients").Verdict.ToString(),
                Of(patient, "encryption between members").Verdict.ToString(),
                Of(patient, "users").Verdict.ToString()));
    }

    [Theory]
    [InlineData("http://127.0.0.1:2379", "Unknown Unknown Unknown")]
    [InlineData("https://10.0.0.1:2379", "Unknown Unknown Look")]
    [InlineData("http://10.0.0.1:2379", "Wrong Wrong Look")]
    public void One_member_that_reports_no_listeners_leaves_nothing_fine(string url, string verdicts)
    {
        Patient patient = Cluster(2, Well, url, hasUsers: false);
        MemberExam older = patient.Members[1] with { Status = patient.Members[1].Status with { More = new DescribeReply() } };
        patient = new Patient([patient.Members[0], older], false, []);
        Finding[] findings = [SecurityChecks.ClientEncryption(patient), SecurityChecks.PeerEncryption(patient), SecurityChecks.Users(patient)];
        Assert.Equal(verdicts, string.Join(' ', findings.Select(static finding => finding.Verdict)));
    }

    [Fact]
    public void Two_members_of_three_in_one_zone_are_too_many()
    {
        Patient patient = Cluster(3);
        patient.Members[0].Status.More!.Members[1].Zone = "z0";
        Assert.Equal(Verdict.Look, Of(patient, "zones").Verdict);
    }

    [Fact]
    public void The_settings_of_an_earlier_release_in_a_mixed_cluster_are_unknown()
    {
        Patient patient = Cluster(3);
        patient.Members[0].Status.More!.Members.Add(new MemberView { Id = patient.Members[0].Status.MemberId!.Value, Settings = "election-timeout=1000" });
        Finding finding = Assert.Single(SettingsCheck.Of(patient));
        Assert.Equal((Verdict.Unknown, $"no timeouts and concerns from {patient.Members[1].Name}, {patient.Members[2].Name}"), (finding.Verdict, finding.Why));
    }

    [Fact]
    public void Etcd_and_silent_members_leave_things_unknown_and_not_fine()
    {
        Patient patient = Cluster(3);
        IReadOnlyList<Finding> findings = Checkup.Of(new Patient(
            [.. patient.Members.Select(static member => member with { Metrics = null, ClockAhead = null })], null, []));
        Assert.Equal(
            [
                "data", "replication", "failovers", "elections", "clocks", "round trips", "disk latency", "disk space", "quota", "history", "open files",
                "overload", "users", "backups", "write concerns", "settings"
            ],
            findings.Where(static finding => finding.Verdict == Verdict.Unknown).Select(static finding => finding.Subject));
    }

    [Fact]
    public void An_archive_is_not_wrong_in_the_first_seconds_of_a_cluster()
    {
        string start = $"process_start_time_seconds {DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds()}";
        string metrics = Well.Replace("process_start_time_seconds 1", start, StringComparison.Ordinal)
            + "\nveche_archive_timestamp_seconds 0\nveche_archive_index 0\netcd_server_proposals_applied_total 9";
        Assert.Equal(Verdict.Unknown, Of(Cluster(3, metrics), "backups").Verdict);
    }

    [Theory]
    [InlineData(1, "has")]
    [InlineData(0, "may have")]
    public void An_old_gap_in_the_archive_is_still_named(int countedGaps, string verb)
    {
        string archive = "\nveche_archive_timestamp_seconds 9\nveche_archive_timeline_start_seconds 5\nveche_archive_timelines 2";
        archive += $"\nveche_archive_gaps_total {countedGaps}";
        Assert.StartsWith($"the archive {verb} a gap before 1970-01-01T00:00:05Z", Of(Cluster(3, Well + archive), "backups").Why, StringComparison.Ordinal);
    }

    [Fact]
    public void Entries_that_a_witness_stands_in_for_are_reported_while_a_member_is_away()
    {
        Patient patient = Cluster(3, Well + "\nveche_entries_not_copied 7");
        var down = new MemberExam(patient.Members[2].Status with { Response = null }, null, null);
        Assert.Equal(Verdict.Fine, Of(patient, "replication").Verdict);
        Assert.Equal(Verdict.Wrong, Of(new Patient([.. patient.Members.Take(2), down], true, []), "replication").Verdict);
    }

    [Fact]
    public void Certificates_that_a_member_does_not_report_are_unknown()
    {
        Patient patient = Cluster(3);
        patient.Members[0].Status.More!.Certificates.Clear();
        Assert.Equal(Verdict.Unknown, Of(patient, "certificates").Verdict);
    }

    /// <summary>A new section needs a row in the table of broken states, or a test here for what cannot be produced cheaply for real.</summary>
    [Theory]
    [InlineData(ClusterRole.Standby, 100, "", nameof(Verdict.Fine), null)]
    [InlineData(ClusterRole.Standby, 60_000, "", nameof(Verdict.Look), "#a-standby-is-behind")]
    [InlineData(ClusterRole.Standby, 100, "no answer", nameof(Verdict.Wrong), "#a-standby-does-not-follow")]
    [InlineData(ClusterRole.Copying, 100, "", nameof(Verdict.Look), "cannot take over yet")]
    [InlineData(ClusterRole.Fenced, 100, "", nameof(Verdict.Wrong), "#a-cluster-is-fenced")]
    internal void A_standby_is_judged_by_its_role_and_its_lag(ClusterRole role, long ageMs, string problem, string verdict, string? advice)
    {
        Patient patient = Cluster(3);
        patient.Members[0].Status.More!.Standby = new StandbyStatus
        {
            State = new StandbyState { Role = role, Source = new RemoteCluster() },
            Lag = new Lag { AgeMs = ageMs },
            Problem = problem,
        };
        Finding finding = Of(patient, "standby");
        Assert.Equal(verdict, finding.Verdict.ToString());
        Assert.True(advice is null ? finding.Advice is null : finding.Advice!.Contains(advice, StringComparison.Ordinal), finding.Advice);
    }

    [Fact]
    public void A_repair_is_promised_only_while_an_undamaged_member_answers()
    {
        Patient all = Cluster(3, Well.Replace("quarantined 0", "quarantined 1", StringComparison.Ordinal));
        Assert.Contains("runbooks.md#all-members-are-damaged", Of(all, "data").Advice, StringComparison.Ordinal);
        Assert.Equal("check the disk", Of(new Patient([Cluster(3).Members[0], .. all.Members.Skip(1)], true, []), "data").Advice);
    }

    [Theory]
    [InlineData("waiting", true, null, "two-histories")]
    [InlineData("waiting", false, null, "autopilot-waits")]
    [InlineData("idle", false, "removed-1f", "a-copy-is-kept")]
    public void What_autopilot_leaves_to_the_operator_names_its_runbook(string activity, bool isForked, string? copy, string runbook)
    {
        Patient patient = Cluster(1);
        patient.Members[0].Status.More!.Autopilot = new AutopilotView
        {
            Activity = activity, SeesOtherHistory = isForked, KeptCopies = { new[] { copy }.OfType<string>() },
        };
        Finding finding = Of(patient, copy is null ? "autopilot" : "copies");
        Assert.Equal(isForked ? Verdict.Wrong : Verdict.Look, finding.Verdict);
        Assert.Contains($"docs/runbooks.md#{runbook}", finding.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Every_runbook_for_a_failure_is_tested()
    {
        string[] byMetrics =
        [
            "A witness stands in", "Leaders do not stay", "A link comes and goes", "A member is behind", "Writes are slow", "A disk is slow",
            "More is written than can be done", "A failover took writes back", "A member has too many files open", "All members are damaged",
        ];
        string[] likeAnother = ["A disk is lost", "The root password is lost"];
        string[] notForTools = ["Deleted by mistake", "Change the CA", "Change a member's address"];
        string[] ofStandbys = ["A site is lost", "A standby does not follow", "A standby is behind", "A cluster is fenced"];
        string[] ofAutopilot = ["Two histories", "A copy is kept", "Autopilot waits"];
        string[] inKubernetesSuite = ["Recover in Kubernetes"];
        string[] inLoadTests = ["A client causes load", "A lock is not released"];
        string[] known = [.. byMetrics, .. likeAnother, .. notForTools, .. ofStandbys, .. ofAutopilot, .. inKubernetesSuite, .. inLoadTests];
        IEnumerable<string> sections = File.ReadLines(Path.Combine(Repository.Root, "docs", "runbooks.md"))
            .Where(static line => line.StartsWith("## ", StringComparison.Ordinal))
            .Select(static line => line[3..]);
        Assert.Empty(sections.Except([.. Verdicts.BrokenClusterTests.Table.Select(static row => row.Runbook), .. known]));
    }

    private static Finding Of(Patient patient, string subject) => Checkup.Of(patient).Single(finding => finding.Subject == subject);

    private static Patient Cluster(int members, string metrics = Well, string url = "https://10.0.0.1:2379", bool hasUsers = true)
    {
        var more = new DescribeReply { Certificates = { new CertificateView { Setting = "cert-file", NotAfterMs = 4_000_000_000_000 } } };
        more.ClientListeners.Add(url);
        more.VerifiesPeers = true;
        more.Members.Add(Enumerable.Range(0, members).Select(static i => new MemberView { Id = (ulong)i + 1, Name = "m" + i, Zone = "z" + i, Priority = 1 }));
        return new Patient(
            [.. Enumerable.Range(0, members).Select(i => new MemberExam(
                new EndpointStatus(
                    url,
                    new StatusResponse { Header = new ResponseHeader { MemberId = (ulong)i + 1 }, Leader = 1, Version = "3.5.30" },
                    new Member { ID = (ulong)i + 1, Name = "m" + i, ClientURLs = { url }, PeerURLs = { url } },
                    null,
                    TimeSpan.Zero)
                {
                    More = more
                },
                Metrics.Parse(metrics),
                TimeSpan.Zero))],
            hasUsers,
            []);
    }
}
