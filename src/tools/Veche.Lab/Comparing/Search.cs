using Veche.Lab.Clients;
using Veche.Lab.Incidents;

namespace Veche.Lab.Comparing;

/// <summary>Tries to break a setting: with every drawn fault, lesson and incident, every partition, and sequences of faults of one machine.</summary>
internal static class Search
{
    /// <summary>Each drawn fault runs with the seeds from 1 to this, unless the caller asks for others.</summary>
    public const int DefaultLastSeed = 5;

    /// <summary>The most faults of one machine in a sequence, unless the caller asks for another bound.</summary>
    public const int DefaultDepth = 2;

    private const long ShortDetectionMs = 1000;

    /// <summary>Searches from the mildest faults to the hardest, and stops at the first run that loses a write.</summary>
    /// <param name="row">The setting.</param>
    /// <param name="seeds">The seeds of each drawn fault.</param>
    /// <param name="cancellationToken">Checked between runs.</param>
    public static ChoiceRow Run(ComparedSystem row, IReadOnlyList<ulong> seeds, CancellationToken cancellationToken) =>
        Run(row, seeds, DefaultDepth, cancellationToken);

    /// <summary>The same with up to <paramref name="depth"/> faults of one machine in a sequence. Each one more takes about ten times as long.</summary>
    public static ChoiceRow Run(ComparedSystem row, IReadOnlyList<ulong> seeds, int depth, CancellationToken cancellationToken)
    {
        Dictionary<string, FaultSummary> keys = [];
        Dictionary<string, FaultSummary> registers = [];
        List<Counterexample> found = [];
        Consistency? unbroken = Consistency.Strong;
        foreach ((DataKind data, string fault, ClientWork work, IEnumerable<Experiment> experiments) in
            Plan(row, seeds, depth).TakeWhile(_ => unbroken is not null))
        {
            List<ExperimentResult> results = [];
            foreach (Experiment experiment in experiments.TakeWhile(_ => unbroken is not null))
            {
                cancellationToken.ThrowIfCancellationRequested();
                ExperimentResult result = experiment.Run();
                FaultSummary summary = FaultSummary.Of([result]);

                // A script that left out a step and found nothing is no evidence for the setting.
                if (summary.Unbroken != Consistency.Strong || !result.Warnings.Any(static warning => warning.IsSkipped))
                {
                    results.Add(result);
                }

                if (summary.Unbroken is null || summary.Unbroken < unbroken)
                {
                    unbroken = summary.Unbroken;
                    found.Add(new Counterexample(data, summary, experiment));
                }
            }

            (work == ClientWork.Keys ? keys : registers).Add(fault, FaultSummary.Of(results));
        }

        int lost = unbroken is null ? ((string[])["dies", "cut", "dark"]).Sum(fault => row.Under(fault, seeds[0]).Run().Findings.Lost.Count) : 0;
        return new ChoiceRow(row, keys, registers, CostMeter.Measure(row)) { Counterexamples = found, LostWrites = lost };
    }

    /// <summary>Every run of a search that finds no loss, in order.</summary>
    internal static IEnumerable<(DataKind Data, string Fault, ClientWork Work, IEnumerable<Experiment> Experiments)> Plan(
        ComparedSystem row, IReadOnlyList<ulong> seeds, int depth = DefaultDepth)
    {
        HashSet<string> tried = [];
        foreach (DataKind data in DataKind.All.Reverse())
        {
            foreach (string fault in data.Faults.Where(fault => tried.Add(fault) && (fault is Sweep.Splits or Sweep.OneMachine || Fits(row, fault))))
            {
                if (fault is Sweep.Splits or Sweep.OneMachine)
                {
                    Experiment[] calm = [row.Under("none", seeds[0])];
                    yield return (data, fault, ClientWork.Keys, fault == Sweep.Splits
                        ? calm.Concat(WithShortTimeouts(calm)).SelectMany(Sweep.EverySplit)
                        : Sweep.EverySequence(calm[0], depth));
                    continue;
                }

                Incident? lesson = FaultCatalogue.Scripted.FirstOrDefault(known => known.Name == fault);

                // A lesson runs with the seeds that show it in its own system, whatever seeds were asked for.
                IReadOnlyList<ulong> used = lesson is null ? seeds
                    : lesson.Bad.System == row.System.Name ? [.. Enumerable.Range(1, Math.Max(lesson.Seeds, 3)).Select(static seed => (ulong)seed)]
                    : [seeds[0]];
                Experiment[] experiments = [.. used.Select(seed => row.Under(fault, seed))];
                if (fault is "cut" or "crashes" or "storm")
                {
                    experiments = [.. experiments, .. WithShortTimeouts(experiments)];
                }

                yield return (data, fault, ClientWork.Keys, experiments);
                if (lesson is null && row.System.HasRegisters)
                {
                    yield return (data, fault, ClientWork.Registers, [.. experiments.Select(static keys => keys with { Work = ClientWork.Registers })]);
                }
            }
        }
    }

    /// <summary>
    /// The same runs where failures are noticed after a second, unless they are already. Whether an old and a new leader overlap is a race between timers,
    /// and a storm's faults are over before a slow detector fails over. A setting that is safe only because of its default timers is not to be recommended.
    /// </summary>
    private static IEnumerable<Experiment> WithShortTimeouts(Experiment[] experiments) =>
        from experiment in experiments
        let settings = experiment.Settings.With(experiment.System.DetectingAfter(ShortDetectionMs))
        where settings.ToString() != experiment.Settings.ToString()
        select experiment with { Settings = settings };

    /// <summary>False for a script that names a process, a server, a data centre or a setting that the row does not have.</summary>
    private static bool Fits(ComparedSystem row, string fault)
    {
        try
        {
            row.Under(fault, 1);
            return true;
        }
        catch (LabException)
        {
            return false;
        }
    }
}
