using Veche.Checking.Histories;
using Veche.Checking.Linearizability;

namespace Veche.Checking.Models;

/// <summary>Turns a failed search into something a person can follow.</summary>
internal static class CounterExample
{
    private const int LockStepsShown = 5;

    public static HistoryVerdict Of(Symbols symbols, KeyModel model, IReadOnlyList<Operation> operations, LinearizabilityResult result)
    {
        string key = operations[0].Key != Symbols.Null ? $"key {symbols.Show(operations[0].Key)}" : model is MutexModel ? "the lock" : "the register";
        if (model is MutexModel)
        {
            // Every operation on a lock depends on the one before it, so none can be left out.
            string heading = $"The longest valid linearization has {result.Order.Count} operations{(result.Order.Count > 0 ? " and ends with:" : ".")}";
            IEnumerable<string> last = result.Order.TakeLast(LockStepsShown).Select(index => "  " + Describe(symbols, operations[index]));
            return Invalid(symbols, key, operations[result.Blocked], [heading, .. last]);
        }

        (List<Operation> shrunk, LinearizabilityResult shown) = new Shrinker(model).Shrink(operations, result);
        List<string> lines = [$"{shrunk.Count} of the {operations.Count} operations on {key} are enough to show it:"];
        lines.AddRange(shrunk.Select(operation => "  " + Describe(symbols, operation)));
        lines.Add("The longest valid linearization:");
        lines.AddRange(shown.Order.Count == 0 ? ["  (none at all)"] : shown.Order.Select((index, i) => $"  {i + 1}. {What(symbols, shrunk[index])}"));
        return Invalid(symbols, key, shrunk[shown.Blocked], lines);
    }

    private static HistoryVerdict Invalid(Symbols symbols, string key, Operation blocked, List<string> lines)
    {
        lines.Add($"This operation cannot be linearized before it completes: process {symbols.Show(blocked.Process)}, {What(symbols, blocked)}.");
        string summary = $"not linearizable: {key}, {What(symbols, blocked)} of process {symbols.Show(blocked.Process)} (lines {blocked.CallLine} to {blocked.ReturnLine}) cannot be linearized";
        return new HistoryVerdict(Verdict.Invalid, summary, lines, [new Violation("linearizability", summary)]);
    }

    private static string Describe(Symbols symbols, Operation operation)
    {
        string end = operation.Outcome == Outcome.Ok ? $"to {operation.ReturnLine}" : "on, outcome unknown";
        string during = operation.Outcome == Outcome.Ok && operation.Return == Operation.NotReturned
            ? ", still pending at the end of this part"
            : string.Empty;
        return $"lines {operation.CallLine} {end}: process {symbols.Show(operation.Process)}, {What(symbols, operation)}{during}";
    }

    private static string What(Symbols symbols, Operation operation) => operation.Kind switch
    {
        OperationKind.Read => $"read {symbols.Show(operation.Value)}",
        OperationKind.Write => $"write {symbols.Show(operation.Value)}",
        OperationKind.Append => $"append {symbols.Show(operation.Value)}",
        OperationKind.Acquire => "acquire",
        OperationKind.Release => "release",
        _ => $"cas {symbols.Show(operation.Expected)} to {symbols.Show(operation.Value)}",
    };
}
