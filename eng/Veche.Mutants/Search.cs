namespace Veche.Mutants;

/// <summary>Looks for a test that catches a mutant: among those that reach it, the cheapest first.</summary>
internal sealed class Search(List<KnownTest> known, Dictionary<string, TestProcess> processes, double budgetSeconds)
{
    public (string Verdict, string Detail) For(Mutant mutant)
    {
        KnownTest[] tests = [.. known.Where(test => test.Reached.Contains(mutant.Number)).OrderBy(static test => test.Seconds)];
        double spentSeconds = 0;
        foreach ((int i, KnownTest test) in tests.Index())
        {
            spentSeconds += test.Seconds;
            if (i > 0 && spentSeconds > budgetSeconds)
            {
                return (Verdicts.Undecided, $"{i} of {tests.Length} tests pass");
            }

            if (Catches(test, mutant) is { } outcome)
            {
                return (Verdicts.Caught, $"{outcome.ToString().ToLowerInvariant()}: {test.Name}");
            }
        }

        return (Verdicts.Survived, tests.Length == 0 ? "no test reaches it" : $"{tests.Length} tests pass");
    }

    /// <summary>A failure counts only if the test then passes without the mutant, within the same limit.</summary>
    private Outcome? Catches(KnownTest test, Mutant mutant)
    {
        TestProcess process = processes[test.Project];
        double limitSeconds = 5 + (5 * test.Seconds);
        TestRun run = process.Run(test.Name, mutant.Number, limitSeconds);
        if (run.Outcome == Outcome.Passed)
        {
            test.Seconds = Math.Min(test.Seconds, run.Seconds);
            return null;
        }

        if (process.Run(test.Name, mutant: 0, limitSeconds).Outcome == Outcome.Passed)
        {
            return run.Outcome;
        }

        // This mutant or an earlier one may have left damage in static state. So each of the two runs gets a process of its own.
        process.Stop();
        run = process.Run(test.Name, mutant.Number, limitSeconds);
        process.Stop();
        return run.Outcome != Outcome.Passed && process.Run(test.Name, mutant: 0, limitSeconds).Outcome == Outcome.Passed ? run.Outcome : null;
    }
}
