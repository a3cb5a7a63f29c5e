using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>Reads the previous key-values for one page of a watch.</summary>
internal sealed class PreviousValues(OpenState state, KeyRange range) : IDisposable
{
    /// <summary>A page with few keys is not worth reading ahead.</summary>
    private const int SingleLookUps = 4;

    private readonly VersionReader _history = new(state.View);
    private IEngineIterator? _index;
    private Predecessors? _ahead;
    private bool _readsAhead = true;
    private int _misses;
    private int _used;

    /// <summary>False for a creation, and for a change whose predecessor may be compacted. Call it once for each change.</summary>
    public bool MayHave(Revision change, long createRevision)
    {
        _used++;
        return createRevision != change.Main && change.Main > state.CompactRevision;
    }

    /// <summary>The key-value of a version; empty for the default. Valid until the next call.</summary>
    public ReadOnlySpan<byte> Read(IndexedVersion version) => version.At.Main > 0 ? _history.Read(version.At) : default;

    /// <summary>What a change's key was before its revision; the default for nothing.</summary>
    public IndexedVersion Find(Revision change, ReadOnlySpan<byte> key)
    {
        IndexedVersion? before = _ahead?.Of(change);
        if (before is null && _readsAhead)
        {
            RecentPredecessors recent = state.Caches.Predecessors;
            _ahead = recent.Find(change) ?? (++_misses > SingleLookUps ? recent.Read(state.View, range, change) : null);
            _readsAhead = _misses <= SingleLookUps || _ahead?.Count >= RecentPredecessors.MinChanges;
            before = _ahead?.Of(change);
        }

        return before ?? Seek(_index ??= IndexWalk.Open(state.View, range), key, change.Main - 1);
    }

    public void Dispose()
    {
        state.Caches.Predecessors.CountUsed(_used);
        _index?.Dispose();
        _history.Dispose();
    }

    private static IndexedVersion Seek(IEngineIterator index, ReadOnlySpan<byte> key, long revision) =>
        MvccReader.VersionAt(index, key, revision) is null ? default : IndexedVersion.Of(index).GetValueOrDefault();
}
