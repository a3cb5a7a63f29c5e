using Veche.Checking.Histories;
using Veche.Checking.Models;

namespace Veche.Checking.Tests.Linearizability;

public sealed class HistoryCheckerTests
{
    private static readonly CheckLimits Untimed = new() { Time = TimeSpan.MaxValue };

    [Theory]
    [InlineData(":read nil", "Register CasRegister KeyValue ListAppend Set")]
    [InlineData(":read 1", "Register CasRegister KeyValue")]
    [InlineData(":read [1]", "ListAppend Set")]
    [InlineData(":write 1", "Register CasRegister KeyValue")]
    [InlineData(":cas [1 2]", "CasRegister")]
    [InlineData(":append 1", "KeyValue ListAppend")]
    [InlineData(":txn []", "ListAppend")]
    [InlineData(":add 1", "Set")]
    [InlineData(":acquire nil", "Mutex")]
    [InlineData(":release nil", "Mutex")]
    public void An_operation_is_bad_input_for_all_but_its_own_models(string operation, string models) => Assert.Equal(
        models,
        string.Join(' ', Enum.GetValues<HistoryModel>()
            .Where(model => Record.Exception(() => Notation.Judge(InTurn(operation), model)) is not HistoryFormatException)));

    [Fact]
    public void Failures_reads_without_a_result_and_unobserved_open_writes_are_not_counted() => Assert.Equal(
        "linearizable: 3 operations on 1 key",
        HistoryChecker.Check(Notation.Registers("0+w1 0= 0+w2 0! 0+w3 0? 0+r 0? 0+w4 0? 0+r 0=4"), HistoryModel.Register).Summary);

    [Fact]
    public void Undecided_keys_are_counted() => Assert.Equal(
        "the step limit was reached on key 7 and 2 more",
        HistoryChecker.Check(InTurn(":write [7 1]|:write [8 1]|:write [9 1]"), HistoryModel.Register, Untimed with { Steps = 0 }).Summary);

    [Fact]
    public void A_key_that_is_too_hard_for_the_first_pass_is_refuted_in_the_second()
    {
        // 15 concurrent writes take 15 * 2^14 steps.
        static string Writes(string type) => string.Concat(Enumerable.Range(0, 15).Select(process => $"{process} :{type} :write 1\n"));
        History history = Notation.Parse($"{Writes("invoke")}{Writes("ok")}0 :invoke :read nil\n0 :ok :read 2");
        Assert.Equal(Verdict.Invalid, HistoryChecker.Check(history, HistoryModel.Register, Untimed with { LooksAhead = false }).Verdict);
    }

    [Fact]
    public void Every_lost_element_is_counted_and_three_are_shown()
    {
        HistoryVerdict verdict = HistoryChecker.Check(InTurn(":add 1|:add 2|:add 3|:add 4|:read []"), HistoryModel.Set);
        Assert.Equal(("not linearizable: lost (4 times)", 3), (verdict.Summary, verdict.Violations.Count));
        Assert.Equal("lost: 2 is missing from the read in line 10, which is the last and began after the add of 2 in line 3", verdict.CounterExample[1]);
    }

    private static History InTurn(string operations) =>
        Notation.Parse(string.Concat(operations.Split('|').Select(static operation => $"0 :invoke {operation}\n0 :ok {operation}\n")));
}
