namespace Veche.Store.Engine.Rocks;

/// <summary>
/// Keeps a view's last iterator for its next walk. Opening one visits every new file, which costs more than a short walk. An iterator keeps merged files on
/// the disk, so only the newest view has a spare. Safe to use from several threads.
/// </summary>
internal sealed class SpareIterator
{
    private readonly Lock _lock = new();
    private (nint Handle, IteratorBounds Bounds)? _spare;
    private bool _isClosed;

    public (nint Handle, IteratorBounds Bounds)? Take()
    {
        lock (_lock)
        {
            (nint, IteratorBounds)? taken = _spare;
            _spare = null;
            return taken;
        }
    }

    /// <summary>False when the caller has to destroy it.</summary>
    public bool TryKeep(nint handle, IteratorBounds bounds)
    {
        lock (_lock)
        {
            if (_isClosed || _spare is not null)
            {
                return false;
            }

            _spare = (handle, bounds);
            return true;
        }
    }

    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
        }

        if (Take() is { } spare)
        {
            RocksNative.DestroyIterator(spare.Handle);
            spare.Bounds.Dispose();
        }
    }
}
