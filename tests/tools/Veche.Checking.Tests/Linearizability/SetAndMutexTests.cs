using Veche.Checking.Histories;
using Veche.Checking.Models;

namespace Veche.Checking.Tests.Linearizability;

public sealed class SetAndMutexTests
{
    private const string Added = "0 :invoke :add 1|0 :ok :add 1|";
    private const string Read = "9 :invoke :read nil|9 :ok :read ";

    [Theory]
    [InlineData("lost", $"{Added}{Read}[]")]
    [InlineData("lost", $"0 :invoke :add 1|{Read}[1]|{Read}nil")]
    [InlineData("stale-read", $"{Added}{Read}[]|{Read}[1]")]
    [InlineData("garbage-read", $"0 :invoke :add 1|0 :fail :add 1|{Read}[1]")]
    [InlineData("duplicate-elements", $"{Added}{Read}[1 1]")]
    [InlineData("early-add", $"{Read}[1]|{Added}")]
    [InlineData("incompatible-order", $"0 :invoke :add 1|1 :invoke :add 2|2 :invoke :read nil|{Read}[1]|2 :ok :read [2]")]
    public void An_anomaly_of_a_set_is_named(string name, string log) =>
        Assert.Equal($"not linearizable: {name}", HistoryChecker.Check(Notation.Parse(log.Replace('|', '\n')), HistoryModel.Set).Summary);

    [Fact]
    public void Both_holders_of_a_lock_are_named()
    {
        History history = Notation.Parse("0 :invoke :acquire nil\n0 :ok :acquire nil\n1 :invoke :acquire nil\n1 :ok :acquire nil");
        HistoryVerdict verdict = HistoryChecker.Check(history, HistoryModel.Mutex);
        Assert.Contains("the lock, acquire of process 1 (lines 3 to 4)", verdict.Summary, StringComparison.Ordinal);
        Assert.Contains("  lines 1 to 2: process 0, acquire", verdict.CounterExample);
    }

    [Theory]
    [InlineData(HistoryModel.Set, OperationKind.Add, OperationKind.Read)]
    [InlineData(HistoryModel.Mutex, OperationKind.Acquire, OperationKind.Release)]
    internal void Verdicts_agree_with_trying_every_order(HistoryModel model, OperationKind one, OperationKind other)
    {
        var random = new Random(1);
        var symbols = new Symbols();
        int[] elements = [symbols.Of(1), symbols.Of(2), symbols.Of(3)];
        int valid = 0;
        for (int round = 0; round < 10_000; round++)
        {
            Operation[] operations = [.. Enumerable.Range(0, random.Next(2, 8)).Select(Draw)];
            bool expected = HasOrder(operations, []);
            Assert.True(expected == (Notation.Judge(new History(symbols, operations), model) != Verdict.Invalid), $"round {round}");
            valid += expected ? 1 : 0;
        }

        Assert.InRange(valid, 1000, 9000);

        Operation Draw(int call)
        {
            bool isOpen = random.Next(5) == 0;
            return new Operation
            {
                Process = Symbols.Null,
                Kind = random.Next(2) == 0 ? one : other,
                Value = elements[random.Next(3)],
                Parts = [new MicroOperation(false, Symbols.Null, Symbols.Null, [.. elements.Where(_ => random.Next(8) <= call)])],
                Outcome = isOpen ? Outcome.Info : Outcome.Ok,
                Call = call,
                Return = isOpen ? Operation.NotReturned : call + random.Next(5),
            };
        }
    }

    // A lock that is held is a set that is not empty.
    private static bool HasOrder(Operation[] left, HashSet<int> state) => left.All(static operation => operation.Outcome == Outcome.Info)
        || left.Where(next => left.All(other => other.Return >= next.Call)).Any(next =>
        {
            HashSet<int>? after = next.Kind switch
            {
                OperationKind.Add => [.. state, next.Value],
                OperationKind.Read when state.SetEquals(next.Parts[0].Elements!) => state,
                OperationKind.Acquire when state.Count == 0 => [1],
                OperationKind.Release when state.Count > 0 => [],
                _ => null,
            };
            return after is not null && HasOrder([.. left.Where(other => other.Call != next.Call)], after);
        });
}
