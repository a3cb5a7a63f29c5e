using System.Collections.Concurrent;
using System.Diagnostics;

namespace Veche.Mutants;

/// <summary>Draws a sample, builds it, and tries its mutants in the seed's order. So the part that fits into the time is a random sample too.</summary>
internal static class Stage
{
    public static int Run(Options options)
    {
        if (options.SetAside && (options.List || options.Again || options.Only is not null))
        {
            throw new StageException("--set-aside shows no single mutant, so it does not go with --list, --only or --again");
        }

        if (!File.Exists(Path.Combine(options.Checkout, "Veche.slnx")))
        {
            throw new StageException($"{Path.GetFullPath(options.Checkout)} is no checkout of Veche");
        }

        Directory.SetCurrentDirectory(options.Checkout);
        Mutant[] sample = Draw(options);
        Mutant[] chosen = [.. sample.Where(mutant => options.Only?.Contains(mutant.Number) ?? true)];
        if (options.List || chosen.Length == 0)
        {
            Array.ForEach(chosen, static mutant => Console.WriteLine(Describe(mutant)));
            return 0;
        }

        string work = Path.GetFullPath(options.Work);
        using FileStream claim = Claim(work);
        var results = new Results(Path.Combine(work, $"{(options.SetAside ? "set-aside" : "results")}-{options.Seed}.tsv"));
        Mutant[] open = [.. chosen.Where(mutant => results.VerdictOf(mutant) is not { } verdict || (options.Again && verdict != Verdicts.Caught))];
        if (open.Length > 0)
        {
            Try(open, sample, options, work, results);
        }

        int Count(string? verdict) => chosen.Count(mutant => results.VerdictOf(mutant) == verdict);
        foreach (Mutant mutant in chosen.Where(mutant => !options.SetAside && results.VerdictOf(mutant) is Verdicts.Survived or Verdicts.Undecided))
        {
            Console.WriteLine($"{results.VerdictOf(mutant),-9} {Describe(mutant)}");
        }

        int caught = Count(Verdicts.Caught), missed = Count(Verdicts.Survived) + Count(Verdicts.Undecided);
        Console.WriteLine($"{caught} caught, {Count(Verdicts.Survived)} survived, {Count(Verdicts.Undecided)} undecided, {Count(Verdicts.Rejected)} rejected, "
            + $"{Count(null)} not tried");
        return 100 * caught >= options.MinPercent * (caught + missed) ? 0 : 1;
    }

    private static Mutant[] Draw(Options options)
    {
        IEnumerable<string> files = Workspace.CheckoutFiles().Where(Scope.Contains)
            .Where(file => options.Paths.Any(start => file.StartsWith(start, StringComparison.Ordinal)));
        ChangedLines? changed = options.ChangedSince is { } commit ? new(commit) : null;
        files = [.. files.Where(file => changed?.Contains(file) ?? true)];
        Mutant[] all = [.. Sources.ModelsOf(files).SelectMany(Generator.MutantsOf)
            .Where(mutant => Scope.IsSetAside(mutant) == options.SetAside && (changed?.Contains(mutant.File, mutant.Line) ?? true))];
        Console.WriteLine($"seed {options.Seed}: {Math.Min(options.Count, all.Length)} of {all.Length} mutants in {files.Count()} files");
        return [.. all.OrderBy(mutant => Digest.Of($"{options.Seed} {mutant.Id}"), StringComparer.Ordinal)
            .Take(options.Count)
            .Select(static (mutant, i) => mutant with { Number = i + 1 })];
    }

    private static FileStream Claim(string work)
    {
        string file = Path.Combine(work, "mutants.lock");
        if (!File.Exists(file) && Directory.CreateDirectory(work).EnumerateFileSystemInfos().Any())
        {
            throw new StageException($"{work} has other files in it; give --work a new directory");
        }

        try
        {
            return new FileStream(file, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException)
        {
            throw new StageException($"another run uses {work}");
        }
    }

    private static void Try(Mutant[] open, Mutant[] sample, Options options, string work, Results results)
    {
        var workspace = new Workspace(work, options.TestProjects);
        HashSet<int> built = [.. workspace.Build(sample).Select(static mutant => mutant.Number)];
        Directory.CreateDirectory(workspace.Temporary);
        Dictionary<string, TestProcess>[] jobs = [.. Enumerable.Range(0, options.Jobs)
            .Select(_ => options.TestProjects.ToDictionary(static project => project, project => new TestProcess(workspace, project)))];
        try
        {
            var search = new Search(Baseline.Record(workspace, work, jobs[0]), options.SecondsEach);
            var clock = Stopwatch.StartNew();
            ConcurrentQueue<Mutant> waiting = new(open);
            int tried = 0;
            void Work(Dictionary<string, TestProcess> processes)
            {
                while (clock.Elapsed.TotalMinutes < options.Minutes && waiting.TryDequeue(out Mutant? mutant))
                {
                    (string verdict, string detail) =
                        built.Contains(mutant.Number) ? search.For(mutant, processes) : (Verdicts.Rejected, "its member does not compile");
                    lock (results)
                    {
                        results.Add(mutant, verdict, detail);
                        string outcome = options.SetAside ? "tried" : $"{verdict,-9} {Describe(mutant)} ({detail})";
                        Console.WriteLine($"[{++tried}/{open.Length}, {clock.Elapsed.TotalSeconds:F0} s] {outcome}");
                    }
                }
            }

            Task.WhenAll(jobs.Select(processes => Task.Factory.StartNew(
                () => Work(processes), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))).GetAwaiter().GetResult();
        }
        finally
        {
            foreach (TestProcess process in jobs.SelectMany(static processes => processes.Values))
            {
                process.Dispose();
            }

            Directory.Delete(workspace.Temporary, recursive: true);
        }
    }

    private static string Describe(Mutant mutant) => $"{mutant.Number} {mutant.File}:{mutant.Line} {mutant.Change}";
}
