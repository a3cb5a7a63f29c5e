using Veche.Raft;
using Veche.Replica.Autopilot;
using static Veche.Replica.Tests.Autopilot.Processes;

namespace Veche.Replica.Tests.Autopilot;

public sealed class AutopilotReportTests
{
    private static readonly AutopilotReport Full = Member('b') with
    {
        State = Member('b', "ab").State with { Joins = true, MemberAt = 0, KnowsCluster = true, Switches = 5 },
        Status = new(AutopilotActivity.Waiting, "for a spare"),
        AppliedIndex = 9,
        IsLeaderless = true,
        Zone = "zone",
        Summary = "summary",
        Recovery = new RecoveryReport(4, HasData: true, new LogPosition(12, 3), IsRecovering: true),
        RemovedSpares = [new(8), new(9)],
    };

    [Fact]
    public void Every_field_arrives()
    {
        static AutopilotReport Scalars(AutopilotReport report) =>
            report with { State = report.State with { Members = Full.Members }, Members = Full.Members, Lineage = History, RemovedSpares = Full.RemovedSpares };

        foreach (AutopilotReport sent in new[] { Full, Spare('a') })
        {
            AutopilotReport read = Read(sent.Write());
            Assert.Equal(Scalars(sent), Scalars(read));
            Assert.Equal(sent.State.Members, read.State.Members);
            Assert.Equal(sent.Members, read.Members);
            Assert.Equal(sent.RemovedSpares, read.RemovedSpares);
            Assert.True(sent.Lineage.IsSameAs(read.Lineage));
        }
    }

    [Fact]
    public void A_report_may_end_only_where_those_of_the_two_earlier_releases_do()
    {
        byte[] bytes = Full.Write();
        IEnumerable<int> ends = Enumerable.Range(0, bytes.Length).Where(length => Record.Exception(() => Read(bytes[..length])) is not IOException);
        Assert.Equal(["", "zone"], ends.Select(length => Read(bytes[..length]).Zone).ToArray());
        Assert.Throws<IOException>(() => Read([2, .. bytes[1..]]));
    }

    [Fact]
    public void A_report_lists_no_more_members_than_a_configuration_has()
    {
        static AutopilotReport Listing(int members) => Read((Full with { Members = [.. Enumerable.Repeat(At('a'), members)] }).Write());
        Assert.Equal(Configuration.MaxMembers, Listing(Configuration.MaxMembers).Members.Count);
        Assert.Throws<IOException>(() => Listing(Configuration.MaxMembers + 1));
    }

    private static AutopilotReport Read(byte[] bytes) => AutopilotReport.Read(new MemoryStream(bytes));
}
