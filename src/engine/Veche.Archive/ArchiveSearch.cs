
namespace Veche.Archive;

/// <summary>A state that an archive can restore.</summary>
/// <param name="Timeline">The timeline that has it.</param>
/// <param name="Revision">Its revision.</param>
/// <param name="TimeMs">By when everything in it had been applied, in milliseconds since 1970.</param>
internal sealed record ArchivePoint(string Timeline, long Revision, long TimeMs);

/// <summary>How a search for a point ended.</summary>
/// <param name="IsFound">The store holds the state that was asked for.</param>
/// <param name="Point">That state; else the last one before it that can be restored, or null when there is none.</param>
/// <param name="Hole">What lies between <paramref name="Point"/> and the target; null when the archive never had the target.</param>
internal sealed record ArchiveSearchResult(bool IsFound, ArchivePoint? Point, ArchiveHole? Hole);

/// <summary>
/// Restores a point, or says why it cannot. Invariant: a result that is found is exactly the state asked for, never an earlier one that a hole cut short.
/// An object that cannot be read counts as missing, so an earlier base or another writer's copy takes its place where there is one.
/// </summary>
/// <param name="catalog">What is listed.</param>
/// <param name="read">Reads the content of an object.</param>
internal sealed class ArchiveSearch(ArchiveCatalog catalog, Func<ArchiveName, byte[]> read)
{
    private const string WrongClock = "a member's clock was wrong, so the archive's times run backwards and do not say which revision that was. "
        + "Every revision is still there: choose one with --to-revision, or restore the latest";

    private readonly Dictionary<ArchiveName, string> _unreadable = [];

    /// <summary>The objects that could not be read, with the reason.</summary>
    public IReadOnlyDictionary<ArchiveName, string> Unreadable => _unreadable;

    /// <summary>True for a failure of one object. A wrong key or a storage that does not answer says nothing about the archive.</summary>
    public static bool IsDamage(Exception exception) =>
        exception is InvalidDataException or IOException { InnerException: not TimeoutException } and not ArchiveKeyException;

    /// <summary>Puts the state of a point into a store.</summary>
    /// <param name="store">Any; what is in it is replaced.</param>
    /// <param name="target">The point.</param>
    /// <exception cref="ArchiveKeyException">An object needs another key.</exception>
    /// <exception cref="IOException">The storage does not answer, or the store cannot be written.</exception>
    public ArchiveSearchResult Run(IReplayedState store, ArchiveTarget target)
    {
        while (true)
        {
            int known = _unreadable.Count;
            try
            {
                return Search(store, target);
            }
            catch (Exception exception) when (IsDamage(exception) && _unreadable.Count > known)
            {
                // Search again without that object.
                continue;
            }
        }
    }

    private ArchiveSearchResult Search(IReplayedState store, ArchiveTarget target)
    {
        ArchiveHole? skipped = null;
        ArchivePoint? nearest = null;
        foreach (ArchiveStretch listed in catalog.Stretches.Reverse().Where(timeline => (target.Timeline ?? timeline.Id) == timeline.Id))
        {
            ArchiveCatalog readable = ArchiveCatalog.Of(listed.Objects.Where(name => !_unreadable.ContainsKey(name)));
            if (target.BeginIn(readable) is not (ArchiveStretch timeline, ArchiveName begin))
            {
                skipped = (MayHold(listed, target) ? ArchiveHole.After(listed, 0, _unreadable) : null) ?? skipped;
                continue;
            }

            ArchiveReplay replay = ArchiveReplay.Run(store, timeline, begin, target, Read, static () => { });
            if (replay.Obstacle is { } obstacle)
            {
                var before = new ArchivePoint(timeline.Id, replay.LastWhole.Revision, replay.LastWhole.TimeMs);
                return new ArchiveSearchResult(false, before, new ArchiveHole(timeline.Id, obstacle));
            }

            var point = new ArchivePoint(timeline.Id, store.CurrentRevision, replay.TimeMs);
            if (replay.IsTimeDoubtful(timeline, begin))
            {
                return new ArchiveSearchResult(false, point, new ArchiveHole(timeline.Id, WrongClock));
            }

            long index = store.Applied.Index;
            bool isReached = replay.IsDone
                || timeline.Objects.Any(name => name.Kind != ArchiveKind.BasePart && name.Last.Index <= index && name.TimeMs >= target.TimeMs);
            ArchiveHole? hole = isReached ? null : ArchiveHole.After(listed, index, _unreadable);
            if (hole is not null || skipped is not null)
            {
                return new ArchiveSearchResult(false, point, hole ?? skipped);
            }

            if (isReached || target is { Revision: null, TimeMs: null })
            {
                return new ArchiveSearchResult(true, point, null);
            }

            // Timelines overlap in time where members did not share one archive.
            if (target.Revision is null && !catalog.Stretches.TakeWhile(earlier => earlier != listed).Any(earlier => earlier.EndTimeMs >= target.TimeMs))
            {
                return new ArchiveSearchResult(false, point, null);
            }

            // After a member that lagged was forced, an earlier timeline has later revisions.
            nearest = nearest?.Revision >= point.Revision ? nearest : point;
        }

        return new ArchiveSearchResult(false, nearest, skipped);
    }

    /// <summary>Whether a timeline that has no base for the target would have had it. Then no earlier timeline stands in, for its history may differ.</summary>
    private static bool MayHold(ArchiveStretch listed, ArchiveTarget target) => target switch
    {
        { Revision: { } revision } => listed.Objects.Any(name => name.Kind != ArchiveKind.Segment && name.Revision <= revision),
        { TimeMs: { } timeMs } => listed.Objects.Any(name => name.TimeMs <= timeMs),
        _ => true,
    };

    private byte[] Read(ArchiveName name)
    {
        try
        {
            return read(name);
        }
        catch (Exception exception) when (IsDamage(exception))
        {
            _unreadable[name] = exception is IOException ? $"{name} cannot be read: {exception.Message}" : exception.Message;
            throw;
        }
    }
}
