namespace Veche.Store.Engine;

/// <summary>Keeps everything in memory, in a <see cref="KeyTree"/>: a view is the tree of its moment, and what comes after goes into a copy while somebody has one.</summary>
internal sealed class MemoryEngine : IKeyValueEngine
{
    private readonly MemoryBatch _batch = new();
    private readonly System.Threading.Lock _lock = new();
    private KeyTree _tree;
    private View? _writerView;

    /// <summary>Views of the tree that have not been disposed: while there are any, it is not changed.</summary>
    private int _readers;

    /// <summary>Begins empty.</summary>
    public MemoryEngine()
        : this(new KeyTree())
    {
    }

    private MemoryEngine(KeyTree tree) => _tree = tree;

    public bool IsDurable => false;

    public long SizeBytes
    {
        get
        {
            lock (_lock)
            {
                return _tree.Bytes;
            }
        }
    }

    public EngineBatch Batch => _batch;

    public Action<string>? Damaged { get; set; }

    /// <summary>An engine that begins with what a view shows.</summary>
    /// <param name="view">One of a <see cref="MemoryEngine"/>.</param>
    public static MemoryEngine From(IEngineView view) => ((View)view).ToEngine();

    public void Commit()
    {
        lock (_lock)
        {
            if (_readers > 0)
            {
                _tree = _tree.Copy();
                _readers = 0;
                _writerView = null;
            }

            _batch.MoveTo(_tree);
        }
    }

    public IEngineView OpenView()
    {
        lock (_lock)
        {
            _readers++;
            return new View(this, _tree);
        }
    }

    // Nobody is counted: it is used by who commits, and not beyond.
    public IEngineView OpenWriterView() => _writerView ??= new View(null, _tree);

    public void Defragment()
    {
        // What is no longer used is the collector's.
    }

    public void Flush()
    {
        // There is nothing it could survive in.
    }

    public void Dispose()
    {
        // Memory goes by itself.
    }

    private void Closed(KeyTree tree)
    {
        lock (_lock)
        {
            if (ReferenceEquals(tree, _tree))
            {
                _readers--;
            }
        }
    }

    private MemoryEngine Copy(KeyTree tree)
    {
        // The tree may be the one in use, of which a copy is something that it must know.
        lock (_lock)
        {
            return new MemoryEngine(tree.Copy());
        }
    }

    /// <summary>A view; that of the one who writes is counted by no engine.</summary>
    private sealed class View(MemoryEngine? engine, KeyTree tree) : IEngineView
    {
        private bool _isClosed;

        public byte[]? Get(ReadOnlySpan<byte> key) => tree.Get(key);

        public IEngineIterator OpenIterator() => new Iterator(tree);

        public IEngineView ForLongWalk() => this;

        public void Dispose()
        {
            if (engine is not null && !_isClosed)
            {
                _isClosed = true;
                engine.Closed(tree);
            }
        }

        public MemoryEngine ToEngine() => engine!.Copy(tree);
    }

    private sealed class Iterator(KeyTree tree) : IEngineIterator
    {
        private KeyTree.Cursor _cursor = new(tree);

        public bool IsValid => _cursor.IsValid;

        public ReadOnlySpan<byte> Key => _cursor.Key;

        public ReadOnlySpan<byte> Value => _cursor.Value;

        public void Seek(ReadOnlySpan<byte> key) => _cursor.Seek(key);

        public void SeekForPrevious(ReadOnlySpan<byte> key) => _cursor.SeekForPrevious(key);

        public void Next() => _cursor.Next();

        public void Dispose()
        {
            // Nothing is held.
        }
    }
}
