namespace Veche.Log;

/// <summary>The next segment, made ready ahead of time: allocated, filled with zeros and synced, so that later syncs write no metadata.</summary>
internal sealed class SpareSegment(IDisk disk, long segmentBytes) : IDisposable
{
    /// <summary>Room that is left to others on the disk, and to term and vote.</summary>
    private const long ReserveBytes = 16 << 20;

    private readonly Lock _lock = new();
    private volatile IDiskFile? _ready;
    private volatile bool _hasRoom = true;
    private volatile bool _skipsZeros;
    private bool _disposed;

    public bool HasRoom => _hasRoom;

    public bool IsReady => _ready is not null;

    /// <summary>The next ones are only reserved (<see cref="IDiskFile.Reserve"/>), and read as zeros all the same. Default false.</summary>
    public bool SkipsZeros
    {
        get => _skipsZeros;
        set => _skipsZeros = value;
    }

    /// <summary>Makes one ready, if there is none and the disk has room.</summary>
    public void Prepare()
    {
        lock (_lock)
        {
            if (_ready is not null || _disposed)
            {
                return;
            }

            _ready = disk.FreeBytes >= segmentBytes + ReserveBytes ? TryCreate(segmentBytes) : null;
            _hasRoom = _ready is not null;
        }
    }

    /// <summary>Gives a segment of at least this size its name.</summary>
    public Segment Take(long sequence, long neededBytes)
    {
        lock (_lock)
        {
            long length = segmentBytes;
            if (_ready is null || neededBytes > segmentBytes)
            {
                length = Math.Max(segmentBytes, neededBytes);
                _ready?.Dispose();
                _ready = disk.FreeBytes >= length + ReserveBytes ? TryCreate(length) : null;
                if (_ready is null)
                {
                    _hasRoom = false;
                    throw new LogFullException($"the disk has {disk.FreeBytes >> 20} MiB left and the log needs {(length + ReserveBytes) >> 20} MiB: free some space; what was acknowledged is safe");
                }
            }

            IDiskFile file = _ready;
            _ready = null;
            disk.Rename(Segment.SpareName, Segment.NameOf(sequence));
            disk.SyncDirectory();
            return new Segment(sequence, file, length);
        }
    }

    /// <summary>Deletes the one that is ready, unless <see cref="Prepare"/> would make it again at once.</summary>
    public void Release()
    {
        lock (_lock)
        {
            if (_ready is not null && disk.FreeBytes < ReserveBytes)
            {
                _ready.Dispose();
                (_ready, _hasRoom) = (null, false);
                disk.Delete(Segment.SpareName);
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _disposed = true;
            _ready?.Dispose();
            _ready = null;
        }
    }

    /// <summary>Writing it again at each start would delay the syncs of everything else on the disk.</summary>
    private bool IsReusable(long length)
    {
        using IDiskFile file = disk.Open(Segment.SpareName);
        byte[] buffer = new byte[Math.Min(length, 64 << 10)];
        long zeros = 0;
        try
        {
            while (file.Read(zeros, buffer) is > 0 and int read && !buffer.AsSpan(0, read).ContainsAnyExcept((byte)0))
            {
                zeros += read;
            }
        }
        catch (IOException)
        {
            return false;
        }

        return zeros == length && file.Length == length;
    }

    /// <summary>Null when others took the room meanwhile.</summary>
    private IDiskFile? TryCreate(long length)
    {
        if (disk.Exists(Segment.SpareName) && !IsReusable(length))
        {
            disk.Delete(Segment.SpareName);
        }

        IDiskFile file = disk.Open(Segment.SpareName);
        bool isAllocated = false;
        try
        {
            if (_skipsZeros)
            {
                file.Reserve(length);
            }
            else
            {
                file.Preallocate(length);
            }

            isAllocated = true;
            file.Sync();
            return file;
        }
        catch (IOException exception)
        {
            // After a failed sync the page cache may show zeros that the disk lacks, so the file must not be reused.
            bool isFull = !isAllocated && (exception is LogFullException || disk.FreeBytes < ReserveBytes);
            file.Dispose();
            disk.Delete(Segment.SpareName);
            if (isFull)
            {
                return null;
            }

            throw;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
