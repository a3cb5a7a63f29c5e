using System.IO.Hashing;
using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>
/// The large values that were written last, so that a list need not look each up in the history. Only responses come from here, so the state never
/// depends on it. From any thread.
/// </summary>
/// <param name="cacheBytes">The size of the block cache. This takes at most as much again, and nothing below 16 MiB.</param>
internal sealed class RecentValues(long cacheBytes)
{
    /// <summary>Each has its own lock, and is small enough to be copied quickly when it grows.</summary>
    private const int Shards = 16;
    private const long MinShardBytes = 1 << 20;
    private const long MaxShardBytes = 64 << 20;

    private readonly RecentKeyValues[] _shards = cacheBytes / Shards < MinShardBytes
        ? []
        : [.. Enumerable.Range(0, Shards).Select(_ => new RecentKeyValues(Math.Min(cacheBytes / Shards, MaxShardBytes), ValueReference.MinValueBytes))];

    /// <summary>Keeps a committed key-value in place of the key's earlier one.</summary>
    public void Set(KeyValue committed)
    {
        if (ShardOf(committed.Key.Span) is { } shard)
        {
            lock (shard)
            {
                shard.Set(committed.Key.Span, committed);
            }
        }
    }

    public void Clear()
    {
        foreach (RecentKeyValues shard in _shards)
        {
            lock (shard)
            {
                shard.Clear();
            }
        }
    }

    /// <summary>Copies the key-value that a reference stands for, if that version is here.</summary>
    public bool TryCopy(ReadOnlySpan<byte> reference, Span<byte> target)
    {
        ReadOnlySpan<byte> key = new KeyValueFields(ValueReference.Inline(reference)).Key;
        if (ShardOf(key) is not { } shard)
        {
            return false;
        }

        lock (shard)
        {
            ReadOnlySpan<byte> kept = shard.RecordOf(key);
            return kept.Length == target.Length && ValueReference.IsOfVersion(kept, reference) && kept.TryCopyTo(target);
        }
    }

    /// <summary>By the top bits of the hash, since a shard takes the bottom ones.</summary>
    private RecentKeyValues? ShardOf(ReadOnlySpan<byte> key) => _shards.Length == 0 ? null : _shards[(XxHash3.HashToUInt64(key) >> 32) % Shards];
}
