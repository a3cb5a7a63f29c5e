using System.Runtime.CompilerServices;
using Veche.Replica;

namespace Veche.Store.Engine.Rocks;

/// <summary>
/// Keeps everything in the files of RocksDB. What was committed since the last flush is in memory here (<see cref="RecentWrites"/>), not in RocksDB's own table.
/// Its write-ahead log is not used: the replicated log is one, and what was not flushed at a crash is applied again from there. Each flush adds its files all at
/// once, so what survives is always a prefix of the batches.
/// </summary>
internal sealed class RocksEngine : IKeyValueEngine
{
    private readonly RocksDatabase _shared;
    private readonly nint _database;

    /// <summary>To read what is there now.</summary>
    private readonly nint _newest;
    private readonly RocksBatch _batch;

    /// <summary>Under the lock of the view.</summary>
    private readonly RecentWrites _recent;
    private readonly FlushedRuns _flushed;
    private readonly RocksHealth _health = new();
    private readonly TableFiles _files;
    private readonly Lock _viewLock = new();
    private readonly Lock _defragmentLock = new();
    private readonly Lock _flushLock = new();
    private bool _closing;
    private bool _closed;
    private RocksView? _view;

    /// <summary>The open views since the last rewrite's flush, and those from before it.</summary>
    private StrongBox<int> _newerViews = new();
    private volatile StrongBox<int>[] _olderViews = [];

    /// <summary>The last commit reached the limit of memory. Only for the writer's thread.</summary>
    private bool _mayBeFull;

    /// <summary>The size of the files when it was last asked for.</summary>
    private long _fileBytes;

    /// <param name="directory">Where the data is.</param>
    /// <param name="isOnlyRead">Change nothing there. Writes fail.</param>
    public RocksEngine(string directory, bool isOnlyRead = false)
    {
        var rooms = new SpareRooms();
        _batch = new RocksBatch(rooms, directory);
        _recent = new RecentWrites(rooms);
        _flushed = new FlushedRuns(directory);
        Location = directory;
        IsDurable = !isOnlyRead;
        _shared = new RocksDatabase(directory, isOnlyRead);
        _database = _shared.Handle;
        _newest = RocksNative.CreateReadOptions();
        _files = new TableFiles(_shared, directory, _health);
    }

    /// <summary>The directory of its files.</summary>
    public string Location { get; }

    public bool IsDurable { get; }

    public long SizeBytes
    {
        get
        {
            // The caller holds no view, and an installed snapshot may close this engine at any moment.
            if (_shared.TryShare())
            {
                try
                {
                    Volatile.Write(ref _fileBytes, _shared.Property("rocksdb.total-sst-files-size"));
                }
                finally
                {
                    _shared.Release();
                }
            }

            return Volatile.Read(ref _fileBytes) + UnflushedBytes;
        }
    }

    public long UnflushedBytes
    {
        get
        {
            lock (_viewLock)
            {
                return _recent.Bytes;
            }
        }
    }

    public long WriteMemoryBytes
    {
        get
        {
            lock (_viewLock)
            {
                return _recent.MemoryBytes + _flushed.MemoryBytes;
            }
        }
    }

    /// <summary>What the block cache holds now.</summary>
    public long CachedBytes => _shared.Property("rocksdb.block-cache-usage");

    public bool HasViewsOlderThanRewrite => _olderViews.Any(static open => Volatile.Read(ref open.Value) > 0);

    public EngineBatch Batch => _batch;

    public Action<string>? Damaged
    {
        get => _health.Damaged;
        set => _health.Damaged = value;
    }

    public Action? FlushIsDue { get; set; }

    private long MaxUnflushedBytes => Math.Clamp(_batch.SpillLimits?.UnflushedBytes ?? long.MaxValue, RocksSizes.DueBytes * 3 / 2, RocksSizes.MostUnflushedBytes);

    public void SetCacheBytes(long bytes) => _shared.Options.SetCacheBytes(bytes);

    public void Commit()
    {
        long bytes;
        lock (_viewLock)
        {
            _batch.MoveTo(_recent);
            bytes = _recent.Bytes;
            DropView();
        }

        _mayBeFull = bytes >= MaxUnflushedBytes;
        if (bytes >= RocksSizes.DueBytes)
        {
            FlushIsDue?.Invoke();
        }
    }

    public IEngineView OpenView()
    {
        // Everybody who reads between two commits shares one view.
        lock (_viewLock)
        {
            ObjectDisposedException.ThrowIf(_closing, this);
            _view ??= new RocksView(_shared, _recent.Share(), _health, _newerViews);
            _view.Share();
            return _view;
        }
    }

    public IEngineView OpenWriterView() => OpenView();

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        _shared.Warmer.NoteRead(key);
        lock (_viewLock)
        {
            if (_recent.TryGet(key, out byte[]? value))
            {
                return value;
            }
        }

        return RocksRead.Get(_database, _newest, _health, key);
    }

    public void ReleaseFiles()
    {
        lock (_viewLock)
        {
            DropView();
        }
    }

    public void Defragment() => Compact(range: null);

    /// <summary>Returns when no merge is running or due.</summary>
    public void WaitForMerges()
    {
        _shared.WaitForCompactions(timeoutMicroseconds: 0, out string? error);
        if (error is not null)
        {
            throw _health.ErrorOf("merging the store's files", error);
        }
    }

    public IReadOnlyList<byte[]> FileStarts(byte kind) => FileRanges.FirstKeys(_shared, kind);

    public void Rewrite(
        byte kind,
        IReadOnlyList<byte[]>? starts,
        Func<IEngineView, IReadOnlyList<StoredRange>, IReadOnlyList<StoredRange>> choose,
        Action? beforeRange,
        CancellationToken cancellationToken)
    {
        IReadOnlyList<StoredRange> chosen;
        lock (_defragmentLock)
        {
            IEngineView view;
            lock (_viewLock)
            {
                view = _closing ? throw new IOException("the store is closed") : OpenView().ForLongWalk();
            }

            using (view)
            {
                chosen = choose(view, FileRanges.Of(_shared, kind, starts ?? FileRanges.FirstKeys(_shared, kind), _health));
            }

            if (chosen.Count == 0)
            {
                return;
            }

            // The deletions have to be in files. Their flush may start a merge, which would keep the deleted versions for any view that is still open.
            lock (_viewLock)
            {
                DropView();
            }

            Flush();
            lock (_viewLock)
            {
                DropView();
                (_olderViews, _newerViews) = ([.. _olderViews.Where(static open => Volatile.Read(ref open.Value) > 0), _newerViews], new());
            }
        }

        StateFullException? full = null;
        foreach (StoredRange range in chosen)
        {
            // Outside the lock: neither a defragmentation nor closing waits for a pause.
            beforeRange?.Invoke();
            if (cancellationToken.IsCancellationRequested)
            {
                return;
            }

            try
            {
                Compact(range);
            }
            catch (StateFullException exception)
            {
                // An emptier range needs less, and makes room for this one.
                full = exception;
            }
        }

        if (full is not null)
        {
            throw full;
        }
    }

    public void FlushIfFull(Action<StallCause?>? waitsFor = null)
    {
        if (!_mayBeFull)
        {
            return;
        }

        if (UnflushedBytes >= MaxUnflushedBytes)
        {
            waitsFor?.Invoke(_shared.FlushWaitsFor);
            lock (_flushLock)
            {
                // The flush that held the lock may have freed enough.
                if (UnflushedBytes >= MaxUnflushedBytes)
                {
                    Flush();
                }
            }

            waitsFor?.Invoke(null);
        }

        _mayBeFull = false;
    }

    public void Flush()
    {
        lock (_flushLock)
        {
            if (_closed)
            {
                throw new IOException("the store is closed");
            }

            SortedWrites[] leaving;
            lock (_viewLock)
            {
                leaving = _recent.Leave();
            }

            bool areWritten = false;
            try
            {
                if (leaving.Length > 0)
                {
                    _files.Write(leaving);
                }

                areWritten = true;
            }
            finally
            {
                lock (_viewLock)
                {
                    _recent.HaveLeft(areWritten);
                    DropView();
                }
            }

            _flushed.Add(leaving, _batch.SpillLimits?.FlushedBytes ?? long.MaxValue);
        }
    }

    public void Dispose(Action closed)
    {
        _shared.Closed = closed;
        Dispose();
    }

    public void Dispose()
    {
        if (_closing)
        {
            return;
        }

        lock (_viewLock)
        {
            _closing = true;
        }

        _shared.CancelWaits();
        lock (_defragmentLock)
        {
            // One that was under way has ended.
        }

        lock (_flushLock)
        {
            _closed = true;
        }

        lock (_viewLock)
        {
            DropView();
        }

        _shared.StopBackgroundWork();
        _files.Dispose();
        RocksNative.DestroyReadOptions(_newest);
        _shared.Release();
    }

    private void Compact(StoredRange? range)
    {
        lock (_defragmentLock)
        {
            if (_closing)
            {
                throw new IOException("the store is closed");
            }

            ReleaseFiles();
            _shared.Compact(range, _health);
            ReleaseFiles();
        }
    }

    /// <summary>The next reader gets a new view. Under the lock of the view.</summary>
    private void DropView()
    {
        _view?.Spare.Close();
        _view?.Dispose();
        _view = null;
    }
}
