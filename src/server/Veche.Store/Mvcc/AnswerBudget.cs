namespace Veche.Store.Mvcc;

/// <summary>The memory that the key-values of one answer may take. Each is charged before its value is read.</summary>
internal sealed class AnswerBudget(long maxBytes)
{
    /// <summary>What the objects of a key-value take beside its bytes.</summary>
    public const int OverheadBytes = 160;

    private long _encodedBytes;
    private long _payloadBytes;

    public long MaxBytes { get; private set; } = maxBytes;

    /// <summary>A second limit, on the bytes of keys and values alone. Default: none.</summary>
    public long MaxPayloadBytes { get; init; } = long.MaxValue;

    /// <summary>An answer with no more encoded bytes than this always fits. Default 0.</summary>
    public long MinEncodedBytes { get; init; }

    /// <summary>Only the size is wanted, so nothing is read into the answer. Default false.</summary>
    public bool OnlyMeasures { get; init; }

    public long UsedBytes { get; private set; }

    /// <summary>The answer is incomplete, and must not be given out.</summary>
    public bool IsExceeded { get; private set; }

    /// <summary>Whether so many more key-values would fit.</summary>
    public bool Fits(long count, long encodedBytes) =>
        _encodedBytes + encodedBytes <= MinEncodedBytes || UsedBytes + encodedBytes + (count * OverheadBytes) <= MaxBytes;

    public bool TryTake(CurrentRecord record)
    {
        _payloadBytes += record.Kv!.Key.Length + record.ValueLength;
        IsExceeded |= _payloadBytes > MaxPayloadBytes;
        return TryTake(record.FullLength);
    }

    public bool TryTake(int encodedBytes)
    {
        IsExceeded |= !Fits(1, encodedBytes);
        _encodedBytes += encodedBytes;
        UsedBytes += encodedBytes + OverheadBytes;
        return !IsExceeded;
    }

    public void Exceed() => IsExceeded = true;

    /// <summary>Begins another answer.</summary>
    public void Reset(long bytes)
    {
        MaxBytes = bytes;
        _encodedBytes = 0;
        _payloadBytes = 0;
        UsedBytes = 0;
        IsExceeded = false;
    }
}
