using Veche.Lab.Clients;
using Veche.Lab.Worlds;

namespace Veche.Lab.Verdicts;

/// <summary>What became of a write.</summary>
internal enum Fate
{
    /// <summary>The final read shows it, or a write that may have overwritten it.</summary>
    Kept,

    /// <summary>A server still has it, but the system cannot show it until an operator steps in.</summary>
    Unreadable,

    Gone,
}

/// <summary>What is left after the final repair.</summary>
/// <param name="world">The world at its end.</param>
/// <param name="last">The answer to the final read; null when no server gave one.</param>
internal sealed class FinalState(LabWorld world, Answer? last)
{
    /// <summary>What the final read shows; null without an answer.</summary>
    public IReadOnlyDictionary<string, string>? Values => last?.All;

    public Fate Of(Written written)
    {
        if (Values is null)
        {
            return world.Processes.Any(process => world.Copies.All.Of(process, written.Key) != Copy.None) ? Fate.Unreadable : Fate.Gone;
        }

        return world.Ledger.Covers(Values.GetValueOrDefault(written.Key), written) ? Fate.Kept
            : world.Ledger.Covers(last!.Uncommitted?.GetValueOrDefault(written.Key), written) ? Fate.Unreadable
            : Fate.Gone;
    }
}
