using Google.Protobuf;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>
/// Finds the keys that have changed between two compactions, from the history and in slices. Only they have versions to reclaim. It gives up when that
/// costs half as much as a walk over the whole index.
/// </summary>
internal sealed class CompactedKeys
{
    /// <summary>What a seek in the index costs, in steps of an iterator.</summary>
    public const int StepsPerKey = 32;

    /// <summary>Reading so many bytes of history costs about one step.</summary>
    private const int BytesPerStep = 256;
    private const int KeyOverheadBytes = 100;
    private const int MaxBytes = 4 << 20;

    private readonly SortedSet<ByteString> _keys = new(KeyComparer.Instance);
    private readonly long _through;
    private Revision _next;
    private long _stepsLeft;
    private long _bytes;

    public CompactedKeys(in StoreMeta meta)
    {
        // The last compaction has kept the deletions at its own revision.
        _next = new Revision(meta.ReclaimedRevision, 0);
        _through = meta.CompactRevision;

        // Before the first compaction, all keys have changed.
        _stepsLeft = meta.ReclaimedRevision == 0 ? 0 : meta.Keys / 2;
    }

    /// <summary>Each revision that is left takes a step at least. Once true, it ends the search.</summary>
    public bool AreTooMany => _stepsLeft <= _through - _next.Main || _bytes > MaxBytes;

    /// <summary>In order. Complete when <see cref="Advance"/> has returned true, unless they <see cref="AreTooMany"/>.</summary>
    public IEnumerable<ByteString> Keys => _keys;

    /// <returns>True when the search has ended.</returns>
    public bool Advance(IEngineView view, long maxSteps)
    {
        using IEngineIterator history = view.ForLongWalk().OpenIterator([KeyLayout.History], [KeyLayout.History + 1]);
        history.Seek(KeyLayout.WriteHistory(stackalloc byte[KeyLayout.MaxHistoryLength], _next, tombstone: false));
        for (; !AreTooMany && history.IsValid && history.Key[0] == KeyLayout.History; history.Next())
        {
            _next = Revision.Read(history.Key[1..], out _);
            if (_next.Main > _through)
            {
                break;
            }

            if (maxSteps <= 0)
            {
                return false;
            }

            int steps = 1 + (history.Value.Length / BytesPerStep);
            maxSteps -= steps;
            _stepsLeft -= steps;
            Add(ByteString.CopyFrom(new KeyValueFields(history.Value).Key));
        }

        return true;
    }

    private void Add(ByteString key)
    {
        if (_keys.Add(key))
        {
            _stepsLeft -= StepsPerKey;
            _bytes += KeyOverheadBytes + key.Length;
        }
    }
}
