using Veche.Checking.Histories;
using Veche.Checking.Linearizability;
using Veche.Checking.Models;

namespace Veche.Checking.Tests.Linearizability;

/// <summary>How far a search gets, and in how many steps. A search that prunes less gives the same verdicts, but too late.</summary>
public sealed class SearchProgressTests
{
    private const string Crowd = "0+w1 1+w1 2+w1 3+w1 4+w1 5+w1 0= 1= 2= 3= 4= 5= 0+r 0=2";
    private static readonly CheckLimits Untimed = new() { Time = TimeSpan.MaxValue }, Exact = Untimed with { LooksAhead = false };

    [Theory]
    [InlineData("0+w1 0= 0+c12 0= 0+c22 0= 0+r 0=2 0+w_ 0=", "0 1 2 3 4", 5)]
    [InlineData("0+w1 1+r 2+c__ 0= 1=_ 2=", "1 2 0", 3)] // what changes nothing goes first
    [InlineData("0+w1 0= 0+w2 1+r 0= 1=1", "0 2 1", 3)]
    [InlineData("0+r 1+w1 1=", "1", 2)] // a read without a result is not placed
    [InlineData("0+w1 1+w2 0= 1= 2+r 2=1", "1 0 2", 5)]
    public void A_valid_history_is_ordered_without_needless_steps(string words, string order, long steps)
    {
        LinearizabilityResult result = Search(words, Untimed);
        Assert.Equal((Verdict.Valid, order, -1, steps), (result.Verdict, string.Join(' ', result.Order), result.Blocked, result.Steps));
    }

    [Theory]
    [InlineData(Crowd, true, 6)] // no write leads to the read
    [InlineData(Crowd, false, (6 * 32) + 2)] // each write follows each subset of the others once
    [InlineData("0+w1 1+w1 2+r 2=2", false, 7)] // the second write is the first one's twin
    public void An_invalid_history_is_refuted_without_needless_steps(string words, bool looksAhead, long steps)
    {
        LinearizabilityResult result = Search(words, looksAhead ? Untimed : Exact);
        Assert.Equal((Verdict.Invalid, steps), (result.Verdict, result.Steps));
    }

    [Fact]
    public void An_append_that_puts_a_read_out_of_reach_is_not_followed()
    {
        History history = Notation.Texts("0+aa 1+ab 2+ac 3+ad 0= 1= 2= 3= 0+r 0=dcba");
        LinearizabilityResult result = new TextModel(history.Symbols, Symbols.Null).Check(history.Operations, Untimed);
        Assert.Equal(("3 2 1 0 4", 4 + 3 + 2 + 1 + 1), (string.Join(' ', result.Order), result.Steps));
    }

    [Theory]
    [InlineData(1, 7, 0)]
    [InlineData(1, 8, 9)]
    [InlineData(63, 0, 0)]
    [InlineData(64, 0, 1)]
    public void The_search_looks_ahead_by_8_reads_or_128_events(int writes, int reads, int placed)
    {
        LinearizabilityResult result = Search(Repeat("0+w1 0= ", writes) + Repeat("0+r 0=1 ", reads) + "0+r 0=2", Untimed);
        Assert.Equal((placed, writes + reads), (result.Order.Count, result.Blocked));
    }

    [Theory]
    [InlineData(2, Verdict.Unknown, "0 1", "the step limit was reached")]
    [InlineData(3, Verdict.Valid, "0 1 2", null)]
    internal void The_step_limit_is_exact_and_the_order_so_far_is_returned(long steps, Verdict verdict, string order, string? reason)
    {
        LinearizabilityResult result = Search(Repeat("0+w1 0= ", 3), Untimed with { Steps = steps });
        Assert.Equal((verdict, order, steps, reason), (result.Verdict, string.Join(' ', result.Order), result.Steps, result.Reason));
    }

    [Fact]
    public void Memory_is_compared_with_its_limit_every_4096_steps()
    {
        TimedOperation<int, int>[] operations = [.. Enumerable.Range(0, 9_000).Select(static i => new TimedOperation<int, int>(new(i, i), 1, 0))];
        Assert.Equal(4_096, LinearizabilityChecker.Check(new Sum(), operations, Untimed with { MemoryBytes = 0 }).Steps);
        Assert.Equal(8_192, LinearizabilityChecker.Check(new Sum(), operations, Untimed with { MemoryBytes = 900_000 }).Steps);
    }

    [Fact]
    public void An_invalid_result_has_a_longest_order_and_the_furthest_return()
    {
        var random = new Random(12);
        for (int round = 0; round < 400; round++)
        {
            Operation[] operations =
                [.. RandomHistories.Next(random, isText: false, 8, isMutated: true).Operations.Where(static operation => operation.Outcome == Outcome.Ok)];
            LinearizabilityResult result = new RegisterModel(Symbols.Null).Check(operations, Exact);
            int[][] orders = [.. Orders([], Symbols.Null)];
            Assert.Equal(orders.Max(static order => order.Length), result.Order.Count);
            Assert.Contains(orders, order => order.SequenceEqual(result.Order));
            Assert.Equal(orders.Max(FirstReturn), result.Blocked < 0 ? long.MaxValue : operations[result.Blocked].Return);

            IEnumerable<int> Left(int[] order) => Enumerable.Range(0, operations.Length).Except(order);
            long FirstReturn(int[] order) => Left(order).Select(i => operations[i].Return).Append(long.MaxValue).Min();
            IEnumerable<int[]> Orders(int[] order, int state) => Left(order)
                .Where(i => operations[i].Call < FirstReturn(order) && Fits(operations[i], state))
                .SelectMany(i => Orders([.. order, i], operations[i].Value)).Prepend(order);
        }

        static bool Fits(Operation next, int state) =>
            next.Kind == OperationKind.Write || state == (next.Kind == OperationKind.Read ? next.Value : next.Expected);
    }

    [Fact]
    public void Of_equally_long_orders_that_of_the_calls_is_returned() => Assert.Equal([0, 1], Search("0+w1 1+w2 0= 1= 0+r 0=3", Exact).Order);

    [Fact]
    public void A_longer_order_replaces_all_of_a_shorter_one() => Assert.Equal([1, 0, 2], Search("0+w1 1+w2 0= 1= 0+r 0=1 0+r 0=3", Exact).Order);

    [Fact]
    public void Equal_states_of_a_model_get_one_number_and_each_step_is_asked_once()
    {
        var sum = new Sum();
        var model = new InternedModel<int, int, int>(sum, [new(new(0, 1), 5, 0), new(new(0, 1), 5, 0), new(new(0, 1), -5, 0)]);
        Assert.Equal((1, 1, 1, model.Initial), (model.Step(0, 0), model.Step(0, 0), model.Step(0, 1), model.Step(1, 2)));
        Assert.Equal(3, sum.Steps);
    }

    private static string Repeat(string words, int count) => string.Concat(Enumerable.Repeat(words, count));

    private static LinearizabilityResult Search(string words, CheckLimits limits) =>
        new RegisterModel(Symbols.Null).Check(Notation.Registers(words).Operations, limits);

    private sealed class Sum : SequentialModel<int, int, int>
    {
        public int Steps { get; private set; }

        public override int Initial => 0;

        public override bool TryStep(int state, int input, int output, bool isOutputKnown, out int next)
        {
            Steps++;
            next = state + input;
            return true;
        }
    }
}
