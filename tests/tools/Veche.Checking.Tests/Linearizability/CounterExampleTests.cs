using Veche.Checking.Histories;
using Veche.Checking.Linearizability;
using Veche.Checking.Models;

namespace Veche.Checking.Tests.Linearizability;

public sealed class CounterExampleTests
{
    private static readonly CheckLimits Untimed = new() { Time = TimeSpan.MaxValue };
    private static readonly RegisterModel Register = new(Symbols.Null);

    [Fact]
    public void An_example_lists_the_operations_the_longest_order_and_what_blocks_it() => Assert.Equal(
        [
            "3 of the 4 operations on the register are enough to show it:",
            "  lines 1 on, outcome unknown: process 0, write 1",
            "  lines 2 to 3: process 1, cas 1 to 2",
            "  lines 4 to 5: process 2, read 1",
            "The longest valid linearization:",
            "  1. write 1",
            "  2. cas 1 to 2",
            "This operation cannot be linearized before it completes: process 2, read 1.",
        ],
        Example("0+w1 1+c12 1= 2+r 2=1 3+w1 3="));

    [Theory]
    [InlineData("0+w1 0= ")]
    [InlineData("0+r 0=_ ")]
    [InlineData("0+w1 0= 0+r 0=1 ")]
    public void A_read_from_nowhere_is_shown_alone_after_a_long_history(string words)
    {
        IReadOnlyList<string> lines = Example(string.Concat(Enumerable.Repeat(words, 600)) + "0+r 0=2");
        Assert.Equal(("1 of the", "  (none at all)"), (lines[0][..8], lines[^2]));
    }

    [Theory]
    [InlineData(0, "The longest valid linearization has 0 operations.", 0)]
    [InlineData(3, "The longest valid linearization has 6 operations and ends with:", 5)]
    public void Of_a_lock_the_last_five_steps_are_shown(int holds, string heading, int steps)
    {
        const string Acquire = "0 :invoke :acquire nil\n0 :ok :acquire nil\n", Release = "0 :invoke :release nil\n0 :ok :release nil\n";
        History history = Notation.Parse(string.Concat(Enumerable.Repeat(Acquire + Release, holds)) + Release);
        IReadOnlyList<string> lines = HistoryChecker.Check(history, HistoryModel.Mutex).CounterExample;
        Assert.Equal((heading, steps + 2), (lines[0], lines.Count));
    }

    [Fact]
    public void Of_two_broken_reads_the_earlier_is_shown() =>
        Assert.EndsWith("read 1.", Example("0+w1 0= 0+w2 0= 0+r 0=1 0+r 0=3")[^1], StringComparison.Ordinal);

    [Fact]
    public void An_example_ends_at_the_first_broken_return_and_has_nothing_to_spare()
    {
        var random = new Random(6);
        for (int round = 0; round < 300; round++)
        {
            Operation[] all =
                [.. RandomHistories.Next(random, isText: false, 20, isMutated: true).Operations.Where(static operation => operation.Outcome == Outcome.Ok)];
            if (Register.Check(all, Untimed) is { Verdict: Verdict.Invalid } result)
            {
                long end = all[Register.Check(all, Untimed with { LooksAhead = false }).Blocked].Return;
                List<Operation> kept = new Shrinker(Register).Shrink(all, result).Operations;
                Assert.All(kept, operation => Assert.True(operation.Call < end && (operation.Return <= end || operation.Return == Operation.NotReturned)));
                bool[] unobserved = Register.FindUnobserved(kept);
                Assert.All(
                    kept.Where((operation, i) => operation.Kind == OperationKind.Read || unobserved[i]),
                    spare => Assert.Equal(Verdict.Valid, Register.Check([.. kept.Where(other => other != spare)], Untimed).Verdict));
            }
        }
    }

    [Fact]
    public void When_the_exact_search_gives_up_the_last_result_for_the_example_is_shown()
    {
        IReadOnlyList<Operation> all = Notation.Registers("0+r 0=_ 0+r 0=_ 0+r 0=1").Operations;
        var model = new ScriptedModel(static (operations, limits) => Register.Check(operations, limits.LooksAhead ? limits : limits with { Steps = 0 }));
        (List<Operation> kept, LinearizabilityResult shown) = new Shrinker(model).Shrink(all, Register.Check(all, Untimed));
        Assert.Equal((all[2], Verdict.Invalid, 0), (Assert.Single(kept), shown.Verdict, shown.Blocked));
    }

    [Theory]
    [InlineData(10_000, 11)]
    [InlineData(0, 2_000)]
    public void Shrinking_stops_after_100000_steps_or_2000_searches(int cost, int expected)
    {
        // A search costs its steps and its operations.
        int searches = 0;
        var model = new ScriptedModel((operations, limits) =>
        {
            searches += limits.LooksAhead ? 1 : 0;
            return new LinearizabilityResult(Verdict.Unknown, [], -1, cost - operations.Count, "scripted");
        });
        Operation[] all = [.. Enumerable.Repeat(Notation.Registers("0+r 0=1").Operations[0], 1_024)];
        Assert.Equal(all.Length, new Shrinker(model).Shrink(all, Register.Check(all, Untimed)).Operations.Count);
        Assert.Equal(expected, searches);
    }

    private static IReadOnlyList<string> Example(string words) =>
        HistoryChecker.Check(Notation.Registers(words), HistoryModel.CasRegister, Untimed).CounterExample;

    private sealed class ScriptedModel(Func<IReadOnlyList<Operation>, CheckLimits, LinearizabilityResult> check) : KeyModel
    {
        public override LinearizabilityResult Check(IReadOnlyList<Operation> operations, CheckLimits limits) => check(operations, limits);

        public override bool[] FindUnobserved(IReadOnlyList<Operation> operations) => Register.FindUnobserved(operations);
    }
}
