using Veche.Replica;
using Veche.Store.Engine;

namespace Veche.Store.Tests;

/// <summary>Engines in memory that outlive their store, and record what it asks of them and what it leaves open.</summary>
internal sealed class TracedHome : IStoreHome
{
    /// <summary>The engine in use.</summary>
    public Recorder Engine { get; private set; } = new();

    public bool AwaitsState => false;

    /// <summary>Installs a snapshot of the source. Returns a harness that goes on from there.</summary>
    public static StoreHarness Install(StoreHarness source, StoreHarness target)
    {
        using IStateImage image = source.Store.Capture();
        using var bytes = new MemoryStream();
        image.WriteTo(bytes);
        bytes.Position = 0;
        target.Store.Restore(bytes, source.Store.Applied);
        return new StoreHarness(target.Store);
    }

    /// <summary>A second call stands for a restart. The store needs no disposal.</summary>
    public StoreHarness Open(long maxAnswerBytes = long.MaxValue) => new(KeyValueStore.Open(this, new StoreOptions { MaxAnswerBytes = maxAnswerBytes }));

    public IKeyValueEngine OpenEngine() => Engine;

    public (IKeyValueEngine Engine, Action MakeCurrent) CreateSuccessor()
    {
        var next = new Recorder();
        return (next, () => Engine = next);
    }

    public void MarkDamaged() => throw new NotSupportedException();

    internal sealed class Recorder : IKeyValueEngine
    {
        private readonly MemoryEngine _memory = new();
        private readonly HashSet<object> _open = [];

        /// <summary>The names of the calls, without reads.</summary>
        public List<string> Calls { get; } = [];

        /// <summary>Gets each of those names before the call is done. Default none.</summary>
        public Action<string>? Before { get; set; }

        /// <summary>Called once, when a view or an iterator is opened. Stands for another thread.</summary>
        public Action? AtNextReader { get; set; }

        /// <summary>Views and iterators that were not disposed.</summary>
        public int OpenReaders => _open.Count;

        /// <summary>Look-ups and moves of iterators.</summary>
        public int Reads { get; private set; }

        public int UncachedReads { get; private set; }

        public long CacheBytes { get; private set; }

        public bool IsDurable => true;

        public long SizeBytes => _memory.SizeBytes;

        public EngineBatch Batch => _memory.Batch;

        public Action<string>? Damaged { get; set; }

        public Action? FlushIsDue { get; set; }

        public int ReadsOf(Action call)
        {
            int before = Reads;
            call();
            return Reads - before;
        }

        public void SetCacheBytes(long bytes) => CacheBytes = bytes;

        public void Commit()
        {
            Note("Commit");
            _memory.Commit();
        }

        public IEngineView OpenView() => new View(this, _memory.OpenView(), Opened(), isUncached: false);

        public IEngineView OpenWriterView() => new View(this, _memory.OpenWriterView(), Opened(), isUncached: false);

        public void Defragment() => Note("Defragment");

        public void Flush() => Note("Flush");

        public void FlushIfFull(Action<StallCause?>? waitsFor = null) => Note("FlushIfFull");

        public void Dispose() => Note("Dispose");

        private void Note(string call)
        {
            Calls.Add(call);
            Before?.Invoke(call);
        }

        private object Opened()
        {
            Action? due = AtNextReader;
            AtNextReader = null;
            due?.Invoke();
            var handle = new object();
            _open.Add(handle);
            return handle;
        }

        private sealed class View(Recorder engine, IEngineView view, object handle, bool isUncached) : IEngineView
        {
            public byte[]? Get(ReadOnlySpan<byte> key)
            {
                CountRead();
                return view.Get(key);
            }

            public IEngineIterator OpenIterator() => new Iterator(engine, this, view.OpenIterator(), engine.Opened());

            public IEngineView ForLongWalk() => new View(engine, view, handle, isUncached: true);

            public void ReportDamage(string reason) => engine.Damaged?.Invoke(reason);

            public void Dispose()
            {
                engine._open.Remove(handle);
                view.Dispose();
            }

            public void CountRead()
            {
                ObjectDisposedException.ThrowIf(!engine._open.Contains(handle), this);
                engine.Reads++;
                engine.UncachedReads += isUncached ? 1 : 0;
            }
        }

        private sealed class Iterator(Recorder engine, View view, IEngineIterator iterator, object handle) : IEngineIterator
        {
            public bool IsValid => iterator.IsValid;

            public ReadOnlySpan<byte> Key => iterator.Key;

            public ReadOnlySpan<byte> Value => iterator.Value;

            public void Seek(ReadOnlySpan<byte> key)
            {
                view.CountRead();
                iterator.Seek(key);
            }

            public void SeekForPrevious(ReadOnlySpan<byte> key)
            {
                view.CountRead();
                iterator.SeekForPrevious(key);
            }

            public void Next()
            {
                view.CountRead();
                iterator.Next();
            }

            public void Dispose() => engine._open.Remove(handle);
        }
    }
}
