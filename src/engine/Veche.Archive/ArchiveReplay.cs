using System.Globalization;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Archive;

/// <summary>Applies archived entries to a store that holds the state before them, up to a point.</summary>
/// <param name="store">Restored from a state of the archive.</param>
/// <param name="target">Where to stop.</param>
/// <param name="timeMs">When that state was taken, in milliseconds since 1970.</param>
internal sealed class ArchiveReplay(IReplayedState store, ArchiveTarget target, long timeMs)
{
    private const int MostAtOnce = 1024;

    private readonly ApplyBatch _batch = new();
    private readonly SkippedEntries _skips = new(store.Applied.Index);
    private readonly List<(ReplayPoint Before, ReplayPoint? After)> _copies = [];
    private long _timedIndex = store.Applied.Index;

    /// <summary>The time of the first entry that was left out as too late.</summary>
    private long? _nextMs;
    private bool _isNextDoubtful;

    /// <summary>The highest time of an entry that was applied.</summary>
    private long _highestMs = timeMs;

    /// <summary>Nothing more is to be applied.</summary>
    public bool IsDone { get; private set; } = store.CurrentRevision >= target.Revision;

    /// <summary>By when everything that is in the store had been applied, in milliseconds since 1970.</summary>
    public long TimeMs { get; private set; } = timeMs;

    /// <summary>The times in which the cluster copied its source and had no complete state: the last state before each, and the first after it.</summary>
    public IReadOnlyList<(ReplayPoint Before, ReplayPoint? After)> Copies => _copies;

    /// <summary>The last complete state before a copy, or before revisions were skipped. Meaningful when there is an <see cref="Obstacle"/>.</summary>
    public ReplayPoint LastWhole { get; private set; }

    /// <summary>Why the store's state must not be taken for the target's; null when it may.</summary>
    public string? Obstacle => IsCopying
        ? string.Create(CultureInfo.InvariantCulture, $"the cluster was copying its source after revision {LastWhole.Revision}, and had no complete state")
        : store.CurrentRevision > target.Revision
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"the cluster went from revision {LastWhole.Revision} to {store.CurrentRevision} in one step, by a copy of its source or a forced promotion")
            : null;

    private bool IsCopying => store.IsCopying;

    private bool IsAtTarget => !IsCopying && store.CurrentRevision >= target.Revision;

    /// <summary>Puts the state of a point into a store, as far as the stretch goes.</summary>
    /// <param name="store">Any; what is in it is replaced.</param>
    /// <param name="stretch">Where the point is.</param>
    /// <param name="begin">The state to begin with (<see cref="ArchiveTarget.BeginIn"/>).</param>
    /// <param name="target">The point.</param>
    /// <param name="read">Reads the content of an object.</param>
    /// <param name="applied">Told after each segment.</param>
    /// <exception cref="InvalidDataException">Something in the archive is damaged.</exception>
    public static ArchiveReplay Run(
        IReplayedState store, ArchiveStretch stretch, ArchiveName begin, ArchiveTarget target, Func<ArchiveName, byte[]> read, Action applied)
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
    public static void Load(IReplayedState store, ArchiveStretch stretch, ArchiveName end, Func<ArchiveName, byte[]> read)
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
                _nextMs = mark.TimeMs;
                _isNextDoubtful = marks.Any(later => later.Index > mark.Index && ClockSteps.RunsBackwards(mark.TimeMs, later.TimeMs));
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

        while (next < entries.Count && entries[next].Index <= through && !IsAtTarget)
        {
            // No other entry makes more than one revision, so so many cannot go too far.
            long most = Math.Clamp((target.Revision ?? long.MaxValue) - store.CurrentRevision, 1, MostAtOnce);
            for (; _batch.Count < most && next < entries.Count && entries[next].Index <= through && !store.IsOfStandby(entries[next]); next++)
            {
                _skips.Add(_batch, entries[next]);
            }

            if (_batch.Count > 0)
            {
                ApplyGathered(store.Apply);
            }
            else
            {
                ApplyStandbyCommand(entries[next++], marks);
            }
        }

        IsDone |= IsAtTarget;
        NoteTime(marks);
    }

    /// <summary>Whether a wrong clock may have put the end of a replay by time at the wrong entry.</summary>
    internal bool IsTimeDoubtful(ArchiveStretch timeline, ArchiveName begin) => target.TimeMs is not null
        && (_isNextDoubtful
            || ClockSteps.RunsBackwards(_highestMs, TimeMs)
            || timeline.Bases.Any(earlier => earlier.Last.Index < begin.Last.Index && ClockSteps.RunsBackwards(earlier.TimeMs, TimeMs)

                // A time that the archive has never reached since was ahead itself.
                && !ClockSteps.RunsBackwards(earlier.TimeMs, timeline.EndTimeMs))
            || (_nextMs is { } nextMs && timeline.ChainAfter(store.Applied.Index).Any(later => ClockSteps.RunsBackwards(nextMs, later.TimeMs))));

    /// <summary>It may make many revisions, skip some, or drop all data.</summary>
    private void ApplyStandbyCommand(in Entry entry, IReadOnlyList<TimeMark> marks)
    {
        bool wasCopying = IsCopying;
        NoteTime(marks);
        var before = new ReplayPoint(store.Applied.Index, store.CurrentRevision, TimeMs);
        _skips.Add(_batch, entry);
        ApplyGathered(batch => store.ApplyThrough(batch, target.Revision ?? long.MaxValue));
        if (!wasCopying)
        {
            LastWhole = before;
        }

        if (IsCopying && !wasCopying)
        {
            _copies.Add((before, null));
        }
        else if (wasCopying && !IsCopying && _copies.Count > 0)
        {
            long index = entry.Index;
            long appliedMs = marks.Where(mark => mark.Index >= index).Select(static mark => mark.TimeMs).DefaultIfEmpty(TimeMs).Min();
            _copies[^1] = (LastWhole, new ReplayPoint(index, store.CurrentRevision, appliedMs));
        }
    }

    private void ApplyGathered(Action<ApplyBatch> apply)
    {
        try
        {
            apply(_batch);
        }
        finally
        {
            _batch.Clear();
        }
    }

    private void NoteTime(IReadOnlyList<TimeMark> marks)
    {
        foreach (TimeMark mark in marks.Where(mark => mark.Index >= _timedIndex && mark.Index <= store.Applied.Index))
        {
            // A base of a quiet cluster is much later than its last entry.
            TimeMs = mark.Index == _timedIndex ? Math.Max(TimeMs, mark.TimeMs) : ClockSteps.Next(TimeMs, mark.TimeMs);
            _highestMs = Math.Max(_highestMs, TimeMs);
            _timedIndex = mark.Index;
        }
    }
}

/// <summary>A state that a replay went through.</summary>
/// <param name="Index">Its last entry.</param>
/// <param name="Revision">Its revision.</param>
/// <param name="TimeMs">When it was applied, in milliseconds since 1970.</param>
internal readonly record struct ReplayPoint(long Index, long Revision, long TimeMs);
