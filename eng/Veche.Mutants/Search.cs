using System.Collections.Concurrent;

namespace Veche.Mutants;

/// <summary>Looks for a test that catches a mutant, among those that reach it.</summary>
internal sealed class Search(List<KnownTest> known, double budgetSeconds)
{
    private readonly ConcurrentDictionary<(string File, string Test), bool> _catches = [];

    public (string Verdict, string Detail) For(Mutant mutant, Dictionary<string, TestProcess> processes)
    {
        KnownTest[] tests = [.. known.Where(test => test.Reached.Contains(mutant.Number)).OrderBy(test => test.Seconds / WeightOf(test, mutant))];
        double spentSeconds = 0;
        foreach ((int i, KnownTest test) in tests.Index())
        {
            spentSeconds += test.Seconds;
            if (i > 0 && spentSeconds > budgetSeconds)
            {
                return (Verdicts.Undecided, $"{i} of {tests.Length} tests pass");
            }

            if (Catches(processes[test.Project], test, mutant) is { } outcome)
            {
                _catches[(mutant.File, test.Name)] = true;
                return (Verdicts.Caught, $"{outcome.ToString().ToLowerInvariant()}: {test.Name}");
            }
        }

        return (Verdicts.Survived, tests.Length == 0 ? "no test reaches it" : $"{tests.Length} tests pass");
    }

    /// <summary>How much likelier the test is to catch the mutant than any other. It decides only the order.</summary>
    private int WeightOf(KnownTest test, Mutant mutant) =>
        _catches.ContainsKey((mutant.File, test.Name)) || test.Name.Contains($".{Path.GetFileName(mutant.File).Split('.')[0]}", StringComparison.Ordinal)
            ? 20
            : 1;

    /// <summary>A test may fail by chance. So a failure counts only if the test also passes without the mutant, and fails with it a second time.</summary>
    private static Outcome? Catches(TestProcess process, KnownTest test, Mutant mutant)
    {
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
