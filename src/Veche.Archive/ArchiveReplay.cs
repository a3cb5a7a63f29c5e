using Veche.Raft;
using Veche.Replica;
using Veche.Store;

namespace Veche.Archive;

/// <summary>Applies archived entries to a store that holds the state before them, up to a point.</summary>
/// <param name="store">Restored from a state of the archive.</param>
/// <param name="target">Where to stop.</param>
/// <param name="timeMs">When that state was taken, in milliseconds since 1970.</param>
public sealed class ArchiveReplay(KeyValueStore store, ArchiveTarget target, long timeMs)
{
    private const int MostAtOnce = 1024;

    private readonly ApplyBatch _batch = new();

    /// <summary>Nothing more is to be applied.</summary>
    public bool IsDone { get; private set; } = store.CurrentRevision >= target.Revision;

    /// <summary>By when everything that is in the store had been applied, in milliseconds since 1970.</summary>
    public long TimeMs { get; private set; } = timeMs;

    /// <summary>Puts the state of a point into a store, as far as the stretch goes.</summary>
    /// <param name="store">Any; what is in it is replaced.</param>
    /// <param name="stretch">Where the point is.</param>
    /// <param name="begin">The state to begin with (<see cref="ArchiveTarget.BeginIn"/>).</param>
    /// <param name="target">The point.</param>
    /// <param name="read">Reads the content of an object.</param>
    /// <param name="applied">Told after each segment.</param>
    /// <exception cref="InvalidDataException">Something in the archive is damaged.</exception>
    public static ArchiveReplay Run(
        KeyValueStore store, ArchiveStretch stretch, ArchiveName begin, ArchiveTarget target, Func<ArchiveName, byte[]> read, Action applied)
    {
        Load(store, stretch, begin, read);
        var replay = new ArchiveReplay(store, target, begin.TimeMs);
        foreach (ArchiveName segment in stretch.ChainAfter(begin.Last.Index))
        {
            if (replay.IsDone)
            {
                break;
            }

            (IReadOnlyList<Entry> entries, IReadOnlyList<TimeMark> marks) = SegmentFormat.Decode(segment, read(segment));
            replay.Apply(entries, marks);
            applied();
        }

        return replay;
    }

    /// <summary>Puts a whole state of the archive into a store.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public static void Load(KeyValueStore store, ArchiveStretch stretch, ArchiveName end, Func<ArchiveName, byte[]> read)
    {
        using var image = new PartsStream(stretch.PartsOf(end), read);
        try
        {
            store.Restore(image, end.Last);
        }
        catch (EndOfStreamException exception)
        {
            throw new InvalidDataException($"{end} is damaged: the state in it ends too early", exception);
        }
    }

    /// <summary>Applies what follows of these entries, as far as the target goes.</summary>
    /// <param name="entries">A segment.</param>
    /// <param name="marks">When they were applied.</param>
    /// <exception cref="InvalidDataException">They do not follow what is in the store.</exception>
    public void Apply(IReadOnlyList<Entry> entries, IReadOnlyList<TimeMark> marks)
    {
        long through = entries[^1].Index;
        long reached = 0;
        foreach (TimeMark mark in marks)
        {
            if (mark.TimeMs > target.TimeMs)
            {
                through = reached;
                IsDone = true;
                break;
            }

            reached = mark.Index;
        }

        int next = (int)Math.Max(0, store.Applied.Index + 1 - entries[0].Index);
        if (next == 0 && entries[0].Index != store.Applied.Index + 1)
        {
            throw new InvalidDataException($"entry {store.Applied.Index + 1} is not in the archive");
        }

        while (next < entries.Count && entries[next].Index <= through)
        {
            // No entry makes more than one revision, so so many cannot go too far.
            long most = Math.Min(MostAtOnce, (target.Revision ?? long.MaxValue) - store.CurrentRevision);
            for (; _batch.Count < most && next < entries.Count && entries[next].Index <= through; next++)
            {
                ApplyBatches.Add(_batch, entries[next], MemberId.None, static _ => false);
            }

            store.Apply(_batch);
            _batch.Clear();
            if (store.CurrentRevision >= target.Revision)
            {
                IsDone = true;
                break;
            }
        }

        TimeMs = marks.Where(mark => mark.Index <= store.Applied.Index).Select(static mark => mark.TimeMs).Append(TimeMs).Max();
    }
}
