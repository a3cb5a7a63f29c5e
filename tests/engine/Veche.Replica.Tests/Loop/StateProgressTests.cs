using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>What becomes of applies and saves that are under way when a state is replaced.</summary>
public sealed class StateProgressTests
{
    private readonly StateProgress _state = new(At(1));
    private readonly LogRead _read = new(2, 3, 100, MemberId.None);

    [Fact]
    public void A_snapshot_waits_for_its_write_and_keeps_earlier_files_until_it_is_installed()
    {
        _state.InstallAfter(writeId: 7, Point(5));
        Assert.Null(_state.Persisted(6));
        Assert.Equal((true, true, true, false), Needs());
        Assert.Equal(Point(5), _state.Persisted(7));
        Assert.Null(_state.Persisted(8));
        Assert.Equal((true, true, true, false), Needs());
        _state.EndInstall(Point(5));
        Assert.Equal((false, false, false, false), Needs());

        (bool, bool, bool, bool) Needs() => (_state.IsInstalling, _state.MayInstall(At(4)), _state.MayInstall(At(5)), _state.MayInstall(At(6)));
    }

    [Fact]
    public void The_newest_state_that_has_come_is_kept_and_no_other_is_needed()
    {
        _state.Distrust(isReplaced: false);
        SnapshotPoint newest = Point(6);
        Array.ForEach([Point(4), newest, Point(6), Point(5)], _state.Receive);
        Assert.Same(newest, _state.Received);
        Assert.False(_state.NeedsState);
        _state.BeginInstall(newest);
        Assert.Null(_state.Received);
        Assert.False(_state.NeedsState);
    }

    [Fact]
    public void New_damage_drops_the_state_that_has_come_and_no_verdict_ends_it()
    {
        _state.Distrust(isReplaced: false);
        _state.Receive(Point(4));
        _state.Distrust(isReplaced: false);
        Assert.False(_state.TrustAgain());
        Assert.True(_state.NeedsState);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_save_of_a_replaced_state_is_void_and_the_next_one_counts(bool endsBeforeInstall)
    {
        _state.BeginSaving();
        if (endsBeforeInstall)
        {
            _state.Distrust(isReplaced: false);
            Assert.False(_state.EndSaving());
            Install();
        }
        else
        {
            Install();
            Assert.False(_state.EndSaving());
        }

        _state.BeginSaving();
        Assert.True(_state.EndSaving());
    }

    [Fact]
    public void Entries_that_were_read_back_are_applied_once()
    {
        _state.BeginApplying(_read);
        Assert.Equal((true, false), (_state.EndReading(_read), _state.EndReading(_read)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Entries_that_were_read_back_for_a_wrong_state_are_dropped(bool isInstalled)
    {
        _state.BeginApplying(_read);
        _state.Distrust(isReplaced: false);
        if (isInstalled)
        {
            Install();
        }

        Assert.Equal((false, false), (_state.EndReading(_read), _state.IsApplying));
    }

    private void Install() => _state.EndInstall(_state.BeginInstall(Point(5)));
}
