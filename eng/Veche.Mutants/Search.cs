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

    /// <summary>A test may fail by chance. So a failure counts only if the test also passes without the mutant, and fails with it a second time.</summary>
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

        bool Passes(int number) => process.Run(test.Name, number, limitSeconds).Outcome == Outcome.Passed;
        if (Passes(0))
        {
            return Passes(mutant.Number) ? null : run.Outcome;
        }

        // This mutant or an earlier one may have left damage in static state. So each of the two runs gets a process of its own.
        process.Stop();
        bool passesWithout = Passes(0);
        process.Stop();
        bool isCaught = passesWithout && !Passes(mutant.Number);
        process.Stop();
        return isCaught ? run.Outcome : null;
    }
}
