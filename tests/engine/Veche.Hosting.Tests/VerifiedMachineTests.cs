using Veche.Hosting.Archiving;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

public sealed class VerifiedMachineTests
{
    [Fact]
    public void Only_an_equal_state_counts_as_a_match_and_only_at_its_own_index()
    {
        using VerifiedMachine replayed = Of(new Adder(), 1, 2), same = Of(new Adder(), 2, 1), other = Of(new Adder(), 1, 3);
        Assert.True(replayed.DiffersFrom(other));
        Assert.Equal(0, replayed.SameBetween(0, 9));
        Assert.False(replayed.DiffersFrom(same));
        Assert.Equal((0, 1, 0), (replayed.SameBetween(0, 1), replayed.SameBetween(2, 2), replayed.SameBetween(3, 9)));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_state_that_is_saved_differently_each_time_neither_matches_nor_differs(bool isReplayedUnstable, bool isKeptUnstable)
    {
        using VerifiedMachine replayed = Of(isReplayedUnstable ? new Stamped() : new Adder(), 1), kept = Of(isKeptUnstable ? new Stamped() : new Adder(), 1);
        Assert.Equal((false, 0), (replayed.DiffersFrom(kept), replayed.SameBetween(0, 9)));
    }

    private static VerifiedMachine Of(IStateMachine machine, params long[] amounts)
    {
        var verified = new VerifiedMachine(machine);
        var batch = new ApplyBatch();
        foreach ((int i, long amount) in amounts.Index())
        {
            batch.Add(new Committed(new LogPosition(i + 1, 1), EntryKind.Command, Adder.Add(amount), WantsResult: false));
        }

        machine.Apply(batch);
        return verified;
    }

    private sealed class Stamped : Adder
    {
        private long _saves;

        protected override void Save(Stream destination) => destination.Write(BitConverter.GetBytes(++_saves));
    }
}
