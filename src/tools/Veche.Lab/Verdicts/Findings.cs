using Veche.Lab.Clients;

namespace Veche.Lab.Verdicts;

/// <summary>What clients were promised and did not get.</summary>
/// <param name="Lost">Writes that were answered with success and are gone in the end.</param>
/// <param name="Undone">Dirty reads: values that were read and are gone in the end.</param>
/// <param name="Stale">Values that stayed, and that a read did not see although an earlier one had, or their writer had been told
/// that they were written.</param>
internal sealed record Findings(IReadOnlyList<string> Lost, IReadOnlyList<string> Undone, IReadOnlyList<string> Stale)
{
    /// <summary>Values that a client did not see although it had written or read them itself: a session without its guarantees.</summary>
    public IReadOnlyList<string> Forgotten { get; init; } = [];

    /// <summary>Values that a client did not see although it had seen something that was written by somebody who knew them.</summary>
    public IReadOnlyList<string> Uncaused { get; init; } = [];

    /// <summary>Registers whose reads and writes no order explains, each with the shortest proof: they are not linearizable.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Disordered { get; init; } = new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>Acknowledged writes that a server still holds, but that the system cannot show after the final repair. They are not lost.</summary>
    public IReadOnlyList<string> Unreadable { get; init; } = [];

    /// <summary>Registers for which the search for an order gave up, so that it is unknown whether they are linearizable.</summary>
    public IReadOnlyList<string> Undecided { get; init; } = [];

    /// <summary>Judges every request of a run alike, whether a background client or the script made it.</summary>
    internal static Findings Of(Ledger ledger, FinalState end, long nowNs)
    {
        (IReadOnlyList<string> forgotten, IReadOnlyList<string> uncaused) = SessionJudge.Of(ledger);
        var order = new OrderJudge(ledger, end, nowNs);
        return new Findings(
            KeysOf(written => written.IsAcknowledged && end.Of(written) == Fate.Gone),
            KeysOf(written => written.IsSeen && end.Of(written) == Fate.Gone),
            [.. ledger.Reads.Where(read => read.Missed is { } missed && end.Of(missed) != Fate.Gone).Select(static read => read.Key).Distinct()])
        {
            Unreadable = KeysOf(written => written.IsAcknowledged && end.Of(written) == Fate.Unreadable),
            Forgotten = forgotten,
            Uncaused = uncaused,
            Disordered = order.Violations,
            Undecided = order.Undecided,
        };

        string[] KeysOf(Func<Written, bool> counts) => [.. ledger.Writes.Where(counts).Select(static written => written.Key)];
    }
}
