using Veche.Embedding.Testing.Values;
using Veche.Replica;
using Veche.Replica.Integrity;

namespace Veche.Embedding.Testing.Checks;

/// <summary>
/// Decides whether two instances hold the same state. Neither their snapshots' bytes nor their private fields can decide that: a correct state machine may
/// save in hash order, and may keep caches. So it compares the test's queries, what an application can read, and what new instances load from their snapshots.
/// </summary>
internal sealed class StateComparer(Subject subject, Instances instances)
{
    private readonly Dictionary<int, List<Difference>> _betweenEmptyInstances = [];

    /// <summary>The first difference in words; null when there is none.</summary>
    public string? Compare(Instance actual, Instance expected)
    {
        if (CompareVisible(actual, expected) is { } visible)
        {
            return visible;
        }

        // Twice: a timestamp that Save writes and Load keeps may have ticked between the two snapshots.
        return CompareSaved(actual, expected) is not null && CompareSaved(actual, expected) is { } saved ? $"in its snapshot, {saved}" : null;
    }

    /// <summary>By the engine's own hashes, which raise the alarm in a real cluster. Twice, because a coarse timestamp may tick in between.</summary>
    public void RequireEqualHashes(Instance actual, Instance expected, string name)
    {
        HashReport<byte> Hash(Instance instance) => Cultures.Call(instance.Culture, () => Violation.Guard("taking a snapshot", () =>
            new StateHasher(instance.Machine, subject.Comparison).Capture(default, state: 0, spillTo: null, CancellationToken.None)()));
        bool Differs() => (Hash(actual), Hash(expected)) is var (one, other) && one.Format == other.Format && one.Stored != other.Stored;

        if (Differs() && Differs())
        {
            if (actual.Machine.IsDurable && Hash(actual).Parts is { } parts && StateDigest.FirstDifference(Hash(expected).Parts!, parts) is { } path)
            {
                throw Violation.Divergence($"At {name}, {path} has other content than expected.");
            }

            throw new Violation(SimulationFailure.Divergence, "members would take equal states for different", $"{name} saves an equal state differently.")
            {
                Cause = "Save writes something that is local to a member, or new code has another format before its version is active. "
                    + "If the application sets StateComparison, pass that to CompareStates.",
            };
        }
    }

    /// <summary>The first difference that a query or a public member shows.</summary>
    public string? CompareVisible(Instance actual, Instance expected)
    {
        foreach ((string name, Func<IStateMachine, object?> read) in QueriesOf(actual))
        {
            if (Difference.Between(Query(actual, name, read), Query(expected, name, read)).FirstOrDefault() is { } difference)
            {
                return $"the query \"{name}\"{(difference.Path.Length > 0 ? " at " : string.Empty)}{difference}";
            }
        }

        return CompareReadable(actual, expected)?.ToString();
    }

    /// <summary>Reads all that an application can read, for what that does to the instance.</summary>
    public void Read(Instance instance)
    {
        foreach ((string name, Func<IStateMachine, object?> read) in QueriesOf(instance))
        {
            Query(instance, name, read);
        }

        Readable(instance);
    }

    /// <summary>Differences in all fields, private ones too. They explain a failure, and are not one by themselves.</summary>
    public IReadOnlyList<Difference> CompareFields(Instance actual, Instance expected) => CompareFields(Fields(actual.Machine), Fields(expected.Machine));

    /// <inheritdoc cref="CompareFields(Instance, Instance)"/>
    public IReadOnlyList<Difference> CompareFields(Value actual, Value expected, bool hashOrderCounts = false) =>
        [.. Without(Difference.Between(actual, expected, hashOrderCounts), () => instances.Versions.SelectMany(CompareEmptyInstances))];

    public Value Readable(Instance instance) => ValueCopier.Readable(instance.Machine, subject.IsIgnored);

    public Value Fields(object? value) => ValueCopier.Fields(value, subject.IsIgnored);

    private Value Query(Instance instance, string name, Func<IStateMachine, object?> read) =>
        Violation.Guard($"the query \"{name}\"", () => Fields(read(instance.Machine)));

    /// <summary>Queries know the old class only.</summary>
    private IReadOnlyList<(string Name, Func<IStateMachine, object?> Read)> QueriesOf(Instance instance) => instance.IsUpgraded ? [] : subject.Queries;

    private List<Difference> CompareEmptyInstances(int position)
    {
        if (!_betweenEmptyInstances.TryGetValue(position, out List<Difference>? differences))
        {
            using Instance one = instances.Create(position: position), other = instances.Create(position: position);
            _betweenEmptyInstances[position] = differences = [.. Difference.Between(Fields(one.Machine), Fields(other.Machine))];
        }

        return differences;
    }

    private Difference? CompareReadable(Instance actual, Instance expected) => Without(Difference.Between(Readable(actual), Readable(expected)), () =>
    {
        // What differs between empty instances, or between two reads of one, is no replicated state: an instance's id, its uptime.
        using Instance one = instances.Create(position: actual.Position), other = instances.Create(position: actual.Position);
        return [.. Difference.Between(Readable(one), Readable(other)), .. Difference.Between(Readable(expected), Readable(expected))];
    }).FirstOrDefault();

    private Difference? CompareSaved(Instance actual, Instance expected)
    {
        byte[] actualBytes = actual.Save();
        byte[] expectedBytes = expected.Save();
        if (actualBytes.AsSpan().SequenceEqual(expectedBytes))
        {
            return null;
        }

        using Instance actualLoaded = instances.Load(actualBytes, actual.Machine.Applied);
        using Instance expectedLoaded = instances.Load(expectedBytes, expected.Machine.Applied);
        return Without(Difference.Between(Fields(actualLoaded.Machine), Fields(expectedLoaded.Machine)), () => SnapshotMetadata(actual.Position)).FirstOrDefault();
    }

    /// <summary>What differs between snapshots of an empty state describes the snapshot: when it was taken, by whom, its serial number.</summary>
    private List<Difference> SnapshotMetadata(int position)
    {
        // A member never saves before its first entry.
        Committed[] first = [new Committed(new Raft.LogPosition(1, 1), Raft.EntryKind.NoOp, default, WantsResult: false)];
        using Instance one = instances.Replay(first, position), other = instances.Replay(first, position);
        other.Save();
        using Instance oneLoaded = instances.RoundTrip(one, position), otherLoaded = instances.RoundTrip(other, position);
        return [.. Difference.Between(Fields(oneLoaded.Machine), Fields(otherLoaded.Machine))];
    }

    private static IEnumerable<Difference> Without(IEnumerable<Difference> differences, Func<IEnumerable<Difference>> findNoise)
    {
        var noise = new Lazy<HashSet<string>>(() => [.. findNoise().Select(static difference => difference.Pattern)]);
        return differences.Where(difference => !noise.Value.Contains(difference.Pattern));
    }
}
