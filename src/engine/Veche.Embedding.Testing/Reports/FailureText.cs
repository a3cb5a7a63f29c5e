using System.Text;
using Veche.Embedding.Testing.Checks;

namespace Veche.Embedding.Testing.Reports;

/// <summary>A failure in words, for the exception and the report.</summary>
/// <param name="Name">Of the state machine.</param>
/// <param name="Seed">Of the cluster.</param>
/// <param name="Found">As it happened in the cluster.</param>
/// <param name="Shrunk">The shortest history that fails in the same way.</param>
/// <param name="Cause">Null when there is no guess.</param>
internal sealed record FailureText(string Name, int Seed, Counterexample Found, Counterexample Shrunk, string? Cause)
{
    private const int MaxLines = 40;

    public string Message(string report) =>
        $"{Name}, seed {Seed}: {Shrunk.Violation.Title}.\n{Explanation()}\nReplay: call Replay({Seed}) instead of Run().\nReport: {report}";

    public string Explanation()
    {
        var text = new StringBuilder().Append(Shrunk.Violation.Message).Append('\n');
        if (Shrunk.Violation is { Kind: SimulationFailure.Divergence, Cause: null })
        {
            text.Append("(Expected is what a new instance gets from the same commands, without snapshots or restarts.)\n");
        }

        text.Append(Cause is null ? string.Empty : $"\nLikely cause: {Cause}\n");
        IReadOnlyList<string> lines = Shrunk.History;
        if (lines.Count > 0)
        {
            text.Append(Shrunk.Recurs ? $"\nShortest history ({lines.Count} of {Found.History.Count} steps):\n" : "\nHistory (not shrunk):\n");
            text.Append(lines.Count > MaxLines ? "     …\n" : string.Empty);
            for (int i = Math.Max(0, lines.Count - MaxLines); i < lines.Count; i++)
            {
                text.Append($"{i + 1,4}. {lines[i]}\n");
            }
        }

        return text.ToString();
    }
}
