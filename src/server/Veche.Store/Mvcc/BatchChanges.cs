using System.Runtime.InteropServices;
using Google.Protobuf;
using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>
/// What a batch has changed, for its later operations to read. A large batch remembers the ranges and leases that it has emptied in place of their keys, so its
/// memory follows its commands, and not the store.
/// </summary>
internal sealed class BatchChanges
{
    /// <summary>After a batch that changed more keys, the memory for them is given back.</summary>
    private const int MaxKeysKept = 4096;

    private readonly List<(KeyRange Range, long Lease)> _hidden = [];
    private Dictionary<ByteString, Change> _keys = new(KeyComparer.Instance);

    public bool TryGet(ByteString key, out Change change) => _keys.TryGetValue(key, out change);

    public bool Has(ReadOnlySpan<byte> key) => _keys.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(key);

    /// <summary>Remembers what a key is now. <see cref="Change.Existed"/> stays that of its first change.</summary>
    public void Set(ByteString key, Change change)
    {
        ref Change known = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, key, out bool isKnown);
        known = isKnown ? change with { Existed = known.Existed } : change;
    }

    /// <summary>All committed keys of a range are deleted; with a lease, only those attached to it.</summary>
    public void Hide(KeyRange range, long lease = 0) => _hidden.Add((range, lease));

    /// <summary>Whether a committed key that is not remembered by itself has been deleted.</summary>
    public bool Hides(ReadOnlySpan<byte> key, long lease)
    {
        foreach ((KeyRange range, long only) in _hidden)
        {
            if ((only == 0 || only == lease) && range.Contains(key))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether <see cref="Hides"/> can be true for a key of a range.</summary>
    public bool MayHide(KeyRange range) => _hidden.Exists(hidden => range.Overlaps(hidden.Range));

    /// <summary>The keys of a range that the batch has put, in order; with a lease, only those attached to it.</summary>
    public Queue<ByteString> PutKeys(KeyRange range, long? lease = null)
    {
        List<ByteString> keys = [];
        foreach ((ByteString key, Change change) in _keys)
        {
            if (change.Now is { } now && (lease is null || now.Lease == lease) && range.Contains(key.Span))
            {
                keys.Add(key);
            }
        }

        keys.Sort(KeyComparer.Instance);
        return new Queue<ByteString>(keys);
    }

    /// <summary>How many more keys a range has than are committed. Only when none of them can be hidden.</summary>
    public long AddedKeys(KeyRange range) =>
        _keys.Where(changed => range.Contains(changed.Key.Span)).Sum(static changed => (changed.Value.Now is null ? 0 : 1) - (changed.Value.Existed ? 1 : 0));

    /// <summary>Brings the cache of key-values up to date with a committed batch that has remembered every key and value.</summary>
    public void CopyTo(RecentKeyValues recent)
    {
        foreach ((ByteString key, Change change) in _keys)
        {
            if (change.Reference is null)
            {
                recent.Set(key.Span, change.Now);
            }
            else
            {
                recent.SetReference(key.Span, change.Reference);
            }
        }
    }

    /// <summary>The same for the cache of large values.</summary>
    public void CopyTo(RecentValues values)
    {
        foreach (Change change in _keys.Values)
        {
            if (change.Reference is not null)
            {
                values.Set(change.Now!);
            }
        }
    }

    public void Clear()
    {
        _hidden.Clear();
        _keys.Clear();
        if (_keys.EnsureCapacity(0) > MaxKeysKept)
        {
            _keys = new Dictionary<ByteString, Change>(KeyComparer.Instance);
        }
    }

    /// <param name="Now">Null for a key that is deleted.</param>
    /// <param name="Existed">Whether the key was there before the change.</param>
    /// <param name="Reference">What is stored for a large value.</param>
    /// <param name="KeepsValue">The key still has its committed value, which <paramref name="Now"/> lacks.</param>
    internal readonly record struct Change(KeyValue? Now, bool Existed, byte[]? Reference = null, bool KeepsValue = false);
}
