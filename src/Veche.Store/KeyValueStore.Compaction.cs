using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>Taking back the room of compacted history, in slices on the thread that applies.</summary>
public sealed partial class KeyValueStore
{
    /// <summary>How many versions are removed in one slice: what a write may have to wait for, about half a millisecond.</summary>
    private const int VersionsRemovedAtOnce = 200;

    /// <summary>How many are looked at in that time. In a large store most are kept, and each slice begins with a seek in every level.</summary>
    private const int VersionsReadAtOnce = 1500;

    private byte[] _reclaimFrom = [KeyLayout.Index];
    private byte[] _versionRoom = new byte[256];
    private long _reclaimThrough;

    /// <summary>What the pass under way has kept so far; null when it has met a version whose length the index does not have.</summary>
    private KeptHistory? _keptByPass;

    /// <summary>What the last pass has kept, until a collection takes it in place of reading the index again.</summary>
    private KeptHistory? _keptAfterPass;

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

    /// <summary>A pass that has begun goes on. A new one waits for the standbys.</summary>
    private bool MayReclaim => _meta.ReclaimedRevision < _meta.CompactRevision && (_reclaimFrom.Length > 1 || KeepsHistoryAfter >= _meta.CompactRevision);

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
        bool isMoreLeft = Reclaim(maxVersions, maxRemoved);
        _isHalfDone = false;
        return isMoreLeft;
    }

    private bool Reclaim(int maxVersions, int maxRemoved)
    {
        if (_reclaimFrom.Length == 1)
        {
            // One pass, one revision: a compaction on the way gets a pass of its own.
            _reclaimThrough = _meta.CompactRevision;
            RaiseHistoryFloor(_reclaimThrough);
            _keptByPass = KeptHistory.ForPass(_engine.FileStarts(KeyLayout.History), _reclaimThrough);
        }

        long through = _reclaimThrough;

        using IEngineView view = _engine.OpenWriterView();
        using IEngineIterator iterator = view.OpenIterator();
        Version? candidate = null;
        long freed = 0;
        int looked = 0;
        int removed = 0;
        Span<byte> room = stackalloc byte[KeyLayout.MaxHistoryLength];
        for (iterator.Seek(_reclaimFrom); iterator.IsValid && iterator.Key[0] == KeyLayout.Index; iterator.Next())
        {
            ReadOnlySpan<byte> key = iterator.Key;
            if (candidate is { } previous && !KeyLayout.IsSameUserKey(previous.IndexKey.Span, key))
            {
                freed += DropIfDead(previous, through, view, room);
                removed += previous.Dead ? 1 : 0;
                candidate = null;
                if (looked >= maxVersions || removed >= maxRemoved)
                {
                    _reclaimFrom = key.ToArray();
                    CommitReclaim(_meta.ReclaimedRevision, freed);
                    return true;
                }
            }

            looked++;
            Revision revision = KeyLayout.ReadIndexRevision(key);
            ReadOnlySpan<byte> value = iterator.Value;
            int? length = KeyLayout.ReadIndexedLength(value);
            if (revision.Main <= through)
            {
                if (candidate is { } older)
                {
                    // A newer version that is also old enough takes its place.
                    freed += Drop(older, view, room);
                    if (looked >= maxVersions || ++removed >= maxRemoved)
                    {
                        // One key may have millions of versions. The next slice begins with this one.
                        _reclaimFrom = key.ToArray();
                        CommitReclaim(_meta.ReclaimedRevision, freed);
                        return true;
                    }
                }

                candidate = new Version(KeepVersion(key), value[0] != 0, length, value.Length);
            }

            CountKept(revision, length);
        }

        if (candidate is { } last)
        {
            freed += DropIfDead(last, through, view, room);
        }

        _reclaimFrom = [KeyLayout.Index];
        Volatile.Write(ref _keptAfterPass, _keptByPass);
        CommitReclaim(through, freed);
        return through < _meta.CompactRevision;
    }

    /// <summary>A version as the index has it.</summary>
    private readonly record struct Version(ReadOnlyMemory<byte> IndexKey, bool Dead, int? Length, int IndexValueLength);

    /// <summary>Keeps the Index key of the version that may have to go; of the one before, nothing is left.</summary>
    private ReadOnlyMemory<byte> KeepVersion(ReadOnlySpan<byte> indexKey)
    {
        if (_versionRoom.Length < indexKey.Length)
        {
            _versionRoom = new byte[2 * indexKey.Length];
        }

        indexKey.CopyTo(_versionRoom);
        return _versionRoom.AsMemory(0, indexKey.Length);
    }

    private void CountKept(Revision version, int? length)
    {
        if (length is null)
        {
            _keptByPass = null;
        }
        else
        {
            _keptByPass?.Add(version, length.Value);
        }
    }

    private long DropIfDead(in Version version, long compactRevision, IEngineView view, Span<byte> room)
    {
        // A deletion at the very revision stays: whoever watches from there must hear of it.
        return version.Dead && KeyLayout.ReadIndexRevision(version.IndexKey.Span).Main < compactRevision ? Drop(version, view, room) : 0;
    }

    /// <summary>Removes a version; returns the bytes that were freed.</summary>
    private long Drop(in Version version, IEngineView view, Span<byte> room)
    {
        Revision revision = KeyLayout.ReadIndexRevision(version.IndexKey.Span);
        ReadOnlySpan<byte> historyKey = KeyLayout.WriteHistory(room, revision, version.Dead);
        int length = version.Length ?? view.Get(historyKey)?.Length ?? 0;
        _keptByPass?.Remove(revision, length);
        _engine.Batch.Delete(version.IndexKey.Span);
        _engine.Batch.Delete(historyKey);
        return version.IndexKey.Length + version.IndexValueLength + historyKey.Length + length;
    }

    private void CommitReclaim(long reclaimed, long freedBytes)
    {
        lock (_stateLock)
        {
            StoreMeta meta = _meta with { ReclaimedRevision = reclaimed, DataBytes = _meta.DataBytes - freedBytes };
            meta.Encode(_metaBytes);
            _engine.Batch.Put([KeyLayout.Meta], _metaBytes);
            _engine.Commit();
            _meta = meta;
            _state = _state with { DataBytes = meta.DataBytes };
        }

        Reclaimed?.Invoke(reclaimed);
    }

    /// <summary>A store that was written before its bytes and keys were counted is counted once.</summary>
    private static StoreMeta Counted(in StoreMeta meta, IEngineView view)
    {
        if (meta.DataBytes != StoreMeta.Uncounted && meta.Keys != StoreMeta.Uncounted)
        {
            return meta;
        }

        long bytes = 0;
        long keys = 0;
        using IEngineIterator iterator = view.OpenIterator();
        foreach (byte kind in (ReadOnlySpan<byte>)[KeyLayout.Current, KeyLayout.History, KeyLayout.Index, KeyLayout.Lease, KeyLayout.Attachment])
        {
            for (iterator.Seek([kind]); iterator.IsValid && iterator.Key[0] == kind; iterator.Next())
            {
                bytes += iterator.Key.Length + (kind == KeyLayout.Current ? ValueReference.FullLength(iterator.Value) : iterator.Value.Length);
                keys += kind == KeyLayout.Current ? 1 : 0;
            }
        }

        return meta with { DataBytes = bytes, Keys = keys };
    }
}
