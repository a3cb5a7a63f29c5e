using Veche.Raft;
using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Typed;

public sealed class DurableStateMachineTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_checkpoint_has_the_position_the_results_and_what_is_active(bool isActive)
    {
        var code = new DurableTill();
        code.Feed(isActive ? ActivationOf(code.Own) : DepositOf(0, request: 2), DepositOf(5));
        code.Flush();
        var resumed = new DurableTill(Assert.Single(code.Commits));
        Assert.Equal((new LogPosition(2, 7), 2L, 2L, isActive), (resumed.Applied, resumed.DurableIndex, code.DurableIndex, resumed.Active is not null));
        Assert.Equal("Duplicate 5", resumed.Feed(DepositOf(5)));
    }

    [Theory]
    [InlineData("handler")]
    [InlineData("commit")]
    [InlineData("load")]
    public void A_store_that_has_failed_is_neither_committed_nor_built_on(string failing)
    {
        var code = new DurableTill { IsFull = failing == "commit" };
        _ = failing switch
        {
            "handler" => Assert.Throws<StateMachineFailedException>(() => code.Feed(DepositOf(-1))),
            "commit" => Assert.Throws<InvalidOperationException>(code.Flush),
            _ => (Exception)Assert.Throws<EndOfStreamException>(() => code.Restore(Stream.Null, new LogPosition(1, 1))),
        };
        code.IsFull = false;
        code.Flush();
        Assert.Throws<InvalidOperationException>(() => code.Feed(DepositOf(1)));
        Assert.Throws<InvalidOperationException>(() => code.Capture());
        Assert.Empty(code.Commits);
    }

    [Fact]
    public void A_snapshot_mends_a_store_and_is_committed_at_both_ends()
    {
        var code = new DurableTill();
        Assert.Throws<StateMachineFailedException>(() => code.Feed(DepositOf(-1)));
        Assert.True(code.IsBroken);
        var other = new DurableTill();
        other.Feed(DepositOf(5));
        using var saved = new MemoryStream();
        code.RestoredFrom(other).SaveTo(saved);
        Assert.Equal((false, 1L, 1L, "05"), (code.IsBroken, code.DurableIndex, other.DurableIndex, Convert.ToHexString(saved.ToArray())));
    }
}
