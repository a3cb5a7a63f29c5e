using Veche.Raft;
using Veche.Replica.Forks;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>What a replica takes from its start, and what it tells its host.</summary>
public sealed class ReplicaStartTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(6)]
    public void A_state_outside_the_log_is_refused(long index) =>
        Assert.Throws<ArgumentException>("applied", () => new ScriptedReplica(start: LogOf(2, after: 3), applied: index));

    [Fact]
    public void Time_does_not_go_back_before_the_start()
    {
        var output = new ReplicaOutput();
        new Replica(Defaults, LogOf(0), At(0), Epoch, nowNs: 100).Step(new ReplicaInput.Submit([Command(1) with { DeadlineNs = 50 }]), 0, output);
        Assert.Single(output.Refused);
    }

    [Theory]
    [InlineData(true, 1, 1, true)]
    [InlineData(false, 1, 1, false)]
    [InlineData(true, 2, 1, false)]
    [InlineData(true, 1, 0, false)]
    public void The_only_voter_of_an_existing_log_waits_for_its_host_on_request(bool isAsked, int voters, int entries, bool waits)
    {
        RaftStart start = LogOf(entries, members: Configuration.Of(Three.Voters.Take(voters)));
        var member = new ScriptedReplica(Defaults with { StartsSuspendedWhenAlone = isAsked }, start);
        Assert.Equal(waits, member.TickAt(2000 * Ms).DeadlineNs == long.MaxValue);
        Assert.Equal(waits, member.Core.Role == Role.Follower);
        member.Step(new ReplicaInput.Suspend(false));
        Assert.NotEqual(Role.Follower, member.Core.Role);
    }

    [Fact]
    public void The_host_is_told_of_a_new_leader_lineage_and_configuration_and_of_the_end_of_a_repair()
    {
        var member = new ScriptedReplica(start: LogOf(0) with { LostThroughTerm = 0 });
        Assert.Equal((true, false), (member.Hear().LeadershipChanged, member.Hear().LeadershipChanged));
        Assert.Equal(1, member.Append(through: 1).Lineage?.LastTerm);
        Assert.True(member.Persist().Recovered);
        Assert.True(Leading().Step(new ReplicaInput.Reconfigure(1, ConfigurationChange.OfPriority(Self, 2))).ConfigurationChanged);
    }

    [Fact]
    public void A_cleared_output_keeps_only_its_deadline()
    {
        var output = new ReplicaOutput
        {
            Writes = { new LogWrite { WriteId = 1 } },
            Rollbacks = { new Rollback(1, 1, 1, null) { Acknowledged = new HashSet<long>(), LedTerms = new HashSet<long>() } },
            Sends = { default },
            Apply = [],
            LogReads = { new LogRead(1, 1, 1, Second) },
            SnapshotSends = { default },
            Declined = { At(1) },
            Install = Point(1),
            SaveState = true,
            Compact = Point(1),
            ReadyReads = { 1 },
            Dispatched = { (1, 1) },
            Refused = { default },
            Acknowledged = { default },
            Administration = { default },
            LeadershipChanged = true,
            ConfigurationChanged = true,
            Recovered = true,
            Lineage = Lineage.Empty,
            HasLostEntries = true,
            DeadlineNs = 5,
        };
        output.Clear();
        Assert.Equivalent(new ReplicaOutput { DeadlineNs = 5 }, output, strict: true);
        Assert.Empty(output.Declined);
        Assert.Null(output.Lineage);
        Assert.False(output.HasLostEntries);
    }
}
