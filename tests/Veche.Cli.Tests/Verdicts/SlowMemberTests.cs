using Veche.Api;
using Veche.Api.Members;
using Veche.Cli.Doctor;
using Veche.Remote;

namespace Veche.Cli.Tests.Verdicts;

/// <summary>What <c>status</c> and <c>doctor</c> say of members that run, and are slow. m1 leads.</summary>
public sealed class SlowMemberTests
{
    private readonly EndpointStatus[] _members = [StatusOf(1), StatusOf(2), StatusOf(3)];

    [Theory]
    [InlineData("disk", "disk latency", "the disk of m3 is slow or stalled")]
    [InlineData("apply", "members", "m3 (it does not keep up with applying entries)")]
    [InlineData("links", "round trips", "the links of m3 are slow")]
    public void The_member_and_what_is_slow_are_named(string ailment, string subject, string text)
    {
        _members[2].More!.Ailments.Add(ailment);
        Assert.Contains(ailment, _members[2].Problem, StringComparison.Ordinal);
        Assert.Equal(new ClusterSummary(true, "2 of 3 healthy, quorum 2: not one more may fail"), ClusterSummary.Of(_members));
        Assert.Contains("not one more may fail", Examine("size", string.Empty), StringComparison.Ordinal);
        Assert.Contains(text, Examine(subject, string.Empty), StringComparison.Ordinal);
    }

    [Fact]
    public void A_slow_link_is_named_by_its_ends()
    {
        const string Text = """
            etcd_network_peer_round_trip_time_seconds_bucket{To="2",le="0.001"} 9
            etcd_network_peer_round_trip_time_seconds_bucket{To="2",le="0.8"} 9
            etcd_network_peer_round_trip_time_seconds_bucket{To="3",le="0.001"} 0
            etcd_network_peer_round_trip_time_seconds_bucket{To="3",le="0.8"} 9
            """;
        Assert.Contains("800 ms, slow from m1 to m3", Examine("round trips", Text), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "a quorum names m1 as leader, but reads time out")]
    [InlineData(false, "no quorum")]
    public void Reads_that_time_out_do_not_show_that_the_quorum_is_lost(bool timedOut, string verdict)
    {
        ClusterSummary summary = ClusterSummary.Of([.. _members.Select(member => member with { ConfirmationError = "no", ConfirmationTimedOut = timedOut })]);
        Assert.False(summary.HasQuorum);
        Assert.StartsWith($"0 of 3 healthy, quorum 2: {verdict}", summary.Text, StringComparison.Ordinal);
    }

    private static EndpointStatus StatusOf(ulong id)
    {
        var response = new StatusResponse { Header = new ResponseHeader { MemberId = id }, Leader = 1, Version = "3.5.30" };
        return new EndpointStatus($"http://m{id}", response, new Member { ID = id, Name = $"m{id}" }, null, TimeSpan.Zero) { More = new DescribeReply() };
    }

    private string Examine(string subject, string leaderMetrics)
    {
        MemberExam[] exams = [.. _members.Select(member => new MemberExam(member, Metrics.Parse(member.IsLeader ? leaderMetrics : string.Empty), null))];
        return Checkup.Of(new Patient(exams, true, [])).Single(finding => finding.Subject == subject).ToString();
    }
}
