using Veche.Embedding.Testing.Checks;
using Veche.Embedding.Testing.Clusters;
using Veche.Embedding.Testing.Reports;
using Veche.Raft;

namespace Veche.Embedding.Testing;

/// <summary>Runs the clusters of a simulation, and gives its verdict.</summary>
internal sealed class SimulationRun(Subject subject, string reportDirectory, CancellationToken cancellationToken)
{
    private readonly RareLosses _rareLosses = new(subject);
    private SimulationSummary _summary = new();
    private bool _hasStateChanged;

    public SimulationSummary Run(IEnumerable<int> seeds, bool alwaysReports)
    {
        if (subject.Generate is null)
        {
            throw new InvalidOperationException("The simulation has no commands. Give it a generator with Commands(client => …).");
        }

        foreach (int seed in seeds)
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var execution = new Execution(subject);
            var cluster = new UserScenario(subject, execution, seed);
            try
            {
                cluster.Run();
                Inspect(execution);
            }
            catch (Violation violation)
            {
                throw Explain(cluster, new Counterexample(execution.Script, violation, execution.History.ToLines()));
            }

            if (_rareLosses.Find(execution, seed) is { } found)
            {
                throw Explain(cluster, found);
            }

            _summary = _summary.Plus(cluster.Summary) with { ReportPath = alwaysReports ? Report.Write(reportDirectory, cluster, failure: null) : null };
        }

        return WhyInconclusive() is { } reason
            ? throw new SimulationFailedException(SimulationFailure.Inconclusive, $"The simulation of {subject.Name} tested nothing: {reason}\n{_summary}")
            : _summary;
    }

    private void Inspect(Execution execution)
    {
        if (_hasStateChanged)
        {
            return;
        }

        IReadOnlyList<ReferenceEntry> entries = execution.Reference.Entries;
        using Instance final = execution.Reference.At(entries.Count);
        using Instance untouched = execution.Instances.Replay(
            entries.Select(static entry => entry.Activates is null ? entry.Entry with { Kind = EntryKind.NoOp, Data = default } : entry.Entry), entries.Count);

        // The snapshot of a typed state machine always changes, by its session table. For one on disk that is all there is to see.
        _hasStateChanged = execution.Comparer.CompareFields(final, untouched).Count > 0
            || execution.Comparer.Compare(final, untouched) is not null
            || ((!subject.IsTyped || final.Machine.IsDurable) && !final.Save().AsSpan().SequenceEqual(untouched.Save()));
    }

    private string? WhyInconclusive() => _summary switch
    {
        { Commands: 0 } => "no command was committed. The generator must return commands, not only null.",
        { Crashes: 0, Partitions: 0, MembershipChanges: 0 } => "no fault happened. Run more seeds, or more commands per cluster.",
        _ when !_hasStateChanged => "no command changed the state. Check that Apply accepts the commands that the generator makes.",
        { Duplicates: 0 } when subject.RetriesBlindly => "no command was committed twice, so retries were not tested. Run more seeds.",
        _ => null,
    };

    private SimulationFailedException Explain(UserScenario cluster, Counterexample found)
    {
        Counterexample shrunk = found.Violation.Kind == SimulationFailure.Engine ? found : new Shrinker(subject, found, cancellationToken).Shrink();
        var failure = new FailureText(subject.Name, cluster.Seed, found, shrunk, new Diagnosis(subject, shrunk).Explain());
        string? path = null;
        string report;
        try
        {
            report = path = Report.Write(reportDirectory, cluster, failure);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            report = $"not written ({exception.Message}) Choose another directory with ReportTo().";
        }

        return new SimulationFailedException(shrunk.Violation.Kind, failure.Message(report), shrunk.Violation.InnerException)
        {
            Seed = cluster.Seed,
            History = shrunk.History,
            ReportPath = path,
        };
    }
}
