using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;

namespace Veche.Hosting;

/// <summary>
/// The thread of the log (<c>veche-log</c>): everything that has gathered goes out in one write and one sync. The loop gives it work. The next segment is
/// prepared, old ones are deleted, and entries are read back, on other threads.
/// </summary>
internal sealed class LogThread : IDisposable
{
    private readonly WriteAheadLog _wal;
    private readonly DiskSpace _space;
    private readonly CommitHintWriter _hint;
    private readonly Action<Lineage> _saveLineage;
    private readonly IRollbackKeeper? _rollbacks;
    private readonly ReplicaLoop _loop;
    private readonly ReplicaMetrics _metrics;
    private readonly Lifetime _life;
    private readonly WorkQueue<Work> _queue;
    private readonly StallWatch _stalls;
    private int _isPreparing;

    public LogThread(
        WriteAheadLog wal, DiskSpace space, CommitHintWriter hint, Action<Lineage> saveLineage, IRollbackKeeper? rollbacks, ReplicaLoop loop,
        ReplicaMetrics metrics, Lifetime life, StallWatch stalls)
    {
        _stalls = stalls;
        _wal = wal;
        _space = space;
        _hint = hint;
        _saveLineage = saveLineage;
        _rollbacks = rollbacks;
        _loop = loop;
        _metrics = metrics;
        _life = life;
        _queue = new WorkQueue<Work>("veche-log", Do, life.Fail, isUrgent: true);
    }

    /// <summary>One thing to do with the log.</summary>
    private readonly record struct Work(
        LogWrite? Write = null, SnapshotPoint? Compact = null, Rollback? Rollback = null, long AppliedIndex = 0, Lineage? Lineage = null,
        TaskCompletionSource<long>? SegmentEnd = null);

    /// <summary>Has writes made durable, in order. The loop hears of it with <see cref="ReplicaInput.Persisted"/>.</summary>
    public void Write(List<LogWrite> writes, List<Rollback> rollbacks, bool leads)
    {
        foreach (LogWrite write in writes)
        {
            _space.Queued(write, leads);
            _queue.Post(new Work(Write: write, Rollback: rollbacks.Find(rollback => rollback.WriteId == write.WriteId)));
        }
    }

    /// <summary>Has the lineage saved, before the writes that follow.</summary>
    public void Save(Lineage lineage) => _queue.Post(new Work(Lineage: lineage));

    /// <summary>Has the entries through a point dropped.</summary>
    public void Compact(SnapshotPoint point) => _queue.Post(new Work(Compact: point));

    /// <inheritdoc cref="WriteAheadLog.EndSegment"/>
    public Task<long> EndSegmentAsync(CancellationToken cancellationToken)
    {
        var ended = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _queue.Post(new Work(SegmentEnd: ended));
        return _life.AwaitAsync(ended, cancellationToken);
    }

    /// <summary>Has the commit hint written, behind the writes that are waiting.</summary>
    public void NoteApplied(long index) => _queue.Post(new Work(AppliedIndex: index));

    /// <summary>The same after the thread has ended, so that a member that is shut down cleanly starts with all that it had shown.</summary>
    public void NoteAppliedAtStop(long index)
    {
        if (index > 0 && _life.Failure is null)
        {
            _hint.Write(index);
        }
    }

    /// <summary>Reads entries back, beside the thread. The loop gets them with <see cref="ReplicaInput.LogReadDone"/>.</summary>
    public void BeginRead(LogRead read) =>
        ThreadPool.UnsafeQueueUserWorkItem(
            static work =>
            {
                try
                {
                    List<Entry> entries = [];
                    work.Thread._wal.Read(work.Read.FirstIndex, work.Read.LastIndex, work.Read.MaxBytes, entries);
                    work.Thread._loop.Post(new ReplicaInput.LogReadDone(work.Read, entries));
                }
#pragma warning disable CA1031 // A log that cannot be read back ends the member.
                catch (Exception exception)
#pragma warning restore CA1031
                {
                    // At a clean stop the log may be closed before this had its turn.
                    if (!work.Thread._life.IsStopping)
                    {
                        work.Thread._life.Fail(exception);
                    }
                }
            },
            (Thread: this, Read: read),
            preferLocal: false);

    /// <summary>Ends the thread after what it has begun.</summary>
    public void Dispose() => _queue.Dispose();

    private void Do(List<Work> work)
    {
        long lastWrite = 0;
        long bytes = 0;
        long startedNs = MonotonicClock.Read();
        _stalls.Begin(StallCause.Sync);
        foreach (Work item in work)
        {
            if (item.Lineage is { } lineage)
            {
                _saveLineage(lineage);
            }

            if (item.Write is { } write)
            {
                if (item.Rollback is { } rollback && !TryKeepRolledBack(rollback))
                {
                    return;
                }

                while (!_space.TryWrite(write))
                {
                    MakeDurable(ref lastWrite, ref bytes, startedNs);
                    if (!_space.WaitForRoom())
                    {
                        return;
                    }

                    startedNs = MonotonicClock.Read();
                    _stalls.Begin(StallCause.Sync);
                }

                lastWrite = write.WriteId;
                foreach (Entry entry in write.Entries)
                {
                    bytes += entry.SizeBytes;
                }
            }
        }

        // Nothing waits for the disk after a write that came alone.
        using (work is [{ Write: not null }] ? RunNext.Offer() : default)
        {
            MakeDurable(ref lastWrite, ref bytes, startedNs);
        }

        foreach (Work item in work)
        {
            if (item.AppliedIndex > 0)
            {
                _hint.Write(item.AppliedIndex);
            }
            else if (item.Compact is { } point)
            {
                while (!_space.TryCompact(point))
                {
                    if (!_space.WaitForRoom())
                    {
                        return;
                    }
                }

                RunBeside(_wal.DeleteUnusedSegments);
            }
            else if (item.SegmentEnd is { } ended)
            {
                EndSegment(ended);
            }
        }

        _stalls.End();
        if (_wal.HasRoom && !_wal.HasNextSegment && Interlocked.Exchange(ref _isPreparing, 1) == 0)
        {
            RunBeside(PrepareNextSegment);
        }
    }

    /// <summary>Syncs what was written, says so, and begins to count anew; does nothing when nothing was written.</summary>
    private void MakeDurable(ref long lastWrite, ref long bytes, long startedNs)
    {
        if (lastWrite == 0)
        {
            return;
        }

        long writtenNs = MonotonicClock.Read();
        _metrics.LogWriteSeconds.Observe(writtenNs - startedNs);
        _wal.Sync();
        _metrics.LogSyncSeconds.Observe(MonotonicClock.Read() - writtenNs);
        _metrics.Written(bytes);
        _loop.Post(new ReplicaInput.Persisted(lastWrite));
        lastWrite = 0;
        bytes = 0;
    }

    /// <summary>Waits while the volume that keeps rolled-back writes is full; false when the member stops first.</summary>
    private bool TryKeepRolledBack(Rollback rollback) => _space.State.TryRun(() => KeepRolledBack(rollback));

    /// <summary>Keeps what a write will remove, before it does. What was written before is made durable first, because only that can be read.</summary>
    private void KeepRolledBack(Rollback rollback)
    {
        if (_rollbacks is null)
        {
            return;
        }

        _wal.Sync();
        List<Entry> entries = [];
        while (rollback.FirstIndex + entries.Count <= rollback.LastIndex)
        {
            if (_wal.Read(rollback.FirstIndex + entries.Count, rollback.LastIndex, long.MaxValue, entries) == 0)
            {
                throw new InvalidOperationException($"Entry {rollback.FirstIndex + entries.Count} is to be rolled back, and the log does not have it.");
            }
        }

        entries.RemoveAll(entry => entry.Kind != EntryKind.Command || !rollback.Includes(entry.Position));
        if (entries.Count > 0)
        {
            _rollbacks.Keep(rollback, entries);
        }
    }

    private void EndSegment(TaskCompletionSource<long> ended)
    {
        try
        {
            ended.TrySetResult(_wal.EndSegment());
            RunBeside(_wal.DeleteUnusedSegments);
        }
        catch (LogFullException full)
        {
            ended.TrySetException(full);
        }
    }

    private void PrepareNextSegment()
    {
        _wal.PrepareNextSegment();
        Volatile.Write(ref _isPreparing, 0);
    }

    private void RunBeside(Action work) => _ = LongWork.RunAsync(() =>
    {
        try
        {
            work();
        }
#pragma warning disable CA1031 // A log that cannot go on ends the member.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            _life.Fail(exception);
        }
    });
}
