using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>
/// The large values that were written last, so that a read need not look each up in the history. Only responses come from here, so the state never
/// depends on it. From any thread.
/// </summary>
/// <param name="maxBytes">See <see cref="StoreOptions.ValueCacheBytes"/>.</param>
internal sealed class RecentValues(long maxBytes)
{
    public const long MinBytes = 16 << 20;

    private const long MaxBytes = 1 << 30;

    /// <summary>A larger value would displace hundreds of usual ones, to save one look-up.</summary>
    private const int MaxValueBytes = 256 << 10;

    private readonly System.Threading.Lock _lock = new();
    private readonly RecentKeyValues? _kept = maxBytes < MinBytes ? null : RecentKeyValues.ForLargeValues(Math.Min(maxBytes, MaxBytes));

    /// <summary>Keeps a committed key-value in place of the key's earlier one.</summary>
    public void Set(KeyValue committed)
    {
        if (committed.Value.Length > MaxValueBytes)
        {
            return;
        }

        lock (_lock)
        {
            _kept?.Set(committed.Key.Span, committed);
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            _kept?.Clear();
        }
    }

    /// <summary>The key-value that a reference stands for, if that version is here.</summary>
    public KeyValue? Find(ReadOnlySpan<byte> reference)
    {
        lock (_lock)
        {
            ReadOnlySpan<byte> kept = RecordOf(reference);
            return kept.IsEmpty ? null : UsualMessages.ParseKeyValue(kept);
        }
    }

    /// <summary>Copies the key-value that a reference stands for, if that version is here.</summary>
    public bool TryCopy(ReadOnlySpan<byte> reference, Span<byte> target)
    {
        if (_kept is null)
        {
            return false;
        }

        lock (_lock)
        {
            ReadOnlySpan<byte> kept = RecordOf(reference);
            return !kept.IsEmpty && kept.TryCopyTo(target);
        }
    }

    private ReadOnlySpan<byte> RecordOf(ReadOnlySpan<byte> reference)
    {
        ReadOnlySpan<byte> kept = _kept is null ? default : _kept.RecordOf(new KeyValueFields(reference).Key);
        return kept.Length == ValueReference.FullLength(reference) && ValueReference.IsOfVersion(kept, reference) ? kept : default;
    }
}
