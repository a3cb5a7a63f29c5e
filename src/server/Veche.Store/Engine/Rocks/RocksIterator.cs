namespace Veche.Store.Engine.Rocks;

/// <summary>A walk over the keys of a view.</summary>
internal sealed unsafe class RocksIterator(nint handle, RocksHealth health, IteratorBounds? bounds, SpareIterator? spare) : IEngineIterator
{
    private bool _closed;
    private bool _hasFailed;
    private RocksCounters? _counters;

    /// <summary>Where the walk stands; null when it has ended. A merge of walks asks for it several times at each step.</summary>
    private byte* _key;
    private int _keyBytes;

    /// <exception cref="IOException">The walk ended because reading failed, not because there are no more keys.</exception>
    public bool IsValid
    {
        get
        {
            if (_key is null)
            {
                ThrowIfFailed();
            }

            return _key is not null;
        }
    }

    public ReadOnlySpan<byte> Key => new(_key, _keyBytes);

    public ReadOnlySpan<byte> Value
    {
        get
        {
            nuint bytes;
            byte* start = RocksNative.Value(handle, &bytes);
            return new ReadOnlySpan<byte>(start, checked((int)bytes));
        }
    }

    public long SkippedDeletions => (_counters ??= new RocksCounters()).SkippedDeletions;

    public void Seek(ReadOnlySpan<byte> key)
    {
        fixed (byte* keyStart = key)
        {
            RocksNative.Seek(handle, keyStart, (nuint)key.Length);
        }

        Moved();
    }

    public void SeekForPrevious(ReadOnlySpan<byte> key) => SeekForPrevious(key, isIncluded: true);

    /// <summary>To the last key before this one, or to this one itself where it may be.</summary>
    public void SeekForPrevious(ReadOnlySpan<byte> key, bool isIncluded)
    {
        fixed (byte* keyStart = key)
        {
            RocksNative.SeekForPrevious(handle, keyStart, (nuint)key.Length);
        }

        Moved();
        if (!isIncluded && IsValid && Key.SequenceEqual(key))
        {
            RocksNative.Previous(handle);
            Moved();
        }
    }

    public void Next()
    {
        RocksNative.Next(handle);
        Moved();
    }

    public void Dispose()
    {
        if (!_closed)
        {
            _closed = true;
            _counters?.Dispose();
            if (_hasFailed || bounds is null || spare?.TryKeep(handle, bounds) != true)
            {
                RocksNative.DestroyIterator(handle);
                bounds?.Dispose();
            }
        }
    }

    private void Moved()
    {
        nuint bytes = 0;
        _key = RocksNative.IsValid(handle) != 0 ? RocksNative.Key(handle, &bytes) : null;
        _keyBytes = checked((int)bytes);
    }

    private void ThrowIfFailed()
    {
        byte* error = null;
        RocksNative.GetIteratorError(handle, &error);
        _hasFailed |= error is not null;
        health.ThrowIfAny("reading the store", error);
    }
}
