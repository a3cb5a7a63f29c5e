namespace Veche.Lab;

/// <summary>Finds the shortest history among those that break a promise, and tells it by the way of one write.</summary>
internal static class StoryTeller
{
    /// <summary>So many runs are looked at more closely.</summary>
    private const int Candidates = 5;

    /// <summary>So many steps before the write are told.</summary>
    private const int StepsBefore = 3;

    /// <summary>The shortest story of a write that was lost, else of a dirty read, else of a stale read.</summary>
    /// <param name="results">What was run.</param>
    /// <returns>The run, told by the way of that write; null when no promise was broken.</returns>
    public static ExperimentResult? Shortest(IReadOnlyCollection<ExperimentResult> results)
    {
        foreach (Func<ExperimentResult, IReadOnlyList<string>> broken in (Func<ExperimentResult, IReadOnlyList<string>>[])[
            static run => run.Findings.Lost, static run => run.Findings.Undone, static run => run.Findings.Stale])
        {
            ExperimentResult[] found = [.. results.Where(run => broken(run).Count > 0)
                .OrderBy(static run => run.Story.Count)
                .ThenBy(static run => run.Experiment.Seed)
                .Take(Candidates)];
            if (found.Length > 0)
            {
                return found.Select(run => (run.Experiment with { Followed = broken(run)[0] }).Run()).MinBy(static told => told.Story.Count);
            }
        }

        return null;
    }

    /// <summary>
    /// The story of the followed write: who led and the last steps before it was written, everything until its last copy is gone or it was missed,
    /// and the final read.
    /// </summary>
    public static IReadOnlyList<(long TimeNs, string Text)> Lines(ExperimentResult told)
    {
        int final = told.Story.Count - 1;
        (int first, int last) = told.FollowedLines.Count == 0 ? (final, final) : (told.FollowedLines[0], told.FollowedLines[^1]);
        if (told.HasCopiesLeft && told.Findings.Lost.Concat(told.Findings.Undone).Contains(told.Experiment.Followed))
        {
            // What decided its fate came after the last change of its copies.
            last = final;
        }

        int leader = told.Story.Take(first).ToList().FindLastIndex(static line => line.Text.Contains(" leads (", StringComparison.Ordinal));
        HashSet<int> before = [leader, .. told.StepLines.Where(line => line < first).TakeLast(StepsBefore)];
        return [.. told.Story.Where((_, at) => before.Contains(at) || (at >= first && at <= last) || at == final)];
    }
}
