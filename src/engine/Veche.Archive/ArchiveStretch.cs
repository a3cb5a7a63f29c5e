namespace Veche.Archive;

/// <summary>What was archived without a gap: whole states, and the entries from the first of them on.</summary>
internal sealed class ArchiveStretch
{
    private readonly SortedDictionary<(long Index, string Name), ArchiveName> _segments = [];
    private readonly SortedDictionary<(long Index, long TimeMs, ulong Writer), List<ArchiveName>> _bases = [];
    private IReadOnlyList<ArchiveName>? _chain;

    /// <summary>The chain begins after this index, because the segments before it were not listed or are forgotten. Null: after the first state.</summary>
    private long? _skippedThrough;
    private long _forgottenTimeMs;

    internal ArchiveStretch(string id) => Id = id;

    /// <summary>Its name; later ones are later in ordinal order.</summary>
    public string Id { get; }

    /// <summary>When it began, by its name.</summary>
    public long BeganMs => ArchiveName.BeganMs(Id);

    /// <summary>Its writer took over at another address, and may be a clone. A reader takes it only when the operator names it.</summary>
    internal bool IsUnconfirmed => ArchiveName.IsUnconfirmed(Id);

    /// <summary>The last parts of all whole states, by index.</summary>
    public IReadOnlyList<ArchiveName> Bases => [.. _bases.Values.Where(IsWhole).Select(static parts => parts[^1])];

    /// <summary>All objects of it.</summary>
    public IEnumerable<ArchiveName> Objects => _bases.Values.SelectMany(static parts => parts).Concat(_segments.Values);

    /// <summary>The first of its states; null when there is none, and nothing can be restored.</summary>
    public ArchiveName? First => Bases.FirstOrDefault();

    /// <summary>
    /// The object that says how far it goes: the last segment without a gap before it, or the first state. Null when nothing can be restored.
    /// </summary>
    public ArchiveName? End => Chain is [.., { } last] ? last : First;

    /// <summary>When the last entry in it was applied.</summary>
    public long EndTimeMs => Chain.Select(static segment => segment.TimeMs).DefaultIfEmpty(End?.TimeMs ?? 0).Aggregate(_forgottenTimeMs, ClockSteps.Next);

    /// <summary>The segments from the first state on in which every entry is, none that another one makes needless.</summary>
    public IReadOnlyList<ArchiveName> Chain => _chain ??= ChainAfter(_skippedThrough ?? First?.Last.Index ?? long.MaxValue);

    /// <summary>Segments that are there behind a gap, because something was taken away.</summary>
    public IEnumerable<ArchiveName> Unreachable => End is { } end ? _segments.Values.Where(segment => segment.First > end.Last.Index + 1) : _segments.Values;

    /// <summary>All parts of a state, in order.</summary>
    /// <param name="end">Its last part.</param>
    public IReadOnlyList<ArchiveName> PartsOf(ArchiveName end) => _bases[(end.Last.Index, end.TimeMs, end.Writer)];

    internal void Add(ArchiveName name)
    {
        _chain = null;
        if (name.Kind == ArchiveKind.Segment)
        {
            _segments[(name.First, name.ToString())] = name;
            return;
        }

        if (!_bases.TryGetValue((name.Last.Index, name.TimeMs, name.Writer), out List<ArchiveName>? parts))
        {
            _bases.Add((name.Last.Index, name.TimeMs, name.Writer), parts = []);
        }

        if (!parts.Contains(name))
        {
            parts.Add(name);
            parts.Sort(static (one, other) => one.Part.CompareTo(other.Part));
        }
    }

    /// <summary>
    /// How a writer that knows the bases finds the end without listing every segment. For each index that this yields, the caller adds the segments that
    /// begin after it. Usually those since the last base but one are enough. If they leave a doubt, it asks for all.
    /// </summary>
    /// <param name="index">The chain must begin at or before this entry.</param>
    internal IEnumerable<long> ListingsToFindEnd(long index = long.MaxValue)
    {
        if (Bases.Where(one => one.Last.Index <= index).ToArray() is [.., { } previous, { } last])
        {
            yield return previous.Last.Index;
            (_skippedThrough, _chain) = (last.Last.Index - 1, null);
            if (Chain.Count > 0 && !Unreachable.Any())
            {
                yield break;
            }

            (_skippedThrough, _chain) = (null, null);
        }

        yield return 0;
    }

    /// <summary>Forgets the segments before the last of the chain. <see cref="End"/> and <see cref="EndTimeMs"/> stay as they are.</summary>
    internal void ForgetPast()
    {
        if (Chain is [_, .., { } end])
        {
            (_forgottenTimeMs, _skippedThrough, _chain) = (EndTimeMs, end.First - 1, null);
            foreach ((long, string) key in _segments.Where(one => one.Value != end && one.Value.Last.Index <= end.Last.Index).Select(one => one.Key).ToList())
            {
                _segments.Remove(key);
            }
        }
    }

    private static bool IsWhole(List<ArchiveName> parts) => parts[^1].Kind == ArchiveKind.BaseEnd && parts[^1].Part == parts.Count - 1;

    /// <summary>The segments that continue a state without a hole. A base behind a hole has a chain of its own.</summary>
    /// <param name="index">The last entry in that state.</param>
    public IReadOnlyList<ArchiveName> ChainAfter(long index)
    {
        List<ArchiveName> chain = [];
        long reached = index;
        foreach (ArchiveName segment in _segments.Values)
        {
            if (segment.Last.Index <= reached)
            {
                continue;
            }

            if (segment.First > reached + 1)
            {
                break;
            }

            chain.Add(segment);
            reached = segment.Last.Index;
        }

        return chain;
    }
}
