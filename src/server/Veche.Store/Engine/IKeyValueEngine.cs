using Veche.Replica;
using Veche.Store.Integrity;

namespace Veche.Store.Engine;

/// <summary>Ordered bytes to bytes, in batches, with views that do not change. One writer; readers beside it.</summary>
internal interface IKeyValueEngine : IDisposable
{
    /// <summary>True when it survives the process.</summary>
    bool IsDurable { get; }

    /// <summary>Its directory; null in memory.</summary>
    string? Location => null;

    /// <summary>Bytes it takes, roughly.</summary>
    long SizeBytes { get; }

    /// <summary>A view from before the last rewrite is open. What it can see stays in the rewritten files.</summary>
    bool HasViewsOlderThanRewrite => false;

    /// <summary>Bytes of memory that what was committed since the last flush takes, roughly; 0 where a flush gives none back.</summary>
    long UnflushedBytes => 0;

    /// <summary>The memory of writes that are not flushed, or that views still read.</summary>
    long WriteMemoryBytes => 0;

    /// <summary>A batch to fill. Reused: only one at a time.</summary>
    EngineBatch Batch { get; }

    /// <summary>Told, from any thread, when what is kept turns out to be damaged. Default: none.</summary>
    Action<string>? Damaged { get; set; }

    /// <summary>Told, by the one who writes, when so much waits to be flushed that it should not wait any longer. Default: none.</summary>
    Action? FlushIsDue
    {
        get => null;
        set
        {
            // Where a flush gives no memory back, none is ever due.
        }
    }

    /// <summary>Sets how much memory may hold what was read from files.</summary>
    void SetCacheBytes(long bytes)
    {
        // Without files there is no cache.
    }

    /// <summary>Lets go of merged files that are only kept for the next reader, as each commit does. From any thread.</summary>
    void ReleaseFiles()
    {
        // Memory has none.
    }

    /// <summary>Does everything in the batch at once, and empties it. Never waits for the disk, so it may be called under a lock that readers take.</summary>
    void Commit();

    /// <summary>Flushes when what was committed has reached the limit of memory. The writer calls it before each batch, with no lock held.</summary>
    /// <exception cref="IOException">It could not be flushed. What was committed stays in memory, and the call may be repeated.</exception>
    void FlushIfFull(Action<StallCause?>? waitsFor = null)
    {
        // Where a flush gives no memory back, there is no limit.
    }

    /// <summary>The state as it is now, until the view is disposed.</summary>
    IEngineView OpenView();

    /// <summary>
    /// The state as it is now for the one who writes: only on the writer's thread, and only until the next <see cref="Commit"/>. Costs no more than it must.
    /// </summary>
    IEngineView OpenWriterView();

    /// <summary>The value that a key has now, or null: only on the writer's thread. For one key it costs less than a view.</summary>
    byte[]? Get(ReadOnlySpan<byte> key)
    {
        using IEngineView view = OpenWriterView();
        return view.Get(key);
    }

    /// <summary>Gives room that is no longer used back to the disk. May take long; reading and writing go on beside it.</summary>
    /// <exception cref="IOException">It has failed, or the engine was closed first.</exception>
    void Defragment();

    /// <summary>The keys of a kind with which files begin, in order: only on the writer's thread. It reads no file.</summary>
    IReadOnlyList<byte[]> FileStarts(byte kind) => [];

    /// <summary>
    /// Divides the keys of a kind into ranges, and rewrites those that the caller chooses, without what was deleted. Like <see cref="Defragment"/>, it may take
    /// long.
    /// </summary>
    /// <param name="kind">The first byte of the keys.</param>
    /// <param name="starts">The keys at which a range may begin, in order; null for those with which files begin now.</param>
    /// <param name="choose">Gets the state and the ranges, in order, and answers which to rewrite.</param>
    /// <param name="beforeRange">Called before each range is rewritten. It may wait.</param>
    /// <param name="cancellationToken">Ends it after the range that is being rewritten.</param>
    /// <exception cref="IOException">It has failed, or the engine was closed first.</exception>
    void Rewrite(
        byte kind,
        IReadOnlyList<byte[]>? starts,
        Func<IEngineView, IReadOnlyList<StoredRange>, IReadOnlyList<StoredRange>> choose,
        Action? beforeRange,
        CancellationToken cancellationToken)
    {
        // Without files, a deletion gives its space back at once.
    }

    /// <summary>Makes everything committed before the call survive a crash.</summary>
    void Flush();

    /// <summary>Disposes the engine without a flush. Open views stay readable.</summary>
    /// <param name="closed">Called when its files are closed: now, or on the thread that disposes the last view.</param>
    void Dispose(Action closed)
    {
        Dispose();
        closed();
    }
}

/// <summary>The keys from a start to an exclusive end, and the bytes that they take in files, with what was deleted and is still there.</summary>
internal readonly record struct StoredRange(byte[] Start, byte[] End, long Bytes);

/// <summary>Writes to be done together.</summary>
internal abstract class EngineBatch
{
    /// <summary>Gets everything that is written while it is set. Default null.</summary>
    public AppliedHash? Hash { get; set; }

    /// <summary>Default null: memory holds whatever the volume does not.</summary>
    public SpillLimits? SpillLimits { get; set; }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Hash?.Put(key, value);
        DoPut(key, value);
    }

    /// <summary>Stores something that stands for a value, and hashes the value: the hash is the same however a member stores it.</summary>
    public void PutInPlaceOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ReadOnlySpan<byte> stored)
    {
        Hash?.Put(key, value);
        DoPut(key, stored);
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        Hash?.Delete(key);
        DoDelete(key);
    }

    protected abstract void DoPut(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    protected abstract void DoDelete(ReadOnlySpan<byte> key);
}

/// <summary>Gets the number of a key and its value, which is empty if there is none, and only valid during the call.</summary>
internal delegate void ValueVisitor(int number, ReadOnlySpan<byte> value);

/// <summary>A state that does not change. Safe to use from several threads; each iterator from one.</summary>
internal interface IEngineView : IDisposable
{
    /// <summary>The value of a key, or null.</summary>
    byte[]? Get(ReadOnlySpan<byte> key);

    /// <summary>The value of a key, or nothing. It may be in the buffer, which is replaced when it is too small, and is valid until that is used again.</summary>
    ReadOnlySpan<byte> Get(scoped ReadOnlySpan<byte> key, scoped ref byte[] buffer) => Get(key);

    /// <summary>Looks up a few dozen keys of one length, which stand one behind the other and in order. The values may come in any order.</summary>
    void GetMany(ReadOnlySpan<byte> keys, int keyBytes, ValueVisitor visit)
    {
        byte[] buffer = [];
        for (int i = 0; i < keys.Length / keyBytes; i++)
        {
            visit(i, Get(keys.Slice(i * keyBytes, keyBytes), ref buffer));
        }
    }

    IEngineIterator OpenIterator();

    /// <summary>
    /// An iterator that does not step over deleted keys outside two bounds, of which the end is exclusive. The caller seeks only between them, and still checks
    /// each key: an engine that keeps no deleted keys ignores the bounds.
    /// </summary>
    IEngineIterator OpenIterator(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => OpenIterator();

    /// <summary>
    /// The same state for a walk over much of it: what its iterators read pushes nothing out of the memory that others read from.
    /// One of the two is to be disposed.
    /// </summary>
    IEngineView ForLongWalk();

    /// <summary>The reader has found that records contradict each other: tells <see cref="IKeyValueEngine.Damaged"/>.</summary>
    void ReportDamage(string reason)
    {
        // Memory has no files that a repair would replace.
    }
}

/// <summary>Walks over keys in the order of their bytes.</summary>
internal interface IEngineIterator : IDisposable
{
    bool IsValid { get; }

    /// <summary>Valid until the next move.</summary>
    ReadOnlySpan<byte> Key { get; }

    /// <summary>Valid until the next move.</summary>
    ReadOnlySpan<byte> Value { get; }

    /// <summary>Grows by the deleted keys that a move steps over. Only the difference across moves on one thread has a meaning.</summary>
    long SkippedDeletions => 0;

    /// <summary>To the first key that is not before this one.</summary>
    void Seek(ReadOnlySpan<byte> key);

    /// <summary>To the last key that is not after this one.</summary>
    void SeekForPrevious(ReadOnlySpan<byte> key);

    void Next();
}
