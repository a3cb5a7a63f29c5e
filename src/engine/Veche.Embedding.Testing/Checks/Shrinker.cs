namespace Veche.Embedding.Testing.Checks;

/// <summary>A script that fails, and how.</summary>
internal sealed record Counterexample(Script Script, Violation Violation, IReadOnlyList<string> History)
{
    /// <summary>The script failed in the same way when it was executed again.</summary>
    public bool Recurs { get; init; }
}

/// <summary>Removes entries, steps and members from a failing script for as long as it fails in the same way (delta debugging).</summary>
internal sealed class Shrinker(Subject subject, Counterexample found, CancellationToken cancellationToken)
{
    private const int MaxExecutions = 3000;

    private Counterexample _best = found;
    private int _executions;

    public Counterexample Shrink()
    {
        // A generator with state of its own may not make the same commands again; then the script keeps those that it has.
        if (!Try(_best.Script with { Regenerates = true }) && !Try(_best.Script))
        {
            return _best;
        }

        Try(_best.Script with { Steps = [.. _best.Script.Steps.Select(static step => step with { IsOnAnotherThread = false })] });
        Try(_best.Script with
        {
            Steps = [.. _best.Script.Steps.Select(static step => step.Kind == StepKind.Upgrade ? step with { Kind = StepKind.Restart } : step)],
        });

        // A wrong result explains more than the wrong state that follows it.
        Try(_best.Script with { Steps = [.. _best.Script.Steps.Select(static step => step with { WantsResults = true })] });
        for (int before = int.MaxValue; Size < before;)
        {
            before = Size;
            Remove(static script => script.Log, static (script, log) => script with { Log = log });
            Remove(static script => script.Steps, static (script, steps) => script with { Steps = steps });
            ShortenBatches();
            Remove(static script => script.Log, static (script, log) => script with { Log = log });
            RemovePairsOfEntries();
            MergeMembers();
        }

        // So that the history mentions a batch only where it matters.
        Try(_best.Script with { Steps = [.. _best.Script.Steps.SelectMany(OneEntryAtATime)] });
        return _best;
    }

    private IEnumerable<Step> OneEntryAtATime(Step step) => step.Kind == StepKind.Apply
        ? _best.Script.Log.Where(item => item.Position.Index <= step.Argument).Select(item => step with { Argument = item.Position.Index })
        : [step];

    private int Size => _best.Script.Log.Count + _best.Script.Steps.Count + Members.Length;

    private int[] Members => [.. _best.Script.Steps.Select(static step => step.Member).Distinct().Order()];

    private void Remove<T>(Func<Script, IReadOnlyList<T>> get, Func<Script, IReadOnlyList<T>, Script> set)
    {
        for (int length = Math.Max(1, get(_best.Script).Count / 2); length > 0; length /= 2)
        {
            // From the end: what comes after the failure goes first.
            for (int end = get(_best.Script).Count; end > 0; end -= length)
            {
                IReadOnlyList<T> items = get(_best.Script);
                Try(set(_best.Script, [.. items.Take(end - length), .. items.Skip(end)]));
            }
        }
    }

    /// <summary>A snapshot that is taken earlier may need fewer commands.</summary>
    private void ShortenBatches()
    {
        for (int at = 0; at < _best.Script.Steps.Count; at++)
        {
            Step step = _best.Script.Steps[at];
            if (step.Kind == StepKind.Apply && _best.Script.Log.LastOrDefault(item => item.Position.Index <= step.Argument) is { } last)
            {
                Try(_best.Script with { Steps = [.. _best.Script.Steps.Select((each, i) => i == at ? step with { Argument = last.Position.Index - 1 } : each)] });
            }
        }
    }

    /// <summary>Commands that cancel out, such as an add and its remove, can only go together.</summary>
    private void RemovePairsOfEntries()
    {
        const int MaxEntries = 12;
        for (int last = _best.Script.Log.Count - 1; last > 0 && _best.Script.Log.Count <= MaxEntries; last--)
        {
            for (int first = 0; first < last && last < _best.Script.Log.Count; first++)
            {
                Try(_best.Script with { Log = [.. _best.Script.Log.Where((_, i) => i != first && i != last)] });
            }
        }
    }

    private void MergeMembers()
    {
        foreach (int member in Members)
        {
            for (int lower = 0; lower < member; lower++)
            {
                if (Try(_best.Script with { Steps = [.. _best.Script.Steps.Select(step => step.Member == member ? step with { Member = lower } : step)] }))
                {
                    break;
                }
            }
        }
    }

    private bool Try(Script script)
    {
        cancellationToken.ThrowIfCancellationRequested();

        // Without the activation, other rules would apply.
        if ((script.BeginsActivated && !script.Log.Take(1).SequenceEqual(_best.Script.Log.Take(1))) || ++_executions > MaxExecutions)
        {
            return false;
        }

        using var execution = new Execution(subject, script.Regenerates);
        if (execution.Run(script) is not { } violation || violation.Title != _best.Violation.Title)
        {
            return false;
        }

        _best = new Counterexample(script, violation, execution.History.ToLines()) { Recurs = true };
        return true;
    }
}
