using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Acknowledgements;

/// <summary>What leaders and followers tell each other for the sake of acknowledgement rules.</summary>
public sealed class AcknowledgementReportTests
{
    private static readonly AckRule AllApplied = AckRule.All(AckStage.Applied);

    [Fact]
    public void Each_origin_is_told_of_all_its_commands_in_one_message()
    {
        AckRule rule = AckRule.Leader(AckStage.Durable);
        ScriptedReplica leader = Leading(Defaults with { MaxProposalWritesInFlight = 9 });
        leader.Forwarded(Second, 1, [21, 22], rule);
        leader.Submit(Command(11, rule));
        leader.Forwarded(Third, 1, [31], rule);
        ReplicaOutput output = leader.Persist();
        Assert.Equal(new AcknowledgedSubmission(11, new LogPosition(4, 2)), Assert.Single(output.Acknowledged));
        Assert.Equal([Second, Third], output.Sends.Select(static sent => sent.To));
        List<AcknowledgedCommands> told = Sent<AcknowledgedCommands>(output);
        Assert.Equal((31L, 5L), Assert.Single(told[1].Commands));
        Assert.Equal(
            [new AcknowledgedSubmission(21, new LogPosition(2, 2)), new AcknowledgedSubmission(22, new LogPosition(3, 2))],
            Following().Receive(PeerMessage.Of(Second, Self, told[0])).Acknowledged);
    }

    [Fact]
    public void A_leader_asks_for_reports_only_while_a_rule_waits_for_them()
    {
        ScriptedReplica leader = Leading(Defaults with { MaxProposalWritesInFlight = 9 });
        Assert.Equal(AppendReports.Received, Asked(leader.Submit(Command(1, AckRule.Majority(AckStage.Received)))));
        Assert.Equal(AppendReports.Received, Asked(leader.Submit(Command(2))));
        Assert.Equal(AppendReports.Received, Asked(leader.Receive(new HeartbeatReply(Third, Self, 2, 0))));
        leader.AcceptedBy(Second);
        Assert.Equal(AppendReports.None, Asked(leader.Submit(Command(3))));
    }

    [Fact]
    public void Rules_end_with_the_leadership()
    {
        ScriptedReplica member = Leading();
        member.Submit(Command(1, AckRule.Majority(AckStage.Durable)));
        member.HearNextTerm();
        member.Elect();
        Assert.Empty(member.Commit().Acknowledged);
    }

    [Fact]
    public void The_furthest_report_of_this_term_counts()
    {
        ScriptedReplica leader = Leading();
        leader.Submit(Command(1, AllApplied));
        leader.Commit();
        leader.Applied(2);
        Assert.Empty(Report(Second, term: 2, index: 2));
        Assert.Empty(Report(Second, term: 2, index: 1));
        Assert.Empty(Report(Third, term: 3, index: 2));
        Assert.Single(Report(Third, term: 2, index: 2));

        List<AcknowledgedSubmission> Report(MemberId from, long term, long index) =>
            leader.Receive(PeerMessage.Of(from, Self, new AppliedThrough(term, index))).Acknowledged;
    }

    [Fact]
    public void A_follower_reports_its_applies_as_far_as_it_was_asked()
    {
        ScriptedReplica follower = AskedThroughTwo();
        Assert.Empty(Sent<AppliedThrough>(follower.Receive(Question(term: 1, index: 1))));
        Assert.Equal(PeerMessage.Of(Self, Second, new AppliedThrough(1, 1)), Assert.Single(follower.CatchUp(1).Sends));
        Assert.Equal(new AppliedThrough(1, 2), Assert.Single(follower.CatchUp(2).Sends).Body);
        Assert.Empty(follower.CatchUp(3).Sends);
        Assert.Equal(new AppliedThrough(1, 3), Assert.Single(Sent<AppliedThrough>(follower.Receive(Question(term: 1, index: 3)))));
    }

    [Fact]
    public void A_question_of_an_earlier_term_gets_no_report()
    {
        ScriptedReplica follower = AskedThroughTwo();
        follower.HearNextTerm();
        Assert.Empty(follower.CatchUp(1).Sends);
        Assert.Empty(Sent<AppliedThrough>(follower.Receive(Question(term: 1, index: 1))));
        Assert.Single(Sent<AppliedThrough>(follower.Receive(Question(term: 2, index: 1))));
        Assert.Empty(follower.CatchUp(2).Sends);
    }

    [Fact]
    public void A_follower_that_has_lost_its_leader_reports_nothing()
    {
        ScriptedReplica follower = AskedThroughTwo();
        follower.Hear(commit: 1);
        follower.TickAt(2000 * Ms);
        Assert.Empty(follower.Applied(1).Sends);
    }

    private static ScriptedReplica AskedThroughTwo()
    {
        ScriptedReplica follower = Following();
        follower.Append(through: 2, reports: AppendReports.Applied);
        follower.Append(through: 3);
        follower.Persist();
        return follower;
    }

    private static AppendRequest Question(long term, long index) => new(Second, Self, term, At(index), index, 0) { Reports = AppendReports.Applied };

    private static AppendReports Asked(ReplicaOutput output) => Sent<AppendRequest>(output)[0].Reports;
}
