using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>Which member is asked for its state, which one gives it, and which states are taken.</summary>
public sealed class StateRequestTests
{
    [Fact]
    public void Members_with_data_are_asked_in_turn_with_pauses_that_double_up_to_32_timeouts()
    {
        ScriptedReplica member = Following(start: LogOf(1, members: Configuration.Of([Self, Second, Third, Fourth]).WithWitnesses([Third])));
        Assert.Equal(Second, Assert.Single(member.Distrust().Sends).To);
        int[] pauses = [1, 1, 1, 2, 2, 4, 4, 8, 8, 16, 16, 32, 32, 32];
        foreach ((int turn, int seconds) in pauses.Index())
        {
            member.NowNs += (seconds * 1000 * Ms) - 1;
            Assert.Equal(member.NowNs + 1, member.Hear().DeadlineNs);
            Assert.Equal(turn % 2 == 0 ? Fourth : Second, Assert.Single(member.TickAt(member.NowNs + 1).Sends).To);
        }

        // New damage begins with a short pause again.
        Assert.Single(member.Distrust().Sends);
        member.NowNs += 1000 * Ms;
        Assert.Single(member.Hear().Sends);
    }

    [Fact]
    public void A_resend_shortens_the_pause_by_a_heartbeat_interval()
    {
        ScriptedReplica member = Following();
        member.Distrust();
        Assert.Equal(900 * Ms, member.Step(new ReplicaInput.Resend()).DeadlineNs);
    }

    [Fact]
    public void A_state_goes_only_to_a_member_and_once_at_a_time()
    {
        ScriptedReplica member = Following(start: LogOf(1), applied: 1);
        Assert.False(Gives(member, Fourth));
        Assert.True(Gives(member, Third));
        member.Step(new ReplicaInput.SnapshotSending(Third, 1));
        Assert.Equal((true, false), (Gives(member, Second), Gives(member, Third)));
    }

    [Fact]
    public void Neither_a_witness_nor_a_member_that_installs_a_snapshot_gives_its_state()
    {
        ReplicaOptions witness = Defaults with { Raft = Defaults.Raft with { IsWitness = true } };
        Assert.False(Gives(Following(witness, LogOf(1, members: Three.WithWitnesses([Self])), applied: 1), Third));

        ScriptedReplica member = Following(start: LogOf(1), applied: 1);
        member.Snapshot(9);
        Assert.False(Gives(member, Third));
    }

    /// <summary>The log has entries 4 to 6, of term 1.</summary>
    [Theory]
    [InlineData(2, 1, 5, "declined")]
    [InlineData(3, 1, 5, "installed")]
    [InlineData(5, 1, 5, "installed")]
    [InlineData(6, 1, 5, "kept")]
    [InlineData(7, 1, 6, "kept")]
    [InlineData(6, 2, 5, "kept")]
    [InlineData(6, 2, 6, "declined")]
    public void A_state_is_judged_by_the_committed_entry_at_its_index(long index, long term, long commit, string expected)
    {
        ScriptedReplica member = Following(start: LogOf(3, after: 3), applied: commit);
        member.Distrust();
        var point = new SnapshotPoint(new LogPosition(index, term), Three);
        ReplicaOutput output = member.Reseed(point);
        Assert.Equal(expected == "installed" ? point : null, output.Install);
        Assert.Equal(expected == "declined", output.Declined.Contains(point.Position));
        Assert.Equal(expected == "declined", Sent<StateWanted>(output).Count == 1);
    }

    [Fact]
    public void A_state_waits_for_a_durable_log_and_is_not_installed_beside_another()
    {
        ScriptedReplica member = Following();
        member.Distrust();
        member.Append(through: 3, commit: 3);
        Assert.Null(member.Reseed(Point(2)).Install);
        Assert.Equal(Point(2), member.Persist().Install);
        Assert.Null(member.Reseed(Point(3)).Install);
        Assert.Null(member.Step(new ReplicaInput.Installed(Point(2))).Install);
    }

    [Fact]
    public void A_leaders_snapshot_is_declined_when_the_log_has_its_entries()
    {
        ScriptedReplica follower = Following(start: LogOf(3));
        Assert.Equal(At(3), Assert.Single(follower.Snapshot(3).Declined));
        Assert.Empty(follower.Snapshot(4).Declined);
    }

    private static bool Gives(ScriptedReplica member, MemberId to) => member.Receive(PeerMessage.Of(to, Self, new StateWanted(0))).SnapshotSends.Count > 0;
}
