namespace Veche.Embedding.Testing.Values;

/// <summary>A place where two values differ.</summary>
/// <param name="parent">The place that contains it; null for the values themselves.</param>
/// <param name="name">Its member name, key or index there.</param>
/// <param name="actual">What one side has there; null for a missing key.</param>
/// <param name="expected">What the other side has.</param>
internal sealed class Difference(Difference? parent, object name, Value? actual, Value? expected)
{
    /// <summary>Where, such as <c>_stock["apple"].Count</c>; empty for the values themselves.</summary>
    public string Path => Describe(static key => $"[{key}]");

    /// <summary>The path with <c>[]</c> for every key and index.</summary>
    public string Pattern => Describe(static _ => "[]");

    /// <summary>The pattern of the innermost field, such as <c>_stock[].Count</c>.</summary>
    public string Field => Pattern.TrimEnd('[', ']');

    public Value? Actual => actual;

    public Value? Expected => expected;

    /// <summary>Two collections of one size, of which only one ignores the case of its keys.</summary>
    public bool IsOfComparer => actual?.Kind == expected?.Kind && actual?.Parts.Count == expected?.Parts.Count && actual?.KeyComparer != expected?.KeyComparer;

    /// <summary>The same time or number with less precision. A cache would come back empty or exact.</summary>
    public bool IsRounded => (actual?.Scalar, expected?.Scalar) switch
    {
        (DateTimeOffset rounded, DateTimeOffset exact) => AreRoundedTicks(rounded.UtcTicks, exact.UtcTicks),
        (DateTime rounded, DateTime exact) => AreRoundedTicks(rounded.Ticks, exact.Ticks),
        (TimeSpan rounded, TimeSpan exact) => AreRoundedTicks(rounded.Ticks, exact.Ticks),
        (double rounded, double exact) => rounded == (float)exact && Math.Abs(rounded - exact) > Math.Abs(exact) * 1e-12,
        _ => false,
    };

    private Difference? Parent => parent;

    private object Name => name;

    /// <summary>All differences, the shallowest first. Two graphs are equal when no path tells them apart, however they share objects.</summary>
    public static IEnumerable<Difference> Between(Value actual, Value expected, bool hashOrderCounts = false)
    {
        // Most values are equal even in their order, and sorting is what costs.
        if (!hashOrderCounts && !Between(actual, expected, hashOrderCounts: true).Any())
        {
            yield break;
        }

        HashSet<(Value, Value)> seen = [];
        Queue<Difference> pending = new();
        pending.Enqueue(new Difference(null, string.Empty, actual, expected));
        while (pending.TryDequeue(out Difference? place))
        {
            if (place is not { Actual: { } left, Expected: { } right })
            {
                yield return place;
            }
            else if (left.Kind == ValueKind.Opaque || right.Kind == ValueKind.Opaque)
            {
                continue;
            }
            else if (!HaveSameShape(left, right, hashOrderCounts))
            {
                yield return place;
            }
            else if (left.Kind != ValueKind.Scalar && seen.Add((left, right)))
            {
                place.EnqueueParts(left, right, pending, hashOrderCounts);
            }
        }
    }

    public override string ToString() => IsOfComparer
        ? $"{Path} {Actual!.KeyComparer ?? $"no longer {Expected!.KeyComparer}"}"
        : $"{Path} is {Actual?.ToString() ?? "missing"}, expected {Expected?.ToString() ?? "no such key"}";

    private static bool AreRoundedTicks(long rounded, long exact) => rounded != 0 && Array.Exists(
        [TimeSpan.TicksPerMicrosecond, TimeSpan.TicksPerMillisecond, TimeSpan.TicksPerSecond], unit => rounded == exact - (exact % unit));

    private static bool HaveSameShape(Value left, Value right, bool hashOrderCounts) => left.Kind == right.Kind && left.Kind switch
    {
        ValueKind.Scalar => Equals(left.Scalar, right.Scalar),
        _ when left.KeyComparer != right.KeyComparer => false,
        ValueKind.Map => !hashOrderCounts || HaveSameNames(left.Parts, right.Parts),
        _ => left.TypeName == right.TypeName && left.Parts.Count == right.Parts.Count,
    };

    private static bool HaveSameNames(IReadOnlyList<Part> left, IReadOnlyList<Part> right) =>
        left.Select(static part => part.Name).SequenceEqual(right.Select(static part => part.Name));

    private void EnqueueParts(Value left, Value right, Queue<Difference> pending, bool hashOrderCounts)
    {
        IReadOnlyList<Part> lefts = hashOrderCounts ? left.Parts : left.SortedParts;
        IReadOnlyList<Part> rights = hashOrderCounts ? right.Parts : right.SortedParts;
        if (left.Kind == ValueKind.Map && !hashOrderCounts)
        {
            EnqueueByKey(lefts, rights, pending);
            return;
        }

        for (int i = 0; i < lefts.Count; i++)
        {
            pending.Enqueue(new Difference(this, left.Kind is ValueKind.Object or ValueKind.Map ? lefts[i].Name : i, lefts[i].Value, rights[i].Value));
        }
    }

    /// <summary>Merges two lists that are sorted by key.</summary>
    private void EnqueueByKey(IReadOnlyList<Part> lefts, IReadOnlyList<Part> rights, Queue<Difference> pending)
    {
        for (int l = 0, r = 0; l < lefts.Count || r < rights.Count;)
        {
            int order = l == lefts.Count ? 1 : r == rights.Count ? -1 : string.CompareOrdinal(lefts[l].Name, rights[r].Name);
            Part? left = order <= 0 ? lefts[l++] : null;
            Part? right = order >= 0 ? rights[r++] : null;
            pending.Enqueue(new Difference(this, (left ?? right)!.Name, left?.Value, right?.Value));
        }
    }

    private string Describe(Func<object, string> element)
    {
        Stack<string> steps = [];
        for (Difference place = this; place.Parent is { } container; place = container)
        {
            steps.Push(container.Actual!.Kind == ValueKind.Object ? $".{place.Name}" : element(place.Name));
        }

        return string.Concat(steps).TrimStart('.');
    }
}
