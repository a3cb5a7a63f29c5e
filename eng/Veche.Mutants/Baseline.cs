using System.Collections.Concurrent;

namespace Veche.Mutants;

/// <summary>A test that passes without a mutant.</summary>
internal sealed record KnownTest(string Project, string Name, HashSet<int> Reached)
{
    /// <summary>Of its fastest run. The first includes the JIT.</summary>
    public required double Seconds { get; set; }
}

/// <summary>Runs each test once without a mutant, and records its time and the mutants that it reaches. A later run adds only new and changed tests.</summary>
internal static class Baseline
{
    private const double LimitSeconds = 120;

    public static List<KnownTest> Record(Workspace workspace, string directory, Dictionary<string, TestProcess> processes)
    {
        // A line has the project, the test, a digest of its class's files, the outcome, the seconds and the mutants.
        string file = Path.Combine(directory, $"baseline-{workspace.Fingerprint[..10]}.tsv");
        ILookup<(string, string), string[]> recorded = (File.Exists(file) ? File.ReadAllLines(file) : [])
            .Select(static line => line.Split('\t')).Where(static row => row.Length == 6).ToLookup(static row => (row[1], row[2]));
        List<KnownTest> known = [];
        var oneByOne = Partitioner.Create(processes.Keys.ToArray(), loadBalance: true);
        Parallel.ForEach(oneByOne, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, project =>
        {
            string[] sources = Directory.GetFiles(Path.Combine(workspace.Root, Workspace.FolderOf(project)), "*.cs", SearchOption.AllDirectories);
            string[] tests = processes[project].Tests();
            foreach ((int i, string test) in tests.Index())
            {
                string stamp = Digest.Of(string.Concat(sources.Where(source => Path.GetFileName(source).Split('.')[0] == test.Split('.')[^2])
                    .Order(StringComparer.Ordinal).Select(File.ReadAllText)))[..10];
                string[]? row = recorded[(test, stamp)].FirstOrDefault();
                if (row is null)
                {
                    TestRun run = processes[project].Run(test, mutant: 0, LimitSeconds);
                    row = [project, test, stamp, $"{run.Outcome}", $"{run.Seconds:F3}", string.Join(' ', run.Reached)];
                    lock (known)
                    {
                        File.AppendAllLines(file, [string.Join('\t', row)]);
                    }

                    if ((i + 1) % 100 == 0 || i + 1 == tests.Length)
                    {
                        Console.WriteLine($"without a mutant: {project}, {i + 1} of {tests.Length} tests");
                    }
                }

                if (row[3] != nameof(Outcome.Passed))
                {
                    Console.WriteLine($"not used, because it does not pass without a mutant: {test} ({row[3]})");
                    continue;
                }

                HashSet<int> reached = [.. row[5].Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse)];
                lock (known)
                {
                    known.Add(new(project, test, reached) { Seconds = double.Parse(row[4]) });
                }
            }
        });
        return known;
    }
}
