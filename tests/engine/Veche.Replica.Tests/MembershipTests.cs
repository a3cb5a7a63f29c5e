using Veche.Raft;
using Veche.Replica.Tests.Acknowledgements;

namespace Veche.Replica.Tests;

/// <summary>Configuration changes that could stop a cluster are refused, and safe ones are not.</summary>
public sealed class MembershipTests
{
    private readonly ReplicaCluster _cluster = new(3);

    public MembershipTests() => _cluster.Elect(1);

    [Fact]
    public void A_voter_needs_an_address() => Assert.Contains(
        "member 4 has no address", Change(ConfigurationChange.Of(ConfigurationOperation.AddVoter, Id(4)), reachable: 4), StringComparison.Ordinal);

    [Fact]
    public void An_unreachable_voter_is_refused_when_it_would_be_needed()
    {
        _cluster.Crash(3);
        Assert.EndsWith("unreachable or behind: 3, 4", Change(With(ConfigurationOperation.AddVoter, 4)), StringComparison.Ordinal);
        _cluster.Start(3);
        Assert.Null(Change(With(ConfigurationOperation.AddVoter, 4)));
    }

    [Fact]
    public void A_member_that_crashed_a_moment_ago_does_not_count()
    {
        _cluster.Crash(3);
        Assert.EndsWith("unreachable or behind: 3", Change(With(ConfigurationOperation.Remove, 2)), StringComparison.Ordinal);
        Assert.Null(Change(With(ConfigurationOperation.Remove, 3)));
    }

    [Fact]
    public void A_learner_is_promoted_only_when_it_has_caught_up()
    {
        Assert.Null(Change(With(ConfigurationOperation.Remove, 3)));
        _cluster.CutOff(3);
        Assert.Null(Change(With(ConfigurationOperation.AddLearner, 3)));
        Assert.Contains("has not caught up", Change(With(ConfigurationOperation.Promote, 3)), StringComparison.Ordinal);

        // It answers heartbeats, but its disk has none of the new entries.
        _cluster.Heal();
        Assert.Contains("has not caught up", Change(With(ConfigurationOperation.Promote, 3), stalled: 3), StringComparison.Ordinal);
        _cluster.Settle();
        Assert.Contains("has not caught up", Change(With(ConfigurationOperation.Promote, 3), loading: 3), StringComparison.Ordinal);
        Assert.Null(Change(With(ConfigurationOperation.Promote, 3)));
    }

    [Fact]
    public void A_cluster_that_could_not_elect_may_change_its_way_out_but_none_changes_its_way_in()
    {
        ConfigurationChange allElect = ConfigurationChange.OfQuorums(new QuorumSizes(3, 1));
        Assert.Null(Change(allElect));
        _cluster.Crash(3);
        Assert.Null(Change(ConfigurationChange.OfQuorums(new QuorumSizes(3, 2))));
        Assert.Null(Change(ConfigurationChange.OfQuorums(QuorumSizes.Majority)));
        Assert.EndsWith("unreachable or behind: 3", Change(allElect), StringComparison.Ordinal);
        Assert.EndsWith("unreachable or behind: 3", Change(ConfigurationChange.OfQuorums(new QuorumSizes(2, 3))), StringComparison.Ordinal);
    }

    [Fact]
    public void A_removed_member_knows_an_index_at_which_it_was_one()
    {
        Assert.Null(Change(With(ConfigurationOperation.Remove, 1)));
        Assert.InRange(_cluster[1].Replica.MemberAtIndex!.Value, 1, _cluster[1].Replica.Core.ConfigurationIndex - 1);
        var joining = new Replica(
            new ReplicaOptions { Raft = new RaftOptions { Id = Id(4), Seed = 1 } },
            new RaftStart { HardState = new HardState(1, MemberId.None), Base = new SnapshotPoint(new LogPosition(9, 1), Configuration.Of([Id(1)])) },
            new LogPosition(9, 1),
            forwardEpoch: 1,
            nowNs: 0);
        Assert.Null(joining.MemberAtIndex);
    }

    [Theory]
    [InlineData(4, 0, 3, "AddLearner 4; Promote 4")]
    [InlineData(4, 3, 3, "AddLearner 4; Promote 4, Remove 3")]
    [InlineData(4, 1, 1, "AddLearner 4; Promote 4; transfer; Remove 1")]
    [InlineData(0, 1, 3, "transfer; Remove 1")]
    [InlineData(0, 1, 1, "No voter would be left.")]
    [InlineData(4, 9, 2, "member 9 is not in the cluster, whose members are 1, 2")]
    [InlineData(2, 2, 3, "a member cannot replace itself: the new one needs a new id")]
    public void A_goal_is_reached_learner_first_and_never_by_removing_the_leader(int add, int remove, int voters, string expected)
    {
        var goal = new MembershipGoal(Id(add), "new:1", Id(remove));
        Configuration configuration = Configuration.Of(Enumerable.Range(1, voters).Select(Id));
        MemberId leader = Id(1);
        List<string> steps = [];
        while (goal.Next(configuration, leader, mayHaveBegun: steps.Count > 0) is { Action: not MembershipAction.Done } step)
        {
            if (step.Refusal is { } refusal)
            {
                steps.Add(refusal.ToString());
                break;
            }

            if (step.Change is { } change)
            {
                steps.Add(string.Join(", ", change.Operations.Select(static operation => $"{operation.Operation} {operation.Member}")));
                Assert.True(change.TryApply(configuration, out Configuration? next, out _));
                configuration = next.LeaveJoint();
            }
            else
            {
                steps.Add("transfer");
                leader = configuration.Voters[^1];
            }
        }

        Assert.Equal(expected, string.Join("; ", steps));
    }

    private static MemberId Id(int number) => new((ulong)number);

    private static ConfigurationChange With(ConfigurationOperation operation, int member) =>
        ConfigurationChange.Of(operation, Id(member)) with { Addresses = new Dictionary<MemberId, string> { [Id(member)] = "host:1" } };

    /// <summary>Runs a change at member 1 to its end. Returns why it was refused; null when it was made.</summary>
    private string? Change(ConfigurationChange change, int reachable = 0, int loading = 0, int stalled = 0)
    {
        ReplicaCluster.Node leader = _cluster[1];
        long lastIndex = leader.Replica.Core.LastPosition.Index;
        leader.Administration.Clear();
        _cluster.Step(leader, new ReplicaInput.Reconfigure(1, change) { Checks = new MembershipChecks([Id(reachable)], [Id(loading)]) });
        for (int heartbeat = 0; heartbeat < 30 && leader.Administration.Count == 0; heartbeat++)
        {
            _cluster.Tick(1, 100);
            if (stalled == 0)
            {
                _cluster.Settle();
            }
            else
            {
                _cluster.Deliver();
            }
        }

        AdministrationOutcome outcome = Assert.Single(leader.Administration);
        Assert.False(outcome.OutcomeUnknown);
        Assert.Equal(outcome.Reason is null ? Refusal.None : Refusal.ConfigurationInvalid, outcome.Refusal);
        Assert.Equal(outcome.Reason is null, leader.Replica.Core.LastPosition.Index > lastIndex);
        return outcome.Reason;
    }
}
