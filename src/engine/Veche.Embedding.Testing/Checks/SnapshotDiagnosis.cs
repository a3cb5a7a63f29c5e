using Veche.Embedding.Testing.Values;

namespace Veche.Embedding.Testing.Checks;

/// <summary>Explains a failure that needs a snapshot to be loaded: which fields come back wrong, and in what way?</summary>
internal sealed class SnapshotDiagnosis(Subject subject, Script script)
{
    private const int MaxShownDifferences = 3;

    public string Explain()
    {
        using var execution = new Execution(subject, script.Regenerates);
        execution.Run(script);
        string[] guilty = FindGuiltyFields(execution.Reference.Machine);
        List<(Value Loaded, Value Saved)> states = [];
        foreach (int position in execution.LoadedPositions)
        {
            using Instance saved = execution.Reference.At(position);
            using Instance loaded = execution.Instances.RoundTrip(saved);
            states.Add((Only(guilty, execution.Comparer.Fields(loaded.Machine)), Only(guilty, execution.Comparer.Fields(saved.Machine))));
        }

        List<Difference> lost =
            [.. states.SelectMany(state => execution.Comparer.CompareFields(state.Loaded, state.Saved)).DistinctBy(static one => one.Pattern)];
        if (lost.Count > 0)
        {
            bool hasTime = lost.Exists(static one => one.Expected?.Scalar is DateTimeOffset or DateTime or TimeSpan);
            return $"Save and Load lose state: after them, {string.Join("; ", lost.Take(MaxShownDifferences))}. "
                + (hasTime ? "A time has ticks of 100 ns, and may have an offset from UTC: save its UtcTicks. " : string.Empty)
                + "Save and load every field that Apply changes, or Ignore() one that is local to a member.";
        }

        string fields = string.Join(" and ", guilty);
        bool isReordered = states.Exists(state => execution.Comparer.CompareFields(state.Loaded, state.Saved, hashOrderCounts: true).Count > 0);
        if (states.Exists(static state => CountObjects(state.Loaded) > CountObjects(state.Saved)))
        {
            return $"Load makes several copies of an object that is shared in {fields}, so a change to one misses the others. Save each object once, "
                + $"and rebuild references and indexes in Load.{(isReordered ? " Or Apply depends on hash order, which differs too." : string.Empty)}";
        }

        // A new table also reuses no free slots, so it can have the same order now and another after the next insert.
        return isReordered
            ? $"Apply depends on hash order: {fields} enumerates differently after Load has rebuilt it. Use a sorted collection, or sort before choosing."
            : $"Load restores the content of {fields}, but not how it behaves. Look for a choice by hash order in a Dictionary or HashSet, a comparer that "
                + "Load leaves out, the offset of a time, or an object that is not saved, such as a Random.";
    }

    private static int CountObjects(Value state) => state.Reachable().Count(static value => value.Kind == ValueKind.Object);

    private static Value Only(string[] fields, Value state)
    {
        state.Parts.RemoveAll(part => !fields.Contains(part.Name));
        return state;
    }

    /// <summary>The fewest fields that must be repaired after each Load for the script to pass. A harmless cache is not among them.</summary>
    private string[] FindGuiltyFields(Replica.IStateMachine machine)
    {
        DataMember[] all = [.. TypeLayout.Of(machine.GetType()).Fields.Where(field => field.Get(machine) is not Delegate)];
        DataMember[] needed = all;
        bool PassesWith(DataMember[] repaired) => Execution.Passes(subject with { Repaired = repaired }, script);

        // The fields of a state on disk are handles, which cannot move to another instance.
        if (!machine.IsDurable && PassesWith(all))
        {
            foreach (DataMember field in all)
            {
                DataMember[] fewer = [.. needed.Except([field])];
                needed = fewer.Length > 0 && PassesWith(fewer) ? fewer : needed;
            }
        }

        return [.. needed.Select(static field => field.Name)];
    }
}
