using Google.Protobuf;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>
/// Removes compacted history from one engine, in passes over the index: over the keys that have changed if those are few, or else over all. Each pass is done
/// in slices, on the thread that applies.
/// </summary>
internal sealed class HistoryReclaimer(IKeyValueEngine engine)
{
    /// <summary>Passes over a few keys have files rewritten when they have together freed one part in so many of the history.</summary>
    private const int CollectedPart = 64;

    /// <summary>The parts of the index that the pass has yet to walk over, the next one on top.</summary>
    private readonly Stack<(byte[] From, byte[] End)> _parts = new();
    private CompactedKeys? _search;
    private bool _walksAll;
    private long _uncollectedBytes;
    private byte[] _versionRoom = new byte[256];
    private long _reclaimThrough;
    private long _freedHistory;
    private long _freedIndex;

    /// <summary>What the pass under way has kept so far; null when it leaves keys out, or the index lacks the length of a version.</summary>
    private KeptHistory? _keptByPass;
    private KeptHistory? _keptAfterPass;

    public bool IsInPass => _search is not null || _parts.Count > 0;

    /// <summary>Whether the last pass is worth a collection, which has to read the whole index unless the pass has.</summary>
    public bool IsCollectionDue { get; private set; } = true;

    /// <summary>What the last pass has kept, once, for a collection to use in place of reading the index again. From any thread.</summary>
    public KeptHistory? TakeKept() => Interlocked.Exchange(ref _keptAfterPass, null);

    /// <summary>Puts the deletions of one slice into the engine's batch, and returns the record to commit with them.</summary>
    public StoreMeta Slice(in StoreMeta meta, int maxVersions, int maxRemoved)
    {
        if (!IsInPass)
        {
            // One pass, one revision: a compaction on the way gets a pass of its own.
            _reclaimThrough = meta.CompactRevision;
            _search = new CompactedKeys(meta);
        }

        using IEngineView view = engine.OpenWriterView();
        if (_search is { } search)
        {
            if (!search.AreTooMany && !search.Advance(view, Math.Max(1, maxVersions)))
            {
                return meta;
            }

            Plan(search);
        }

        (_freedHistory, _freedIndex) = (0, 0);
        bool hasEnded = Walk(view, maxVersions, maxRemoved);
        _uncollectedBytes += _freedHistory;
        if (hasEnded)
        {
            Volatile.Write(ref _keptAfterPass, _keptByPass);
            IsCollectionDue = _walksAll || _uncollectedBytes >= meta.HistoryBytes / CollectedPart;
            _uncollectedBytes = IsCollectionDue ? 0 : _uncollectedBytes;
        }

        return meta with
        {
            ReclaimedRevision = hasEnded ? _reclaimThrough : meta.ReclaimedRevision,
            DataBytes = meta.DataBytes - _freedHistory - _freedIndex,
            HistoryBytes = meta.HistoryBytes - _freedHistory,
        };
    }

    private void Plan(CompactedKeys search)
    {
        _search = null;
        _walksAll = search.AreTooMany;
        if (_walksAll)
        {
            _keptByPass = KeptHistory.ForPass(engine.FileStarts(KeyLayout.History), _reclaimThrough);
            _parts.Push(([KeyLayout.Index], [KeyLayout.Index + 1]));
            return;
        }

        _keptByPass = null;
        foreach (ByteString key in search.Keys.Reverse())
        {
            ReadOnlySpan<byte> firstKept = KeyLayout.WriteIndex(new byte[KeyLayout.MaxIndexLength(key.Length)], key.Span, new Revision(_reclaimThrough + 1, 0));
            _parts.Push((IndexWalk.Bound(key), firstKept.ToArray()));
        }
    }

    /// <returns>True at the end of the pass.</returns>
    private bool Walk(IEngineView view, int maxVersions, int maxRemoved)
    {
        int looked = 0;
        int removed = 0;
        while (_parts.Count > 0 && WalkPart(view, ref looked, maxVersions, ref removed, maxRemoved))
        {
            looked += CompactedKeys.StepsPerKey;
        }

        return _parts.Count == 0;
    }

    /// <returns>False when the slice has ended first.</returns>
    private bool WalkPart(IEngineView view, ref int looked, int maxVersions, ref int removed, int maxRemoved)
    {
        long through = _reclaimThrough;
        (byte[] from, byte[] end) = _parts.Pop();
        using IEngineIterator iterator = view.OpenIterator(from, end);
        Version? candidate = null;
        Span<byte> room = stackalloc byte[KeyLayout.MaxHistoryLength];
        for (iterator.Seek(from); iterator.IsValid && iterator.Key.SequenceCompareTo(end) < 0; iterator.Next())
        {
            ReadOnlySpan<byte> key = iterator.Key;
            Revision revision = KeyLayout.ReadIndexRevision(key);
            if (candidate is { } previous && (revision.Main > through || !KeyLayout.IsSameUserKey(previous.IndexKey.Span, key)))
            {
                DropIfDead(previous, through, view, room);
                removed += previous.Dead ? 1 : 0;
                candidate = null;
            }

            // Also among versions that are newer than the compaction: they may be all that there are.
            if (candidate is null && looked > 0 && (looked >= maxVersions || removed >= maxRemoved))
            {
                _parts.Push((key.ToArray(), end));
                return false;
            }

            looked++;
            ReadOnlySpan<byte> value = iterator.Value;
            int? length = KeyLayout.ReadIndexedLength(value);
            if (revision.Main <= through)
            {
                if (candidate is { } older)
                {
                    // A newer version that is also old enough takes its place.
                    Drop(older, view, room);
                    if (looked >= maxVersions || ++removed >= maxRemoved)
                    {
                        // One key may have millions of versions. The next slice begins with this one.
                        _parts.Push((key.ToArray(), end));
                        return false;
                    }
                }

                candidate = new Version(KeepVersion(key), value[0] != 0, length, value.Length);
            }

            CountKept(revision, length);
        }

        if (candidate is { } last)
        {
            DropIfDead(last, through, view, room);
            removed += last.Dead ? 1 : 0;
        }

        return true;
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

    private void DropIfDead(in Version version, long compactRevision, IEngineView view, Span<byte> room)
    {
        // A deletion at the very revision stays: a watch from there must see it.
        if (version.Dead && KeyLayout.ReadIndexRevision(version.IndexKey.Span).Main < compactRevision)
        {
            Drop(version, view, room);
        }
    }

    private void Drop(in Version version, IEngineView view, Span<byte> room)
    {
        Revision revision = KeyLayout.ReadIndexRevision(version.IndexKey.Span);
        ReadOnlySpan<byte> historyKey = KeyLayout.WriteHistory(room, revision, version.Dead);
        int length = version.Length ?? view.Get(historyKey)?.Length ?? 0;
        _keptByPass?.Remove(revision, length);
        engine.Batch.Delete(version.IndexKey.Span);
        engine.Batch.Delete(historyKey);
        _freedHistory += historyKey.Length + length;
        _freedIndex += version.IndexKey.Length + version.IndexValueLength;
    }
}
