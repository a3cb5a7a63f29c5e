using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests.Verdicts;

/// <summary>Every broken state against every tool, with and without TLS and users. The tools get one endpoint and find the other members there.</summary>
public abstract class BrokenClusterTests(bool tls, bool users, bool onlyCertificates = false)
{
    private const string Healthy = "3 of 3 healthy, quorum 2: 1 more may fail";
    private const string OneLost = "2 of 3 healthy, quorum 2: not one more may fail";
    private const string NoQuorum = "quorum 2: no quorum, writes and linearizable reads stop";

    /// <summary>With the section of docs/runbooks.md that each is about.</summary>
    internal static readonly Row[] Table =
    [
        new(BrokenState.Healthy, string.Empty, 0, Healthy, "fine: members: all 3 answer"),
        new(BrokenState.MemberDown, "A member is down", 0, OneLost, "wrong: members: unhealthy: m3 (connection refused); start"),
        new(BrokenState.MemberCutOff, "A member is cut off", 0, OneLost, "wrong: members: unhealthy: m3 (no leader"),
        new(BrokenState.NoMajority, "No majority", 1, "0 of 3 healthy, " + NoQuorum, "unknown: alarms: no member with a leader answers"),
        new(BrokenState.OnlyLearnerLeft, "A majority is lost for good", 1, "0 of 4 healthy, " + NoQuorum, "size: 3 members vote; 0 of 4 healthy"),
        new(BrokenState.AllDown, "No member can be seen", 1, "unknown: no endpoint gave its status", "no endpoint answers"),
        new(BrokenState.DiskFull, "A disk is full", 0, OneLost, "wrong: members: unhealthy: m3 (veche: the disk is full"),
        new(BrokenState.WritesStuck, "Writes end without an answer", 1, "writes make no progress", "wait for the disks of a quorum"),
        new(BrokenState.QuotaUsedUp, "The quota is used up", 1, "the quota is used up", "wrong: alarms: NOSPACE at m1"),
        new(BrokenState.DataWasDamaged, "Data was damaged", 0, Healthy, "look at it: data: was damaged at m3, and is repaired"),
        new(BrokenState.ArchiveFailing, "The archive is behind", 0, Healthy, "wrong: backups: the archive cannot be written at m1"),
        new(BrokenState.ArchiveGap, "The archive has a gap", 0, Healthy, "look at it: backups: the archive may have a gap before"),
        new(BrokenState.CertificateExpiresSoon, "A certificate expires", 0, "m1: a certificate in --peer-cert-file expires on", "look at it: certificates: m1"),
        new(BrokenState.PeerCertificateExpired, "A certificate expires", 1, "0 of 3 healthy, quorum 2: certificates are not valid", "replace the certificates"),
        new(BrokenState.ClientCertificateExpired, "A certificate expires", 1, "its certificate expired on", "its certificate expired on"),
    ];

    /// <summary>Checks that <c>doctor</c> cannot call fine unless it has seen every member.</summary>
    private static readonly string[] OfEveryMember = ["members", "size", "data", "replication", "failovers", "versions", "clocks", "quota", "settings"];

    [Fact]
    public async Task Each_tool_reports_each_state()
    {
        await using BrokenCluster cluster = await BrokenCluster.StartAsync(tls, users);
        var tools = new Tools(cluster, users);
        IEnumerable<Row> rows = Table.Where(row => BrokenCluster.NeedsTls(row.State) ? tls : !onlyCertificates);

        // The stuck writes leave 17 MiB, which each later restart, snapshot and archive would copy.
        foreach (Row row in rows.OrderBy(static row => row.State == BrokenState.WritesStuck))
        {
            await cluster.BreakAsync(row.State);
            bool answers = row.State is not (BrokenState.AllDown or BrokenState.ClientCertificateExpired);
            bool hasLeader = answers && row.State is not (BrokenState.NoMajority or BrokenState.OnlyLearnerLeft);
            Expect(row, await tools.RunAsync("status"), row.StatusCode, row.Status);
            await CheckDoctorAsync(row, tools, answers);
            Expect(row, await tools.RunAsync("get", BrokenCluster.Key, "--serializable"), answers ? 0 : 4, answers ? "kept" : "no endpoint answers");
            string snapshot = cluster.Archive + ".db";
            string[] stale = row.StatusCode == 0 || row.State == BrokenState.QuotaUsedUp ? [] : ["--allow-stale"];
            Expect(row, await tools.RunAsync(["snapshot", "save", snapshot, .. stale]), answers ? 0 : 4, answers && !hasLeader ? "may lack the latest" : string.Empty);
            if (users && answers)
            {
                await CheckWithoutTheRightUserAsync(row, tools);
            }

            await cluster.RepairAsync();
        }
    }

    private static async Task CheckDoctorAsync(Row row, Tools tools, bool answers)
    {
        Ended doctor = await tools.RunAsync("doctor", "-o", "plain");
        string[] lines = doctor.Output.Split('\n');
        Expect(row, doctor, !answers ? 4 : lines.Any(static line => line.StartsWith("wrong: ", StringComparison.Ordinal)) ? 1 : 0, row.Doctor);
        if (row.State is BrokenState.MemberDown or BrokenState.NoMajority or BrokenState.OnlyLearnerLeft)
        {
            Assert.All(OfEveryMember, subject => Assert.DoesNotContain($"fine: {subject}:", doctor.Output, StringComparison.Ordinal));
        }

        if (row.State == BrokenState.Healthy)
        {
            // In a cluster's first seconds too. The disk latency depends on the machine.
            Assert.DoesNotContain(
                lines, static line => line.StartsWith("wrong: ", StringComparison.Ordinal) && !line.Contains("disk latency", StringComparison.Ordinal));
        }
    }

    private static async Task CheckWithoutTheRightUserAsync(Row row, Tools tools)
    {
        foreach (string tool in (string[])["status", "doctor"])
        {
            Expect(row, await Run.CommandAsync([tool, .. tools.Options]), 5, "add --user NAME");
        }

        Expect(row, await Run.CommandAsync(["status", "--user", "root:lost", .. tools.Options]), 5, "authentication failed");
    }

    private static void Expect(Row row, Ended ended, int code, string text) => Assert.True(
        ended.Code == code && (ended.Output + ended.Error).Contains(text, StringComparison.Ordinal),
        $"{row.State}: expected status {code} and '{text}', got status {ended.Code}:\n{ended.Output}{ended.Error}");

    internal sealed record Row(BrokenState State, string Runbook, int StatusCode, string Status, string Doctor);

    [Trait("Category", "Slow")]
    public sealed class Plain() : BrokenClusterTests(tls: false, users: false);

    public sealed class WithUsers() : BrokenClusterTests(tls: false, users: true);

    [Trait("Category", "Slow")]
    public sealed class WithTls() : BrokenClusterTests(tls: true, users: false);

    [Trait("Category", "Slow")]
    public sealed class WithTlsAndUsers() : BrokenClusterTests(tls: true, users: true);

    /// <summary>The states that <see cref="WithUsers"/> cannot have.</summary>
    public sealed class Certificates() : BrokenClusterTests(tls: true, users: true, onlyCertificates: true);
}
