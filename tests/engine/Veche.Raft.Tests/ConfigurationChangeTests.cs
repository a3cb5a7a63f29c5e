using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>Which changes fit a configuration, and how a leader carries them out.</summary>
public sealed class ConfigurationChangeTests
{
    [Theory]
    [InlineData(ConfigurationOperation.AddVoter, new[] { 4 })]
    [InlineData(ConfigurationOperation.AddLearner, new[] { 4 })]
    [InlineData(ConfigurationOperation.Promote, new[] { 3 })]
    [InlineData(ConfigurationOperation.Remove, new[] { 1, 2, 3 })]
    [InlineData((ConfigurationOperation)9, new int[0])]
    public void An_operation_fits_only_members_of_the_right_kind(ConfigurationOperation operation, int[] fitting)
    {
        for (int member = 0; member <= 4; member++)
        {
            bool fits = ConfigurationChange.Of(operation, M(member)).TryApply(Configuration.Of([M(1), M(2)], [M(3)]), out _, out string? reason);
            Assert.Equal(fitting.Contains(member), fits);
            Assert.Equal(fits ? null : $"{operation} does not fit member {member}.", reason);
        }
    }

    [Fact]
    public void All_priorities_of_a_change_take_effect_and_each_witness_must_be_added()
    {
        ConfigurationChange change = ConfigurationChange.Of(ConfigurationOperation.AddLearner, M(4)) with { Priorities = [(M(1), 5), (M(2), 0)] };
        Assert.True((change with { Witnesses = [M(4)] }).TryApply(Voters(3), out Configuration? next, out _));
        Assert.Equal("voters {1 2 3} learners {4} witnesses {4} priorities {1:5 2:0}", next.ToString());
        Assert.False((change with { Witnesses = [M(4), M(5)] }).TryApply(Voters(3), out _, out _));
    }

    [Fact]
    public void A_change_waits_for_the_one_before_and_the_followers_are_the_members_in_order()
    {
        CoreHarness node = LeaderOf(Configuration.Of([Self, M(3)], [M(4)]));
        Assert.Equal(2, node.Change(ConfigurationOperation.AddLearner, M(2)).FirstProposedIndex);
        Assert.Equal(Refusal.ConfigurationBusy, node.Change(ConfigurationOperation.Remove, M(4)).Refusal);
        node.CommitEverything();
        Assert.Equal(3, node.Change(ConfigurationOperation.Remove, M(4)).FirstProposedIndex);
        Assert.Equal([M(2), M(3)], node.Core.Followers.Select(static follower => follower.Member));
    }

    [Fact]
    public void The_commit_of_an_earlier_entry_does_not_end_a_joint_configuration()
    {
        CoreHarness node = LeaderOf(Voters(3));
        node.Propose("a");
        node.Change(ConfigurationOperation.Remove, M(3));
        node.Persist();
        node.Accept(M(2), 2);
        Assert.Equal((2, true), (node.Core.CommitIndex, node.Core.Configuration.IsJoint));
    }

    [Fact]
    public void A_leader_sends_no_entries_once_its_removal_is_committed()
    {
        CoreHarness node = LeaderOf(Voters(2), DefaultOptions with { MaxInflightAppends = 1 });
        node.Change(ConfigurationOperation.Remove, Self);
        node.CommitEverything();
        node.Propose("a");
        node.Accept(M(2), 3);
        Assert.Equal(Role.Follower, node.Core.Role);
        Assert.Empty(node.AppendsTo(M(2)));
    }
}
