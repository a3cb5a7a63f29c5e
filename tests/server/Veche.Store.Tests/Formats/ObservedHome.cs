using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Formats;

/// <summary>An engine in memory that outlives its store, counts the values that are read from the history, and keeps the state after each commit.</summary>
internal sealed class ObservedHome(MemoryEngine memory) : IStoreHome, IKeyValueEngine
{
    public ObservedHome()
        : this(new MemoryEngine())
    {
    }

    public int HistoryReads { get; set; }

    public int CurrentReads { get; set; }

    /// <summary>What a crash could leave.</summary>
    public List<IEngineView> Commits { get; } = [];

    public bool AwaitsState => false;

    public bool IsDurable => false;

    public long SizeBytes => memory.SizeBytes;

    public EngineBatch Batch => memory.Batch;

    public Action<string>? Damaged { get; set; }

    /// <summary>Current records that are references.</summary>
    public int References
    {
        get
        {
            int count = 0;
            using IEngineView view = memory.OpenView();
            new CommittedKeyValues(view, 0, 0, new KeyCounts(0)).ForEach(KeyRange.All, 0, record =>
            {
                count += ValueReference.Is(record) ? 1 : 0;
                return true;
            });
            return count;
        }
    }

    /// <summary>As after a restart: the store has no recent key-values in memory.</summary>
    public StoreHarness Open(int largeValueBytes = ValueReference.MinValueBytes)
    {
        KeyValueStore store = KeyValueStore.Open(this);
        store.LargeValueBytes = largeValueBytes;
        return new StoreHarness(store);
    }

    public IKeyValueEngine OpenEngine() => this;

    public (IKeyValueEngine Engine, Action MakeCurrent) CreateSuccessor() => throw new NotSupportedException();

    public void MarkDamaged() => throw new NotSupportedException();

    public void Commit()
    {
        memory.Commit();
        Commits.Add(memory.OpenView());
    }

    public IEngineView OpenView() => new View(this, memory.OpenView());

    public IEngineView OpenWriterView() => new View(this, memory.OpenWriterView());

    public void Defragment() => memory.Defragment();

    public void Flush() => memory.Flush();

    public void Dispose() => memory.Dispose();

    private sealed class View(ObservedHome home, IEngineView view) : IEngineView
    {
        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            home.HistoryReads += key[0] == KeyLayout.History ? 1 : 0;
            home.CurrentReads += key[0] == KeyLayout.Current ? 1 : 0;
            return view.Get(key);
        }

        public IEngineIterator OpenIterator() => view.OpenIterator();

        public IEngineView ForLongWalk() => this;

        public void Dispose() => view.Dispose();
    }
}
