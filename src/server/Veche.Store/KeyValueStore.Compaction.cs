using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>Taking back the room of compacted history, in slices on the thread that applies.</summary>
internal sealed partial class KeyValueStore
{
    /// <summary>How many versions are removed in one slice: what a write may have to wait for, about half a millisecond.</summary>
    private const int VersionsRemovedAtOnce = 200;

    /// <summary>How many are looked at in that time. In a large store most are kept, and each slice begins with a seek in every level.</summary>
    private const int VersionsReadAtOnce = 1500;

    private HistoryReclaimer _reclaimer;

    /// <summary>Compacted history has been removed up to this revision.</summary>
    public long ReclaimedRevision
    {
        get
        {
            lock (_stateLock)
            {
                return _meta.ReclaimedRevision;
            }
        }
    }

    /// <summary>True when compacted history still takes room.</summary>
    public bool NeedsTidying
    {
        get
        {
            lock (_stateLock)
            {
                return MayReclaim;
            }
        }
    }

    /// <summary>Whether <see cref="CollectGarbage(CancellationToken)"/> is worth its cost after the last pass. Only on the thread that applies.</summary>
    internal bool IsCollectionDue => _reclaimer.IsCollectionDue;

    /// <summary>A pass that has begun goes on. A new one waits for the standbys.</summary>
    private bool MayReclaim => _meta.ReclaimedRevision < _meta.CompactRevision && (_reclaimer.IsInPass || KeepsHistoryAfter >= _meta.CompactRevision);

    /// <inheritdoc/>
    public void Tidy() => ReclaimSlice(VersionsReadAtOnce, VersionsRemovedAtOnce);

    /// <summary>
    /// Removes some of what compaction allows to be removed; true when more is left. Called between applies, on their thread.
    /// Nothing that can be read depends on how far it has come.
    /// </summary>
    /// <param name="maxVersions">How many versions to look at.</param>
    public bool ReclaimSlice(int maxVersions) => ReclaimSlice(maxVersions, int.MaxValue);

    private bool ReclaimSlice(int maxVersions, int maxRemoved)
    {
        if (!MayReclaim)
        {
            return false;
        }

        BeginChange();
        if (!_reclaimer.IsInPass)
        {
            RaiseHistoryFloor(_meta.CompactRevision);
        }

        StoreMeta meta = _reclaimer.Slice(_meta, maxVersions, maxRemoved);
        lock (_stateLock)
        {
            meta.Encode(_metaBytes);
            _engine.Batch.Put([KeyLayout.Meta], _metaBytes);
            _engine.Commit();
            (_meta, _state) = (meta, StoreState.Of(_engine, meta));
        }

        Reclaimed?.Invoke(meta.ReclaimedRevision);
        _isHalfDone = false;
        return meta.ReclaimedRevision < meta.CompactRevision;
    }
}
