using System.Globalization;
using Veche.Checking;
using Veche.Checking.Histories;
using Veche.Checking.Models;
using Veche.Lab.Clients;
using Operation = Veche.Checking.Histories.Operation;

namespace Veche.Lab.Verdicts;

/// <summary>Checks the keys that may be written more than once for linearizability.</summary>
internal sealed class OrderJudge
{
    private const long NsOfMillisecond = 1_000_000;

    /// <summary>Steps after which a search for an order gives up. In steps and not in time, so that a seed always has the same verdict.</summary>
    private const long MaxSteps = 1_000_000;

    private readonly Symbols _symbols = new();

    public OrderJudge(Ledger ledger, FinalState end, long nowNs)
    {
        ILookup<string, Written> writes = ledger.Writes.Where(written => ledger.Registers.Contains(written.Key)).ToLookup(static written => written.Key);
        ILookup<string, Seen> reads = ledger.Reads.Where(read => ledger.Registers.Contains(read.Key)).ToLookup(static read => read.Key);
        foreach (string key in ledger.Registers)
        {
            List<Operation> operations = [.. writes[key].Select(Of), .. reads[key].Select(read => Of($"client {read.Client}", read))];
            if (end.Values is { } values && writes[key].All(written => end.Of(written) != Fate.Unreadable))
            {
                operations.Add(Of("the final read", new Seen(key, values.GetValueOrDefault(key), null, null, nowNs, nowNs, -1, 0)));
            }

            Check(key, [.. operations.OrderBy(static operation => operation.Call)]);
        }
    }

    /// <summary>The keys that are not linearizable, each with the shortest proof.</summary>
    public SortedDictionary<string, IReadOnlyList<string>> Violations { get; } = new(StringComparer.Ordinal);

    /// <summary>The keys for which the search gave up.</summary>
    public List<string> Undecided { get; } = [];

    private void Check(string key, Operation[] operations)
    {
        HistoryVerdict verdict = HistoryChecker.Check(
            new History(_symbols, operations), HistoryModel.CasRegister, new CheckLimits { Steps = MaxSteps, Time = TimeSpan.MaxValue });
        if (verdict.Verdict == Verdict.Invalid)
        {
            // The checker names lines of a file; here they are the times of the run.
            Violations.Add(key, [.. verdict.CounterExample.Select(static line => line.Replace("  lines ", "  ms ", StringComparison.Ordinal))]);
        }
        else if (verdict.Verdict != Verdict.Valid)
        {
            Undecided.Add(key);
        }
    }

    /// <summary>Times are doubled, so that what is called at the moment of an answer does not come after it.</summary>
    private Operation Of(Written written)
    {
        Outcome outcome = written.Outcome switch { AnswerKind.Done => Outcome.Ok, AnswerKind.Refused => Outcome.Fail, _ => Outcome.Info };
        return new Operation
        {
            Process = _symbols.Of($"client {written.Client}"),
            Kind = written.Asked.Kind == RequestKind.Write ? OperationKind.Write : OperationKind.CompareAndSet,
            Key = _symbols.Of(written.Key),
            Value = SymbolOf(written.Value),
            Expected = SymbolOf(written.Asked.Expected),
            Outcome = outcome,
            Call = written.CallNs * 2,
            Return = outcome == Outcome.Info ? Operation.NotReturned : (written.EndNs * 2) + 1,
            CallLine = (int)(written.CallNs / NsOfMillisecond),
            ReturnLine = written.Outcome is null ? 0 : (int)(written.EndNs / NsOfMillisecond),
        };
    }

    private Operation Of(string client, Seen read) => new()
    {
        Process = _symbols.Of(client),
        Kind = OperationKind.Read,
        Key = _symbols.Of(read.Key),
        Value = SymbolOf(read.Value),
        Expected = Symbols.Null,
        Outcome = Outcome.Ok,
        Call = read.CallNs * 2,
        Return = (read.EndNs * 2) + 1,
        CallLine = (int)(read.CallNs / NsOfMillisecond),
        ReturnLine = (int)(read.EndNs / NsOfMillisecond),
    };

    private int SymbolOf(string? value) =>
        long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? _symbols.Of(number) : _symbols.Of(value);
}
