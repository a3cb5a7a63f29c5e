using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>Each transfer and each change of the configuration is answered once, when its outcome is clear.</summary>
public sealed class AdministrationTests
{
    private static readonly ReplicaInput.Reconfigure Removal = new(7, ConfigurationChange.Of(ConfigurationOperation.Remove, Third));
    private static readonly ReplicaInput.Reconfigure CheckedRemoval = Removal with { Checks = new MembershipChecks([], []) };

    private readonly ScriptedReplica _leader = Leading();

    [Fact]
    public void A_transfer_is_done_when_the_next_leader_is_known()
    {
        ReplicaOutput begun = _leader.Step(new ReplicaInput.Transfer(7, Second));
        Assert.Equal(Second, Assert.Single(Sent<TimeoutNow>(begun)).To);
        Assert.Empty(begun.Administration);
        AssertEnds(Refusal.TransferInProgress, _leader.Step(new ReplicaInput.Transfer(8, Second)), token: 8);
        Assert.Empty(_leader.Receive(new VoteRequest(Second, Self, 3, _leader.Core.LastPosition, PreVote: false, LeaderTransfer: true)).Administration);
        AssertEnds(Refusal.None, _leader.Hear());
        Assert.Empty(_leader.Hear().Administration);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_transfer_is_given_up_after_an_election_timeout(bool namesTarget)
    {
        _leader.Step(new ReplicaInput.Transfer(7, namesTarget ? Second : MemberId.None));
        AssertEnds(Refusal.TransferInProgress, _leader.TickAt(1000 * Ms));
    }

    [Fact]
    public void What_the_protocol_refuses_is_answered_at_once()
    {
        AssertEnds(Refusal.BadTransferee, _leader.Step(new ReplicaInput.Transfer(7, Fourth)));
        AssertEnds(Refusal.NotLeader, Following().Step(Removal));
        AssertEnds(Refusal.NotLeader, Following().Step(CheckedRemoval));
    }

    [Theory]
    [InlineData(7, true)]
    [InlineData(8, false)]
    public void A_change_that_waits_for_its_checks_is_dropped_when_its_caller_is_gone(long token, bool isDropped)
    {
        _leader.Step(CheckedRemoval);
        _leader.Step(new ReplicaInput.WithdrawChange(token));
        Assert.Equal(isDropped, _leader.AcceptedBy(Second).Writes.Count == 0);
    }

    [Fact]
    public void A_change_is_done_when_its_final_configuration_is_applied_and_the_next_is_refused_until_then()
    {
        Assert.Empty(_leader.Step(Removal).Administration);
        Assert.Empty(_leader.Commit().Administration);
        Assert.Empty(_leader.Applied(2).Administration);
        Assert.Empty(_leader.Commit().Administration);
        AssertEnds(Refusal.ConfigurationBusy, _leader.Step(Removal with { Token = 8 }), token: 8);
        AssertEnds(Refusal.None, _leader.Applied(3));
        Assert.Empty(_leader.TickAt(1).Administration);
    }

    [Fact]
    public void The_outcome_is_unknown_when_the_leader_steps_down_before_the_commit()
    {
        _leader.Step(new ReplicaInput.Reconfigure(7, ConfigurationChange.Of(ConfigurationOperation.AddLearner, Fourth)));
        _leader.TickAt(1000 * Ms);
        AssertEnds(Refusal.None, _leader.TickAt(2000 * Ms), isUnknown: true);
    }

    [Fact]
    public void The_outcome_is_unknown_when_another_leader_has_committed_only_the_joint_configuration()
    {
        _leader.Step(Removal);
        AssertEnds(Refusal.None, _leader.Receive(new AppendRequest(Second, Self, 3, _leader.Core.LastPosition, 2, 2)), isUnknown: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_change_that_the_next_leader_overwrites_is_not_reported_as_done(bool bySnapshot)
    {
        _leader.Step(new ReplicaInput.Reconfigure(7, ConfigurationChange.Of(ConfigurationOperation.AddLearner, Fourth)));
        var point = new SnapshotPoint(new LogPosition(9, 3), Three);
        ReplicaOutput[] outputs = bySnapshot
            ? [_leader.Step(new ReplicaInput.SnapshotReceived(Second, 3, point)), _leader.Persist(), _leader.Step(new ReplicaInput.Installed(point))]
            : [_leader.Receive(new AppendRequest(Second, Self, 3, new LogPosition(1, 2), 2, 1) { Entries = EntriesOf(2, 2, term: 3) })];
        Assert.Equal(Three, _leader.Core.Configuration);
        Assert.True(Assert.Single(outputs.SelectMany(static output => output.Administration)).OutcomeUnknown);
    }

    [Fact]
    public void A_committed_change_is_done_also_when_it_is_applied_under_the_next_leader()
    {
        _leader.Step(new ReplicaInput.Reconfigure(7, ConfigurationChange.Of(ConfigurationOperation.AddLearner, Fourth)));
        _leader.Commit();
        Assert.Empty(_leader.HearNextTerm().Administration);
        AssertEnds(Refusal.None, _leader.Applied(2));
    }

    [Theory]
    [InlineData(true, Refusal.TransferInProgress)]
    [InlineData(false, Refusal.None)]
    internal void A_transfer_fails_when_another_member_than_its_target_wins(bool namesTarget, Refusal expected)
    {
        Assert.Empty(_leader.Step(new ReplicaInput.Transfer(7, namesTarget ? Third : MemberId.None)).Administration);
        AssertEnds(expected, _leader.HearNextTerm());
    }

    [Fact]
    public void A_check_waits_an_election_timeout_for_answers_and_refuses_other_changes_meanwhile()
    {
        _leader.NowNs = 1;
        _leader.Step(CheckedRemoval);
        AssertEnds(Refusal.ConfigurationBusy, _leader.Step(Removal with { Token = 8 }), token: 8);
        Assert.Equal((1000 * Ms) + 1, _leader.TickAt(1000 * Ms).DeadlineNs);
        Assert.Equal(new MembershipRefusal(MembershipRule.NoQuorum, Detail: "2"), Assert.Single(_leader.TickAt((1000 * Ms) + 1).Administration).Cause);
    }

    [Fact]
    public void A_check_ends_with_the_leadership()
    {
        _leader.Step(CheckedRemoval);
        AssertEnds(Refusal.NotLeader, _leader.HearNextTerm());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_leader_checks_nothing_before_its_predecessors_change_is_complete(bool isJoint)
    {
        Configuration inherited = isJoint ? Configuration.Of(Three.Voters, outgoingVoters: [Self, Second]) : Configuration.Of(Three.Voters, [Fourth]);
        var leader = new ScriptedReplica(start: LogOf(0) with { Entries = [new EntrySummary(1, 1, 100, inherited)] }, applied: isJoint ? 1 : 0);
        leader.Elect();
        AssertEnds(Refusal.ConfigurationBusy, leader.Step(CheckedRemoval));
    }

    [Theory]
    [InlineData(0, 0, 0, null)]
    [InlineData(5, 2, 5, 5L)]
    [InlineData(5, 2, 6, 6L)]
    public void A_member_knows_that_it_was_one_at_its_commit_index(int after, int entries, long applied, long? expected) =>
        Assert.Equal(expected, new ScriptedReplica(start: LogOf(entries, after), applied: applied).Replica.MemberAtIndex);

    private static void AssertEnds(Refusal refusal, ReplicaOutput output, long token = 7, bool isUnknown = false) =>
        Assert.Equal(new AdministrationOutcome(token, refusal, isUnknown), Assert.Single(output.Administration));
}
