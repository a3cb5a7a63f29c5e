using System.Collections.ObjectModel;
using System.Globalization;
using Veche.Archive;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Archiving;

/// <summary>What can be restored from a stretch of an archive.</summary>
/// <param name="From">The earliest time.</param>
/// <param name="FromRevision">Its revision.</param>
/// <param name="To">The latest time.</param>
/// <param name="ToRevision">Its revision.</param>
/// <param name="States">Whole states in it.</param>
/// <param name="Entries">Entries that were applied to the first of them.</param>
/// <param name="Hashes">Hashes of members, of the state at a place in the log, that the restored state has too.</param>
internal sealed record VerifiedStretch(DateTimeOffset From, long FromRevision, DateTimeOffset To, long ToRevision, int States, long Entries, int Hashes)
{
    /// <summary>The timeline that it is, or is a part of, as <c>veche restore --timeline</c> takes it.</summary>
    public string Timeline { get; init; } = string.Empty;
}

/// <summary>
/// An archive that was restored from its beginning to its end. The restored state must be what each later base says, and have the hashes that the members put
/// into the log while they ran.
/// </summary>
internal sealed class ArchiveVerification
{
    private readonly ArchiveReader _archive;
    private readonly Func<IVerifiedState> _createState;
    private readonly List<VerifiedStretch> _stretches = [];
    private readonly List<string> _findings = [];
    private readonly List<string> _gaps = [];
    private readonly List<string> _copies = [];
    private (string Timeline, ReplayPoint Point)? _reached;

    private ArchiveVerification(ArchiveReader archive, Func<IVerifiedState> createState)
    {
        _archive = archive;
        _createState = createState;
    }

    /// <summary>What can be restored.</summary>
    public IReadOnlyList<VerifiedStretch> Stretches => _stretches;

    /// <summary>What is wrong with the archive.</summary>
    public IReadOnlyList<string> Findings => _findings;

    /// <summary>Times between two stretches in which the cluster had states that cannot be restored.</summary>
    public IReadOnlyList<string> Gaps => _gaps;

    /// <summary>When the last gap ended, in milliseconds since 1970; null without one.</summary>
    internal long? GapsEndMs { get; private set; }

    /// <summary>Times in which a standby copied its source. They are no gaps: it had no state, and no entry is missing.</summary>
    internal IReadOnlyList<string> Copies => _copies;

    /// <summary>Verifies all of it.</summary>
    /// <param name="archive">Which.</param>
    /// <param name="createState">Makes an empty state. Two exist at a time.</param>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static ArchiveVerification Of(ArchiveReader archive, Func<IVerifiedState> createState)
    {
        var verification = new ArchiveVerification(archive, createState);
        verification._findings.AddRange(archive.NotShared);
        if (archive.Catalog.Latest is { } latest && archive.DoubtOf(latest.Id) is { } doubt)
        {
            verification._findings.Add($"a restore needs a choice: {doubt}");
        }

        verification._findings.AddRange(archive.DescribeDamagedClaims());
        foreach (ArchiveStretch timeline in archive.Catalog.Stretches)
        {
            verification.Verify(timeline);
        }

        return verification;
    }

    /// <summary>Replays from the first base, and behind every hole from the next one.</summary>
    private void Verify(ArchiveStretch timeline)
    {
        IReadOnlyList<ArchiveName> bases = timeline.Bases;
        _findings.AddRange(timeline.Objects
            .Where(name => name.Kind == ArchiveKind.BaseEnd && !bases.Contains(name))
            .Select(static name => $"parts of {name} are missing"));
        if (bases.Count == 0 && ArchiveHole.After(timeline, 0, ReadOnlyDictionary<ArchiveName, string>.Empty) is { } hole)
        {
            _findings.Add(hole.Description);
        }

        long index = 0;
        foreach (ArchiveName first in bases)
        {
            if (first.Last.Index > index)
            {
                index = Math.Max(index, Replay(timeline, first));
            }
        }
    }

    /// <returns>The last index that could be restored; 0 for none.</returns>
    private long Replay(ArchiveStretch timeline, ArchiveName first)
    {
        using IVerifiedState scratch = _createState();
        IReplayedState store = scratch.State;
        var replay = new ArchiveReplay(store, default, first.TimeMs);
        if (!Passes(() => ArchiveReplay.Load(store, timeline, first, _archive.Read)))
        {
            return 0;
        }

        var states = new Queue<ArchiveName>(timeline.Bases.SkipWhile(state => state != first).Skip(1));
        ArchiveStretch readable = timeline;
        while (readable.ChainAfter(store.Applied.Index)
            .FirstOrDefault(segment => !Passes(() => Apply(scratch, replay, timeline, segment, states))) is { } damaged)
        {
            // As in a restore, another writer's copy takes its place.
            readable = ArchiveCatalog.Of(readable.Objects.Where(name => name != damaged)).Latest!;
        }

        bool isIntact = timeline.ChainAfter(store.Applied.Index).Count == 0;
        while (states.TryPeek(out ArchiveName? state) && state.Last.Index == store.Applied.Index)
        {
            Passes(() => Compare(scratch, timeline, states.Dequeue()));
        }

        _findings.AddRange(scratch.Findings());
        long index = store.Applied.Index;

        // A base beyond the last segment is a gap, not damage: the log may drop entries after a base was written and before they were.
        if (isIntact && timeline.Objects.Any(name => name.Kind == ArchiveKind.Segment && name.First > index + 1))
        {
            _findings.Add(ArchiveHole.After(timeline, index, ReadOnlyDictionary<ArchiveName, string>.Empty)!.Description);
        }

        // While a standby copies its source it has no state to restore.
        ReplayPoint? from = new ReplayPoint(first.Last.Index, first.Revision, first.TimeMs);
        FindGapBefore(timeline, from.Value);
        foreach ((ReplayPoint before, ReplayPoint? after) in replay.Copies)
        {
            Add(timeline, from!.Value, before, scratch);
            _copies.Add($"from {ArchiveReader.Text(before.TimeMs)} {(after is { } end ? $"to {ArchiveReader.Text(end.TimeMs)}" : "on")}");
            from = after;
        }

        if (from is { } last)
        {
            Add(timeline, last, new ReplayPoint(index, store.CurrentRevision, Math.Max(last.TimeMs, replay.TimeMs)), scratch);
        }

        _reached = _archive.IsDisowned(timeline) ? _reached : (timeline.Id, new ReplayPoint(index, store.CurrentRevision, Math.Max(first.TimeMs, replay.TimeMs)));
        return index;
    }

    /// <summary>A new timeline is no gap by itself: an idle cluster's key may have changed, or a restored cluster's log begins again.</summary>
    private void FindGapBefore(ArchiveStretch timeline, ReplayPoint from)
    {
        if (_reached is var (earlier, end) && !_archive.IsDisowned(timeline)
            && (earlier == timeline.Id || (from.Index > end.Index + 1 && from.Revision > end.Revision + 1)))
        {
            GapsEndMs = Math.Max(GapsEndMs ?? 0, from.TimeMs);
            _gaps.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"between {ArchiveReader.Text(end.TimeMs)} (index {end.Index}) and {ArchiveReader.Text(from.TimeMs)} (index {from.Index})"));
        }
    }

    private void Add(ArchiveStretch timeline, ReplayPoint from, ReplayPoint to, IVerifiedState state)
    {
        _stretches.Add(new VerifiedStretch(
            DateTimeOffset.FromUnixTimeMilliseconds(from.TimeMs),
            from.Revision,
            DateTimeOffset.FromUnixTimeMilliseconds(to.TimeMs),
            to.Revision,
            timeline.Bases.Count(one => one.Last.Index >= from.Index && one.Last.Index <= to.Index),
            to.Index - from.Index,
            state.SameBetween(from.Index, to.Index))
        {
            Timeline = timeline.Id,
        });
    }

    /// <summary>Applies a segment, and compares the bases that lie within it.</summary>
    private void Apply(IVerifiedState scratch, ArchiveReplay replay, ArchiveStretch timeline, ArchiveName segment, Queue<ArchiveName> states)
    {
        IReplayedState store = scratch.State;
        (IReadOnlyList<Entry> entries, IReadOnlyList<TimeMark> marks) = SegmentFormat.Decode(segment, _archive.Read(segment));
        while (states.TryPeek(out ArchiveName? state) && state.Last.Index <= segment.Last.Index)
        {
            if (state.Last.Index > store.Applied.Index)
            {
                replay.Apply([.. entries.TakeWhile(entry => entry.Index <= state.Last.Index)], marks);
            }

            Passes(() => Compare(scratch, timeline, states.Dequeue()));
        }

        if (store.Applied.Index < segment.Last.Index)
        {
            replay.Apply(entries, marks);
        }

        scratch.Tidy();
    }

    /// <summary>Damage that a step meets becomes a finding. A full work directory is none.</summary>
    private bool Passes(Action step)
    {
        try
        {
            step();
            return true;
        }
        catch (Exception exception) when (ArchiveSearch.IsDamage(exception) && !OutOfSpace.IsCauseOf(exception))
        {
            _findings.Add(exception.Message);
            return false;
        }
    }

    /// <summary>Whole states of the archive must be what the entries before them made.</summary>
    private void Compare(IVerifiedState replayed, ArchiveStretch stretch, ArchiveName state)
    {
        using IVerifiedState kept = _createState();
        ArchiveReplay.Load(kept.State, stretch, state, _archive.Read);
        if (replayed.DiffersFrom(kept))
        {
            _findings.Add(string.Create(CultureInfo.InvariantCulture, $"{state} is not the state that the entries before it make"));
        }
    }
}
