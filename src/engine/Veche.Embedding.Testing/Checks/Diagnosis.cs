using Veche.Embedding.Testing.Values;

namespace Veche.Embedding.Testing.Checks;

/// <summary>Finds the likely cause of a failure by experiments on its shrunk script: what can be taken away so that it passes?</summary>
internal sealed class Diagnosis(Subject subject, Counterexample found)
{
    private const string NotDeterministic =
        "Apply is not deterministic: new instances that apply the same commands disagree. Look for a clock, Guid.NewGuid, Random, an object's hash code "
        + "or an object that the instances share, and move the value into the command.";

    private const string ReadChangesState =
        "A read changes the state, or fills a cache that Apply does not reset. Reads run at one member only; make the change a command.";

    private Script Script => found.Script;

    /// <summary>Null when the failure speaks for itself.</summary>
    public string? Explain()
    {
        try
        {
            return found.Violation switch
            {
                { Cause: { } cause } => cause,
                { Kind: SimulationFailure.BrokenContract or SimulationFailure.Engine } => null,
                { Kind: SimulationFailure.UnsafeRetry } => subject.RetriesBlindly
                    ? "A command whose outcome is unknown may have been applied. Propose a typed command with a request id, or remember ids in the state."
                    : null,
                { Title: var title } when title.StartsWith(Execution.Generator, StringComparison.Ordinal) => null,
                _ when !found.Recurs => "The same steps passed when they were executed again, so something is not deterministic. "
                    + "Look for a clock, randomness or shared state in Apply, and move the value into the command.",
                { IsAtReference: true } => ExplainAtReference(),
                _ => ExplainAtMember(),
            };
        }
        catch (Violation)
        {
            // An experiment ran into a second failure. The first is reported without a cause.
            return null;
        }
    }

    private string? ExplainAtReference()
    {
        if (found.Violation.Kind == SimulationFailure.Exception)
        {
            return "A committed command cannot be skipped, so this exception stops every member, also after a restart. "
                + "Return a result that rejects the command.";
        }

        if (Script.Log.Where(static item => item.Request is not null).CountBy(static item => item.Request!).Any(static count => count.Value > 1))
        {
            return "A retried command was applied twice. Propose a typed command with a request id, or remember ids in the state.";
        }

        return HasOvertakenRead()
            ? "A client decided on a state that had changed by the time its command was applied (check-then-act). Check the condition in Apply."
            : null;
    }

    private string? ExplainAtMember()
    {
        if (IsApplyNondeterministic())
        {
            return NotDeterministic;
        }

        if (PassesWithout(Hazards.ShortReads))
        {
            return "Load expects Stream.Read to fill its buffer. A real snapshot returns fewer bytes at the end of each block: call ReadExactly.";
        }

        if (PassesWithout(Hazards.Cultures))
        {
            return "The state machine depends on the current culture, which differs between machines. Format and parse with CultureInfo.InvariantCulture, "
                + "and compare strings with StringComparison.Ordinal.";
        }

        // After the activation only the new code runs, and the usual causes apply.
        if (Script.Has(StepKind.Upgrade) && !Script.Log.Any(static item => item.ActivatesUpgrade))
        {
            return Script.Has(StepKind.Restore) || found.Violation.Title.Contains("snapshot", StringComparison.Ordinal)
                ? "The versions do not read each other's snapshots alike. During a deployment each member loads those of the other version."
                : found.Violation.Message.Contains(Execution.LoadedByOldCode, StringComparison.Ordinal)
                ? "The results agree, and the states do not: a command has another effect, or the versions do not read each other's snapshots alike. "
                    + "Raise CodeVersion, and keep the old rule and format while ActiveVersion is lower."
                : "The new code applies a command differently. That splits the cluster during a deployment, and rewrites history when a member replays its "
                    + "log. Raise CodeVersion, and keep the old rule while ActiveVersion is lower.";
        }

        if (Script.Steps.Any(static step => step.IsOnAnotherThread))
        {
            return "Apply depends on the thread that runs it. Look for [ThreadStatic], ThreadLocal or a thread's id.";
        }

        if (Script.Has(StepKind.Write) && PassesWithout(StepKind.Write))
        {
            return "The snapshot changed between Capture (or Freeze) and being written. It is written while Apply goes on, "
                + "so it must hold a copy of the state.";
        }

        if (Script.Has(StepKind.Restore) && Passes(Script with { Steps = [.. Script.Steps.SelectMany(RestartBeforeRestore)] }))
        {
            return "Load does not replace the old state: a new instance loads this snapshot correctly. A member that has fallen behind loads into the instance "
                + "that it has, so reset every field in Load, also caches and indexes.";
        }

        if (PassesWithout(Hazards.Queries) && DoesReadingChangeAField())
        {
            return ReadChangesState;
        }

        if (Script.Has(StepKind.Restore) || Script.Has(StepKind.Reload))
        {
            return new SnapshotDiagnosis(subject, Script).Explain();
        }

        return Script switch
        {
            _ when Script.Has(StepKind.Restart) => "The state on disk does not match Applied after a crash. Write both in one transaction.",
            _ when Script.Has(StepKind.Capture) => "Taking a snapshot changes the state, or fails. Members take theirs at different times.",
            _ when Script.Has(StepKind.Tidy) => "Tidy changes what can be read. Members tidy at different times.",
            _ when Script.Has(StepKind.Read) && PassesWithout(StepKind.Read) => ReadChangesState,
            _ when found.Violation.Kind == SimulationFailure.Divergence =>
                "Apply depends on how entries are batched, or on WantsResult. Both differ between members.",
            _ => null,
        };
    }

    private bool DoesReadingChangeAField()
    {
        using var execution = new Execution(subject, Script.Regenerates);
        execution.Run(Script);
        return Enumerable.Range(1, execution.Reference.Entries.Count).Any(position =>
        {
            using Instance read = execution.Reference.At(position), unread = execution.Reference.At(position);
            execution.Comparer.Read(read);
            return execution.Comparer.CompareFields(read, unread).Count > 0;
        });
    }

    /// <summary>Several members apply the log exactly as the reference does.</summary>
    private bool IsApplyNondeterministic()
    {
        const int Members = 8;
        using var original = new Execution(subject, Script.Regenerates);
        original.Run(Script);
        IReadOnlyList<ReferenceEntry> entries = original.Reference.Entries;
        using var execution = new Execution(subject);
        List<Instance> instances = [];
        try
        {
            instances.AddRange(Enumerable.Range(0, Members).Select(_ => execution.Instances.Create()));
            foreach (ReferenceEntry entry in entries)
            {
                Value[] results = [.. instances.Select(instance => ResultOf(execution, instance, entry))];
                if (results.Any(result => Difference.Between(result, results[0]).Any()))
                {
                    return true;
                }
            }

            // In pairs, so that each is read equally often: a query may change it.
            return instances.Chunk(2).Any(pair => execution.Comparer.Compare(pair[0], pair[1]) is not null);
        }
        finally
        {
            instances.ForEach(static instance => instance.Dispose());
        }
    }

    private static Value ResultOf(Execution execution, Instance instance, ReferenceEntry entry)
    {
        object? result = instance.Apply([entry.Entry]).ResultOf(0);
        return execution.Comparer.Fields(entry.Command is null ? null : execution.Reference.Decode(entry, result));
    }

    /// <summary>Whether another command came between what a client read and the command that it made of it.</summary>
    private bool HasOvertakenRead()
    {
        Dictionary<int, long> applied = [];
        foreach (Step step in Script.Steps)
        {
            if (step.Kind == StepKind.Apply)
            {
                applied[step.Member] = step.Argument;
            }
            else if (step.Kind == StepKind.Read && Script.Log.FirstOrDefault(item => item.Request == step.Request) is { } own && Script.Log.Any(item =>
                item.Request is not null && item.Position.Index > applied.GetValueOrDefault(step.Member) && item.Position.Index < own.Position.Index))
            {
                return true;
            }
        }

        return false;
    }

    private static IEnumerable<Step> RestartBeforeRestore(Step step) =>
        step.Kind == StepKind.Restore ? [new Step(StepKind.Restart, step.Member), step] : [step];

    private bool PassesWithout(StepKind kind) => Passes(Script with { Steps = [.. Script.Steps.Where(step => step.Kind != kind)] });

    private bool PassesWithout(Hazards hazard) => Execution.Passes(subject with { Hazards = subject.Hazards & ~hazard }, Script);

    private bool Passes(Script script) => Execution.Passes(subject, script);
}
