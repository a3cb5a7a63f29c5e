using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>When leadership moves, and to which member: on request, for a priority and for health.</summary>
public sealed class HandOverTests
{
    private static readonly RaftOptions Measured = DefaultOptions with { StallBoundMs = 100 };

    [Fact]
    public void The_transferee_campaigns_without_a_pre_vote_and_a_leader_does_not()
    {
        var order = new TimeoutNow(M(2), Self, 1);
        CoreHarness node = MemberOf(Voters(2), DefaultOptions with { PreVote = true }, 1);
        node.Receive(order);
        Assert.Equal([new VoteRequest(Self, M(2), 2, new LogPosition(1, 1), PreVote: false, LeaderTransfer: true)], node.Messages);
        Assert.False(LeaderOf(Voters(2)).Receive(order).LeadershipChanged);
    }

    [Theory]
    [InlineData(1, Refusal.BadTransferee)]
    [InlineData(9, Refusal.BadTransferee)]
    [InlineData(2, Refusal.None)]
    [InlineData(3, Refusal.TransferInProgress)]
    internal void A_transfer_is_not_redirected_or_prolonged_and_keeps_the_members_as_they_are(int second, Refusal expected)
    {
        CoreHarness node = LeaderOf(Voters(3));
        node.Step(new RaftInput.TransferLeadership(M(2)));
        node.Wait(99);
        Assert.Equal(expected, node.Step(new RaftInput.TransferLeadership(M(second))).Refusal);
        Assert.Equal(Refusal.TransferInProgress, node.Change(ConfigurationOperation.AddLearner, M(4)).Refusal);
        Assert.Equal(M(2), node.Core.TransferTarget);
        node.Wait(1);
        Assert.True(node.Core.TransferTarget.IsNone);
    }

    [Theory]
    [InlineData(3, 2)]
    [InlineData(4, 4)]
    [InlineData(5, 5)]
    [InlineData(7, 5)]
    public void A_successor_is_chosen_by_health_then_activity_then_log_then_priority(int members, int expected)
    {
        CoreHarness node = LeaderOf(members < 4 ? Voters(members) : Voters(members).WithPriority(M(4), 9));
        node.Propose("a", "b");
        node.Accept(M(6), 3);
        node.Accept(M(7), 3);
        node.Wait(100);
        node.ReplyFrom(M(2));
        node.ReplyFrom(M(3));
        node.ReplyFrom(M(4));
        node.Accept(M(5), 2);
        node.ReplyFrom(M(7), isIll: true);
        node.Step(new RaftInput.TransferLeadership(MemberId.None));
        Assert.Equal(M(expected), node.Core.TransferTarget);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_gives_way_only_when_its_first_entry_and_its_configuration_are_committed(bool changesMembers)
    {
        CoreHarness node = MemberOf(Configuration.Of([Self, M(2), M(3)], [M(4)]).WithPriority(M(3), 5).WithPriority(M(4), 9));
        node.BecomeLeader();
        if (changesMembers)
        {
            node.CommitEverything();
            node.Change(ConfigurationOperation.AddLearner, M(5));
        }

        MemberId Look()
        {
            node.Accept(M(3), node.Core.LastPosition.Index);
            node.Accept(M(4), node.Core.LastPosition.Index);
            node.Wait(100);
            return node.Core.TransferTarget;
        }

        Assert.Equal((MemberId.None, MemberId.None), (Look(), Look()));
        node.Persist();
        Assert.Equal(M(3), Look());
        Assert.All(Enumerable.Range(0, 10), _ => Assert.True(Look().IsNone));
        Assert.Equal(M(3), Look());
    }

    [Theory]
    [InlineData("behind", Role.Candidate)]
    [InlineData("up to date", Role.Follower)]
    [InlineData("may not lead", Role.Follower)]
    [InlineData("vote is taken", Role.Follower)]
    [InlineData("leader before", Role.Follower)]
    [InlineData("leader after", Role.Follower)]
    public void Priority_zero_campaigns_only_for_a_candidate_that_lacks_its_entries_while_no_member_leads(string situation, Role expected)
    {
        CoreHarness node = MemberOf(Voters(4).WithPriority(Self, 0).WithPriority(M(4), 0), null, 1);
        var behind = new VoteRequest(M(2), Self, 2, LogPosition.Zero, PreVote: true, LeaderTransfer: false);
        var heartbeat = new Heartbeat(M(3), Self, 1, 0, 0);
        Message[] messages = situation switch
        {
            "up to date" => [behind with { Last = node.Core.LastPosition }],
            "may not lead" => [behind with { From = M(4) }],
            "vote is taken" => [behind with { From = M(3), Last = node.Core.LastPosition, PreVote = false }, behind],
            "leader before" => [heartbeat, behind],
            "leader after" => [behind, heartbeat],
            _ => [behind],
        };
        Array.ForEach(messages, message => node.Receive(message));
        node.TimeOut();
        Assert.Equal(expected, node.Core.Role);
    }

    [Fact]
    public void Priority_zero_counts_its_timeouts_anew_after_it_heard_a_leader()
    {
        CoreHarness node = MemberOf(Voters(3).WithPriority(Self, 0));
        node.TimeOut(6);
        node.Receive(new Heartbeat(M(2), Self, 1, 0, 0));
        node.TimeOut(6);
        Assert.Equal(Role.Follower, node.Core.Role);
    }

    [Fact]
    public void A_caretaker_serves_the_member_that_asked_a_timeout_at_a_time_and_goes_silently()
    {
        CoreHarness node = MemberOf(Voters(3).WithPriority(Self, 0), DefaultOptions with { PreVote = true }, 1);
        node.AskForVote(M(3), 2, preVote: true);
        node.TimeOut();
        node.BecomeLeader();
        node.Wait(100);
        node.Wait(99);
        Assert.Equal(M(3), node.Core.TransferTarget);
        Assert.Empty(node.Wait(10).Messages);
        Assert.Equal(Role.Follower, node.Core.Role);
    }

    [Fact]
    public void An_ill_leader_stays_while_only_members_that_may_not_lead_are_well_and_tries_again_after_four_timeouts()
    {
        CoreHarness node = LeaderOf(Voters(5).WithPriority(M(3), 0).WithPriority(M(4), 0).WithPriority(M(5), 0));
        node.Step(new RaftInput.StateTrusted(false));
        node.Wait(0);
        Assert.Equal(M(2), node.Core.TransferTarget);
        node.ReplyFrom(M(2), isIll: true);
        node.Wait(100);
        node.ReplyFrom(M(2));
        node.Wait(299);
        Assert.Equal((Role.Leader, MemberId.None), (node.Core.Role, node.Core.TransferTarget));
        node.ReplyFrom(M(2));
        node.Wait(1);
        Assert.Equal(M(2), node.Core.TransferTarget);
    }

    [Fact]
    public void Illness_does_not_redirect_a_transfer()
    {
        CoreHarness node = LeaderOf(Voters(3));
        node.Step(new RaftInput.TransferLeadership(M(3)));
        node.Step(new RaftInput.StateTrusted(false));
        node.Wait(10);
        Assert.Equal(M(3), node.Core.TransferTarget);
    }

    [Fact]
    public void A_tick_that_was_not_due_does_not_excuse_late_ones()
    {
        CoreHarness node = LeaderOf(Voters(3), Measured);
        for (int i = 0; i < 3; i++)
        {
            node.Wait(0);
            node.Wait(60);
        }

        Assert.Equal(Ailments.Loop, node.Core.Ailments);
    }

    [Fact]
    public void A_member_that_falls_ill_again_sits_out_as_many_elections_again()
    {
        var node = new CoreHarness(options: Measured);
        node.Step(new RaftInput.ApplyStalled(true));
        node.TimeOut(4);
        node.Pass(100);
        node.Step(new RaftInput.ApplyStalled(false));
        Assert.Equal(Ailments.None, node.Core.Ailments);
        node.Step(new RaftInput.ApplyStalled(true));
        node.TimeOut(4);
        Assert.Equal(Role.Follower, node.Core.Role);
    }

    [Fact]
    public void A_follower_notices_a_stalled_disk_without_a_tick()
    {
        var node = new CoreHarness(options: Measured);
        node.AppendFrom(M(2), 1, LogPosition.Zero, 0, 1);
        node.Core.Step(new Heartbeat(M(2), Self, 1, 0, 1), 100_000_001, new RaftOutput());
        Assert.Equal(Ailments.Disk, node.Core.Ailments);
    }
}
