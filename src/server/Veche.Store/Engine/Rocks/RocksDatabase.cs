using Veche.Replica;

namespace Veche.Store.Engine.Rocks;

/// <summary>The open database, counted: it is closed when neither its engine nor anybody who still reads a view of it needs it.</summary>
internal sealed unsafe class RocksDatabase
{
    /// <summary>How often a flush that waits for a write stall checks whether it has ended.</summary>
    private const ulong StallCheckMicroseconds = 10_000;

    /// <summary>Also rewrites files of the last level, once: they keep what was deleted while a reader had a view of it.</summary>
    private const byte ForceOptimized = 3;

    private readonly BackgroundErrors _errors = new();
    private int _users = 1;
    private volatile bool _isStopping;

    /// <exception cref="StateDamagedException">Its files are damaged.</exception>
    /// <exception cref="StateFullException">There is no space for the files that opening writes.</exception>
    /// <exception cref="IOException">It cannot be opened for another reason.</exception>
    public RocksDatabase(string directory, bool isOnlyRead)
    {
        _errors.ListenTo(Options);
        byte* error = null;
        Handle = isOnlyRead ? RocksNative.OpenToRead(Options.Handle, directory, 0, &error) : RocksNative.Open(Options.Handle, directory, &error);
        if (RocksError.Take(error) is { } message)
        {
            Options.Dispose();
            string text = $"the store in {directory} cannot be opened: {message}";
            throw OutOfSpace.IsNamedIn(message) ? new StateFullException(text)
                : RocksHealth.IsDamage(message) ? new StateDamagedException(text)
                : new IOException(message.Contains("LOCK", StringComparison.Ordinal) ? $"{text}. Is another member using it?" : text);
        }
    }

    public nint Handle { get; }

    public RocksOptions Options { get; } = new();

    public PageCacheWarmer Warmer { get; } = new();

    /// <summary>Called after the database is closed, on the thread of its last user. Default: none.</summary>
    public Action? Closed { get; set; }

    /// <summary>See <see cref="BackgroundErrors.ManifestUncertain"/>.</summary>
    public Action? ManifestUncertain
    {
        get => _errors.ManifestUncertain;
        set => _errors.ManifestUncertain = value;
    }

    /// <summary>What a flush would spend its time on now.</summary>
    public StallCause FlushWaitsFor => !IsStalled ? StallCause.Flush : _errors.IsDefragmenting ? StallCause.Collection : StallCause.Merge;

    /// <summary>Compactions that have failed since the database was opened, manual ones too.</summary>
    private long FailedCompactions => Property("rocksdb.background-errors");

    private bool IsStalled => Property("rocksdb.actual-delayed-write-rate") > 0 || Property("rocksdb.is-write-stopped") > 0;

    /// <summary>A number that RocksDB knows of itself.</summary>
    /// <exception cref="IOException">It does not know this one.</exception>
    public long Property(string name)
    {
        ulong value;
        return RocksNative.GetProperty(Handle, name, &value) == 0 ? (long)value : throw new IOException($"RocksDB does not report {name}");
    }

    /// <summary>
    /// RocksDB stalls its own writers while compactions are behind, but not a caller that ingests files. Returns when the stall has ended, however many
    /// compactions are still due.
    /// </summary>
    /// <exception cref="IOException">A compaction that would end the stall has failed, or the database is being closed.</exception>
    public void WaitWhileStalled(RocksHealth health)
    {
        const string What = "merging the store's files";
        long failed = FailedCompactions;
        while (IsStalled)
        {
            ThrowIfStopping(What);
            if (FailedCompactions != failed)
            {
                throw health.ErrorOf(What, _errors.Last ?? "see the file LOG in the store's directory");
            }

            if (WaitForCompactions(StallCheckMicroseconds, out string? error))
            {
                if (error is not null)
                {
                    throw health.ErrorOf(What, error);
                }

                return;
            }
        }
    }

    /// <summary>Waits until no compaction is running or due, or RocksDB has a background error.</summary>
    /// <param name="timeoutMicroseconds">How long at most; 0 for no limit.</param>
    /// <param name="error">The background error; null when there is none.</param>
    /// <returns>False when the timeout came first.</returns>
    public bool WaitForCompactions(ulong timeoutMicroseconds, out string? error)
    {
        byte* status = null;
        nint options = RocksNative.CreateWaitOptions();
        RocksNative.SetWaitTimeout(options, timeoutMicroseconds);
        RocksNative.WaitForCompactions(Handle, options, &status);
        RocksNative.DestroyWaitOptions(options);
        string? message = RocksError.Take(status);
        bool timedOut = message?.StartsWith("Operation timed out", StringComparison.Ordinal) == true;
        error = timedOut ? null : message;
        return !timedOut;
    }

    /// <summary>
    /// Compacts the files of a range, or all. <c>rocksdb_compact_range_opt</c> drops its status, so each way in which it fails is checked here: it was
    /// cancelled, one of its compactions failed, or a background error kept it from starting. Not for several threads at once.
    /// </summary>
    /// <exception cref="IOException">It has failed. So it has when an automatic compaction failed meanwhile, which cannot be told apart.</exception>
    public void Compact(StoredRange? range, RocksHealth health)
    {
        const string What = "defragmenting the store";
        long failed = FailedCompactions;

        // Not exclusive: automatic compactions take turns with its steps on the one thread, so a write stall lasts one step and not all of them.
        nint options = RocksNative.CreateCompactOptions();
        RocksNative.SetExclusive(options, 0);
        RocksNative.SetLastLevelCompaction(options, ForceOptimized);
        _errors.IsDefragmenting = true;

        // RocksDB includes the end, at which the next file begins. Without its last byte it comes before that file.
        byte[]? last = range is { End.Length: > 1 } ? range.Value.End[..^1] : range?.End;
        fixed (byte* start = range?.Start, end = last)
        {
            RocksNative.CompactRange(Handle, options, start, (nuint)(range?.Start.Length ?? 0), end, (nuint)(last?.Length ?? 0));
        }

        _errors.IsDefragmenting = false;
        RocksNative.DestroyCompactOptions(options);

        ThrowIfStopping(What);
        if (FailedCompactions != failed)
        {
            throw health.ErrorOf(What, _errors.Last ?? "see the file LOG in the store's directory");
        }

        // The only lack of space that remains a background error is a soft one, which does not keep a compaction from starting.
        if (WaitForCompactions(timeoutMicroseconds: 1, out string? error) && error is not null && !OutOfSpace.IsNamedIn(error))
        {
            throw health.ErrorOf(What, error);
        }
    }

    /// <summary>Ends a manual compaction and every wait for a stall, for good.</summary>
    public void CancelWaits()
    {
        _isStopping = true;
        RocksNative.DisableManualCompaction(Handle);
    }

    /// <summary>Returns when no compaction runs any more, so that the reader that closes the database need not wait for one. Reads go on.</summary>
    public void StopBackgroundWork() => RocksNative.CancelBackgroundWork(Handle, wait: 1);

    /// <summary>For a caller that is a user already.</summary>
    public void Share() => Interlocked.Increment(ref _users);

    /// <summary>For any caller; false when the database is closed.</summary>
    public bool TryShare()
    {
        for (int users = Volatile.Read(ref _users); users > 0; users = Volatile.Read(ref _users))
        {
            if (Interlocked.CompareExchange(ref _users, users + 1, users) == users)
            {
                return true;
            }
        }

        return false;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            // rocksdb_close drops its status. Nothing depends on it: there is no memtable or WAL to write, and each ingestion was synced when it returned.
            RocksNative.Close(Handle);
            Options.Dispose();
            Closed?.Invoke();
        }
    }

    private void ThrowIfStopping(string what)
    {
        if (_isStopping)
        {
            throw new IOException($"{what} was cancelled: the store is closed");
        }
    }
}
