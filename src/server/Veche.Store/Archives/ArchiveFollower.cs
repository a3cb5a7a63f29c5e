using System.Globalization;
using Veche.Raft;
using Veche.Store;

namespace Veche.Archive;

/// <summary>
/// Keeps a scratch store at the end of an archive that grows, as the source of a standby. The store keeps the revisions that the standby lacks, although the
/// archive compacts them. It holds one object in memory at a time, and no listing between two calls. It never enters a possible clone's timeline.
/// </summary>
/// <param name="store">Any; what is in it is replaced. Other threads may read it.</param>
/// <param name="list">Lists the objects whose names sort after one, or all.</param>
/// <param name="read">Reads the content of an object.</param>
internal sealed class ArchiveFollower(KeyValueStore store, Func<ArchiveName?, IEnumerable<ArchiveName>> list, Func<ArchiveName, byte[]> read)
{
    /// <summary>A second writer's segment may sort before the last one read. Only a full listing shows it, so one follows so many empty polls.</summary>
    private const int PollsBetweenListings = 60;

    private const string PossibleClone = "its latest timeline was written at another address, possibly by a clone. `veche backup verify` says what to do";

    private readonly Dictionary<ArchiveName, string> _damaged = [];
    private Queue<ArchiveName> _segments = [];
    private ArchiveReplay? _replay;

    /// <summary>The last object that the store has all of.</summary>
    private ArchiveName? _last;

    /// <summary>The base was chosen for the standby's revision, so no other one has more of what the standby lacks.</summary>
    private bool _isPlaced;
    private int _polls;

    /// <summary>What is being restored; null before the first object. May be read from any thread.</summary>
    public string? Progress { get; private set; }

    /// <summary>Why the store cannot reach the end of the archive; null when nothing is in the way.</summary>
    public string? Hole { get; private set; }

    /// <summary>When the source had the store's state, in milliseconds since 1970 by its clock; null unless the store is at the end of the archive.</summary>
    public long? EndTimeMs { get; private set; }

    /// <summary>Loads a base, or applies one segment. False when there is nothing to do now.</summary>
    /// <param name="standbyRevision">The standby needs the revisions after this one; 0 when it wants the newest state, for a copy.</param>
    /// <exception cref="IOException">The archive cannot be read, or the store cannot be written. The call can be repeated.</exception>
    /// <exception cref="InvalidDataException">The archive has no intact base.</exception>
    public bool Advance(long standbyRevision)
    {
        EndTimeMs = null;
        if (standbyRevision > 0)
        {
            store.KeepsHistoryAfter = standbyRevision;
        }

        if (_last is null || (!_isPlaced && standbyRevision > 0 && standbyRevision < store.HistoryFloor))
        {
            Begin(standbyRevision);
            return true;
        }

        if (_segments.Count == 0)
        {
            return Poll(_last, standbyRevision);
        }

        ApplySegment();
        return true;
    }

    private void Begin(long standbyRevision)
    {
        ArchiveName[] names = [.. list(null)];
        ArchiveCatalog catalog = Usable(names);
        (ArchiveStretch, ArchiveName)? found = new ArchiveTarget(standbyRevision > 0 ? standbyRevision : null, null).BeginIn(catalog);

        // The history in a later base may still reach back to the standby.
        if ((found ?? (catalog.Latest is { First: { } first } latest ? (latest, first) : null)) is not (ArchiveStretch timeline, ArchiveName begin))
        {
            string reason = _damaged.Values.FirstOrDefault() ?? (EndsUnconfirmed(names) ? PossibleClone : "it has no complete base yet");
            _damaged.Clear();
            throw new InvalidDataException(reason);
        }

        Load(timeline, begin, standbyRevision);
    }

    private void Load(ArchiveStretch timeline, ArchiveName begin, long standbyRevision)
    {
        int parts = timeline.PartsOf(begin).Count;
        try
        {
            ArchiveReplay.Load(store, timeline, begin, part =>
            {
                Progress = string.Create(CultureInfo.InvariantCulture, $"part {part.Part + 1} of {parts} of the base at revision {begin.Revision}");
                return read(part);
            });
        }
        catch (InvalidDataException exception)
        {
            _damaged[begin] = exception.Message;
            return;
        }

        (_last, _isPlaced, Hole) = (begin, standbyRevision > 0, null);
        _replay = new ArchiveReplay(store, default, begin.TimeMs);
        _segments = new Queue<ArchiveName>(timeline.ChainAfter(begin.Last.Index));
    }

    private void ApplySegment()
    {
        ArchiveName segment = _segments.Peek();
        Progress = string.Create(CultureInfo.InvariantCulture, $"at revision {store.CurrentRevision}, with {_segments.Count} segments to go");

        // After a failure the next call lists again: the retention may have removed the segment.
        (Queue<ArchiveName> rest, _segments) = (_segments, []);
        (IReadOnlyList<Entry> Entries, IReadOnlyList<TimeMark> Marks) content;
        try
        {
            content = SegmentFormat.Decode(segment, read(segment));
        }
        catch (InvalidDataException exception)
        {
            _damaged[segment] = exception.Message;
            return;
        }

        _replay!.Apply(content.Entries, content.Marks);
        (_last, _segments, _polls) = (rest.Dequeue(), rest, 0);
        while (store.NeedsTidying)
        {
            store.Tidy();
        }
    }

    /// <summary>Looks for what follows. Behind a hole, and in the next timeline, that is a base.</summary>
    private bool Poll(ArchiveName last, long standbyRevision)
    {
        bool isFull = ++_polls % PollsBetweenListings == 0;
        if (isFull)
        {
            // The operator may have put an intact copy in its place.
            _damaged.Clear();
        }

        ArchiveName[] names = [.. list(isFull ? null : last)];
        if (!isFull && ChainIn(names, last).Count == 0 && names.Any(name => IsBeyond(name, last)))
        {
            names = [.. list(null)];
        }

        Hole = null;
        _segments = new Queue<ArchiveName>(ChainIn(names, last));
        if (_segments.Count > 0 || !names.Any(name => IsBeyond(name, last)))
        {
            EndTimeMs = _segments.Count == 0 ? _replay!.TimeMs : null;
            return _segments.Count > 0;
        }

        return Jump(names, last, standbyRevision);
    }

    private bool Jump(ArchiveName[] names, ArchiveName last, long standbyRevision)
    {
        foreach (ArchiveStretch timeline in Usable(names).Stretches.Where(timeline => string.CompareOrdinal(timeline.Id, last.Stretch) >= 0))
        {
            if (timeline.Bases.FirstOrDefault(next => timeline.Id != last.Stretch || next.Last.Index > last.Last.Index) is not { } begin)
            {
                continue;
            }

            // The base may have compacted what the standby has yet to fetch from this state.
            if (standbyRevision > 0 && standbyRevision < store.CurrentRevision && standbyRevision >= store.HistoryFloor)
            {
                return false;
            }

            Load(timeline, begin, standbyRevision);
            return true;
        }

        ArchiveStretch? own = ArchiveCatalog.Of(names).Stretches.FirstOrDefault(timeline => timeline.Id == last.Stretch);
        Hole = (own is null ? null : ArchiveHole.After(own, last.Last.Index, _damaged)?.Description)
            ?? _damaged.Values.FirstOrDefault()
            ?? (EndsUnconfirmed(names) ? PossibleClone : "the base of its latest timeline is missing or incomplete");
        return false;
    }

    private static bool EndsUnconfirmed(ArchiveName[] names) => ArchiveCatalog.Of(names).Latest is { IsUnconfirmed: true };

    /// <summary>A later base of the same timeline is not: it is written before the segments that lead to it.</summary>
    private static bool IsBeyond(ArchiveName name, ArchiveName last) => name.Stretch == last.Stretch
        ? name.Kind == ArchiveKind.Segment && name.Last.Index > last.Last.Index
        : name.Kind != ArchiveKind.BasePart && string.CompareOrdinal(name.Stretch, last.Stretch) > 0;

    private IReadOnlyList<ArchiveName> ChainIn(IEnumerable<ArchiveName> names, ArchiveName last) =>
        Usable(names.Where(name => name.Stretch == last.Stretch)).Stretches.FirstOrDefault()?.ChainAfter(last.Last.Index) ?? [];

    private ArchiveCatalog Usable(IEnumerable<ArchiveName> names) =>
        ArchiveCatalog.Of(names.Where(name => !_damaged.ContainsKey(name) && !ArchiveName.IsUnconfirmed(name.Stretch)));
}
