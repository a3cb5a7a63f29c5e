using Veche.Log;
using Veche.Raft;
using Veche.Replica.Failures;
using Veche.Replica.Integrity;
using Veche.Replica.Tests.Forks;
using Veche.Replica.Tests.Typed;
using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Integrity;

/// <summary>A new build replays a log of five deposits of 1.</summary>
public sealed class VerifiedReplayTests : IDisposable
{
    private readonly AppliedRecord _record = new(new MemoryDisk(), incarnation: 1);
    private readonly List<Entry> _entries =
        [.. Enumerable.Range(1, 5).Select(static index => new Entry(index, 7, EntryKind.Command, DepositOf(1, index).Seal(new MemberId(1), index)))];

    private FailureDriver? _failures;

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(3, 1, 3)]
    [InlineData(1, 3, 3)]
    public void The_replay_goes_as_far_as_was_applied_or_committed(int applied, long committed, int replayed)
    {
        Applies(new Till(), through: applied);
        var code = new Till();
        Assert.Null(Replay(code, committed));
        Assert.Equal(replayed, code.Total);
    }

    [Fact]
    public void Another_result_or_state_is_named_with_its_index()
    {
        Release<Holdings> before = Bank();
        Applies(before, through: 2);
        Hashes(before);
        Applies(before, through: 4);
        Assert.Null(Replay(Bank()));
        AssertBegins("the command 'deposit' at index 4 gets another result", Replay(Bank(maxAnswer: 3)));
        AssertBegins("$state.Total has other values at index 2", Replay(Bank(unit: 100)));
    }

    [Fact]
    public void Results_of_another_format_and_commands_that_are_skipped_now_are_not_compared()
    {
        var code = new Till();
        ApplyBatch batch = BatchAfter(0, DepositOf(1, 1), DepositOf(1, 2));
        batch.Skip(1, cause: null);
        code.Apply(batch);
        Assert.Null(VerifiedReplay.FirstDifference(code, batch, static _ => 0));
    }

    [Fact]
    public void A_Save_of_its_own_is_compared_only_with_another_such_one()
    {
        var before = new Till();
        Applies(before, through: 2);
        Hashes(before);
        Assert.Null(Replay(Proving(new Till())));
        Assert.Null(Replay(Bank()));
        Assert.Null(Replay(Proving(new Till(version: 2) { Trailer = static () => "0" }.Allowing(2, "$state"))));
        AssertBegins("Save writes other values at index 2", Replay(Proving(new Till { Trailer = static () => "0" })));

        _record.WriteState(2, new Dictionary<string, ulong> { [".Total"] = 1 });
        Assert.Null(Replay(Proving(new Till())));
    }

    [Fact]
    public void A_new_build_must_save_what_it_has_loaded_unless_it_saves_the_time()
    {
        Till before = new Till { Trailer = static () => " 1" }.Activated();
        Proving(new Till { Trailer = before.Trailer }).RestoredFrom(before);
        Assert.Throws<InvalidDataException>(() => Proving(new Till()).RestoredFrom(before));

        int seconds = 2;
        var stamping = new Till { Trailer = () => $" {seconds}" };
        stamping.SaveProof = new SaveProof(stamping, spillTo: null, () => seconds++);
        Assert.Equal(before.Applied, stamping.RestoredFrom(before).Applied);
    }

    [Theory]
    [InlineData(5, 1, 1)]
    [InlineData(6, 6, 4)]
    public void The_replay_stops_before_a_command_whose_skip_may_not_be_committed(long committed, long applied, int total)
    {
        _entries.Add(new Entry(6, 7, EntryKind.Command, SkipLog.EntryFor(2)));
        var code = new Till();
        Assert.Null(Replay(code, committed, isolates: true));
        Assert.Equal((applied, total, EntryFate.Applied), (code.Applied.Index, code.Total, _failures!.Report(applied, 0).Fate));
    }

    [Fact]
    public void A_command_that_was_skipped_must_be_skipped_again()
    {
        _entries.Add(new Entry(6, 7, EntryKind.Command, SkipLog.EntryFor(2)));
        Applies(new Till(), through: 3, skipped: 2);
        var code = new Till();
        Assert.Null(Replay(code, isolates: true));
        Assert.Equal(2, code.Total);
        AssertBegins("entry 2 was skipped", Replay(new Till()));
    }

    [Fact]
    public void Code_needs_the_active_rules_also_with_nothing_to_replay()
    {
        Assert.Null(Replay(new Till(version: 2, oldest: 2)));
        Assert.Throws<StateDamagedException>(() => Replay(new Till(version: 2, oldest: 2).Activated(1)));
    }

    public void Dispose() => _record.Dispose();

    private static Release<Holdings> Bank(int unit = 1, int maxAnswer = int.MaxValue)
    {
        var code = new Release<Holdings>(new Holdings(0), DepositFormats.Default);
        return code.On("deposit", (Deposit deposit) => Math.Min(maxAnswer, code.Set(new(code.State.Total + (unit * deposit.Amount))).Total / unit));
    }

    private static Till Proving(Till code)
    {
        code.SaveProof = new SaveProof(code, spillTo: null, static () => { });
        return code;
    }

    private void Hashes(TypedStateMachine code) => _record.WriteState(code.Applied.Index, StateHasher.PinParts(code, spillTo: null, CancellationToken.None)()!);

    private void Applies(TypedStateMachine code, int through, int? skipped = null)
    {
        for (long index = code.Applied.Index + 1; index <= through; index++)
        {
            ApplyBatch batch = BatchAfter(index - 1, DepositOf(1, index));
            if (index == skipped)
            {
                batch.Skip(0, cause: null);
            }

            code.Apply(batch);
            _record.WriteResults(code, batch);
        }
    }

    private string? Replay(TypedStateMachine code, long committed = 0, bool isolates = false)
    {
        using WriteAheadLog log = WrittenLogs.Open(new MemoryDisk(), _entries);
        _failures = isolates ? new FailureDriver(SkipLog.Read(log), 0, log.Last.Index, isReplayVerified: true) : null;
        return VerifiedReplay.Run(code, log, committed, _record, _failures);
    }
}
