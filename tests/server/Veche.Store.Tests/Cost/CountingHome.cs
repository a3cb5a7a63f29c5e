using Veche.Replica;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;

namespace Veche.Store.Tests.Cost;

/// <summary>What a call has cost.</summary>
/// <param name="Records">Look-ups, moves of iterators, and the deleted keys that those stepped over.</param>
/// <param name="Blocks">Blocks read from files.</param>
/// <param name="Bytes">Bytes allocated.</param>
internal readonly record struct Counts(long Records, long Blocks, long Bytes);

/// <summary>RocksDB under a store, with everything that is read counted. For one thread at a time.</summary>
internal sealed class CountingHome(string directory) : IStoreHome, IKeyValueEngine
{
    private readonly RocksEngine _engine = new(directory);
    private long _records;

    public long Seeks { get; set; }

    public bool AwaitsState => false;

    public bool IsDurable => true;

    public long SizeBytes => _engine.SizeBytes;

    public EngineBatch Batch => _engine.Batch;

    public Action<string>? Damaged { get; set; }

    /// <summary>Called once, by the next iterator that moves.</summary>
    public Action? AtNextMove { get; set; }

    /// <summary>Runs a call, with an empty block cache unless it is to be kept.</summary>
    public Counts Measure(Action call, bool keepsCache = false)
    {
        if (!keepsCache)
        {
            _engine.SetCacheBytes(0);
            _engine.SetCacheBytes(RocksSizes.BlockCacheBytes);
        }

        using var rocks = new RocksCounters();
        var before = new Counts(_records, rocks.BlocksRead, GC.GetAllocatedBytesForCurrentThread());
        call();
        return new Counts(_records - before.Records, rocks.BlocksRead - before.Blocks, GC.GetAllocatedBytesForCurrentThread() - before.Bytes);
    }

    public IKeyValueEngine OpenEngine() => this;

    public (IKeyValueEngine Engine, Action MakeCurrent) CreateSuccessor() => throw new NotSupportedException();

    public void MarkDamaged() => throw new NotSupportedException();

    public void SetCacheBytes(long bytes) => _engine.SetCacheBytes(bytes);

    public void Commit() => _engine.Commit();

    public IEngineView OpenView() => new View(this, _engine.OpenView());

    public IEngineView OpenWriterView() => OpenView();

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        _records++;
        return _engine.Get(key);
    }

    public void Defragment() => _engine.Defragment();

    public void Flush()
    {
        _engine.Flush();
        _engine.WaitForMerges();
    }

    public void FlushIfFull(Action<StallCause?>? waitsFor = null) => _engine.FlushIfFull(waitsFor);

    public void Dispose() => _engine.Dispose();

    private sealed class View(CountingHome home, IEngineView view) : IEngineView
    {
        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            home._records++;
            return view.Get(key);
        }

        public ReadOnlySpan<byte> Get(scoped ReadOnlySpan<byte> key, scoped ref byte[] buffer)
        {
            home._records++;
            return view.Get(key, ref buffer);
        }

        public IEngineIterator OpenIterator() => new Iterator(home, view.OpenIterator());

        public IEngineIterator OpenIterator(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => new Iterator(home, view.OpenIterator(start, end));

        public IEngineView ForLongWalk() => new View(home, view.ForLongWalk());

        public void Dispose() => view.Dispose();
    }

    private sealed class Iterator(CountingHome home, IEngineIterator iterator) : IEngineIterator
    {
        public bool IsValid => iterator.IsValid;

        public ReadOnlySpan<byte> Key => iterator.Key;

        public ReadOnlySpan<byte> Value => iterator.Value;

        public long SkippedDeletions => iterator.SkippedDeletions;

        public void Seek(ReadOnlySpan<byte> key)
        {
            long skipped = SkippedDeletions;
            home.Seeks++;
            iterator.Seek(key);
            Moved(skipped);
        }

        public void SeekForPrevious(ReadOnlySpan<byte> key)
        {
            long skipped = SkippedDeletions;
            home.Seeks++;
            iterator.SeekForPrevious(key);
            Moved(skipped);
        }

        public void Next()
        {
            long skipped = SkippedDeletions;
            iterator.Next();
            Moved(skipped);
        }

        public void Dispose() => iterator.Dispose();

        private void Moved(long skippedBefore)
        {
            home._records += 1 + SkippedDeletions - skippedBefore;
            Action? due = home.AtNextMove;
            home.AtNextMove = null;
            due?.Invoke();
        }
    }
}
