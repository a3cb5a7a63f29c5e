using Veche.Checking.Histories;
using Veche.Checking.Transactions;

namespace Veche.Checking.Models;

/// <summary>Linearizability of a grow-only set. It needs no search: the sizes of the reads give their order, and so the order of the adds.</summary>
internal sealed class SetChecker(Symbols symbols, AnomalyLog log)
{
    /// <summary>Each list has the operations of one key in the order of their calls, without failures and reads of unknown outcome.</summary>
    public static HistoryVerdict Check(Symbols symbols, List<List<Operation>> keys)
    {
        var log = new AnomalyLog();
        keys.ForEach(new SetChecker(symbols, log).CheckKey);
        if (log.Violations.Count > 0)
        {
            return new HistoryVerdict(
                Verdict.Invalid, $"not linearizable: {log.Summary}", [.. log.Violations.Select(static violation => violation.ToString())], log.Violations);
        }

        return keys.Find(static operations => !operations.Exists(IsRead)) is [Operation add, ..]
            ? new HistoryVerdict(Verdict.Unknown, $"the set of line {add.CallLine} was never read; end the test with a read", [], [])
            : HistoryChecker.Linearizable(keys);
    }

    private static bool IsRead(Operation operation) => operation.Kind == OperationKind.Read;

    private static int[] ElementsOf(Operation read) => read.Parts is [{ Elements: { } elements }] ? elements
        : read.Value == Symbols.Null ? []
        : throw new HistoryFormatException(read.ReturnLine, "reads a value that is not a list or set; there is no model for counters");

    private void CheckKey(List<Operation> operations)
    {
        List<Operation> reads = operations.FindAll(IsRead);

        // An element that is added several times appears between the first call and the first return.
        var adds = operations.Where(static operation => !IsRead(operation)).GroupBy(static add => add.Value).ToDictionary(
            static same => same.Key, static same => same.MinBy(static add => add.Return)! with { Call = same.First().Call });
        if (reads.Count > 0)
        {
            CheckElements(adds, reads);
        }

        // A wrong element would be reported again as a wrong order.
        if (log.Violations.Count == 0)
        {
            CheckOrder(adds, reads);
        }
    }

    private void CheckElements(Dictionary<int, Operation> adds, List<Operation> reads)
    {
        // For each element, the first operation to return that proves it is there.
        Dictionary<int, Operation> proofs = new(adds);
        HashSet<int> seen = [];
        foreach (Operation read in reads)
        {
            seen.Clear();
            foreach (int element in ElementsOf(read))
            {
                if (!seen.Add(element))
                {
                    Report("duplicate-elements", read, element, "twice");
                }
                else if (!proofs.TryGetValue(element, out Operation? proof))
                {
                    Report("garbage-read", read, element, "although it was never added, or its add failed");
                }
                else if (read.Return < proof.Return)
                {
                    proofs[element] = read;
                }
            }
        }

        foreach ((int element, Operation proof) in proofs.Where(pair => pair.Value.Return < reads[^1].Call && !seen.Contains(pair.Key)))
        {
            log.Add("lost", () => $"{symbols.Show(element)} is missing from {Name(reads[^1])}, which is the last and began after {Name(proof)}");
        }
    }

    private void CheckOrder(Dictionary<int, Operation> adds, List<Operation> reads)
    {
        // The read with n elements has rank 2n, and the adds that it is the first to show have rank 2n - 1.
        Dictionary<int, long> ranks = [];
        Operation? smaller = null;
        foreach (Operation read in reads.OrderBy(static read => ElementsOf(read).Length))
        {
            int[] elements = ElementsOf(read);
            Array.ForEach(elements, element => ranks.TryAdd(element, (2L * elements.Length) - 1));
            if (ranks.Count > elements.Length)
            {
                Report("incompatible-order", smaller!, ElementsOf(smaller!).Except(elements).First(), $"and {Name(read)} has another element instead");
                return;
            }

            smaller = read;
        }

        // Within a rank any order will do, so that of the calls is taken.
        Operation? latest = null;
        foreach (Operation next in reads.Concat(adds.Values)
            .OrderBy(operation => IsRead(operation) ? 2L * ElementsOf(operation).Length : ranks.GetValueOrDefault(operation.Value, long.MaxValue))
            .ThenBy(static operation => operation.Call))
        {
            latest = latest is null || next.Call > latest.Call ? next : latest;
            if (next.Return < latest.Call)
            {
                log.Add(
                    IsRead(latest) ? "stale-read" : "early-add",
                    () => $"{Name(latest)} began after {Name(next)} had completed, but the elements that were read put it first");
            }
        }
    }

    private void Report(string anomaly, Operation read, int element, string why) => log.Add(anomaly, () => $"{Name(read)} has {symbols.Show(element)} {why}");

    private string Name(Operation operation) =>
        IsRead(operation) ? $"the read in line {operation.ReturnLine}" : $"the add of {symbols.Show(operation.Value)} in line {operation.CallLine}";
}
