using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Engine;

/// <summary>An engine in memory that notes each call, such as "get c", "seek h" or "flush". The letter is the kind of the key.</summary>
internal sealed class TracedEngine : IKeyValueEngine
{
    private const byte DeletedMark = 0xFF;

    private readonly MemoryEngine _memory = new();

    public List<string> Calls { get; } = [];

    /// <summary>Views and iterators that have not been disposed.</summary>
    public int OpenReaders { get; private set; }

    public bool IsDurable => false;

    public long SizeBytes => _memory.SizeBytes;

    public long UnflushedBytes { get; set; }

    public EngineBatch Batch => _memory.Batch;

    public Action<string>? Damaged { get; set; }

    public int CountOf(string call) => Calls.Count(one => one == call);

    /// <summary>Leaves a deleted current key for iterators to step over, as RocksDB does.</summary>
    public void PutDeleted(string key) => Batch.Put([KeyLayout.Current, .. B(key).Span], [DeletedMark]);

    public List<(byte[] Key, byte[] Value)> Pairs(byte kind)
    {
        List<(byte[], byte[])> pairs = [];
        using IEngineIterator iterator = _memory.OpenWriterView().OpenIterator();
        for (iterator.Seek([kind]); iterator.IsValid && iterator.Key[0] == kind; iterator.Next())
        {
            pairs.Add((iterator.Key.ToArray(), iterator.Value.ToArray()));
        }

        return pairs;
    }

    public void Commit()
    {
        Calls.Add("commit");
        _memory.Commit();
    }

    public IEngineView OpenView()
    {
        OpenReaders++;
        return new View(this, _memory.OpenView());
    }

    public IEngineView OpenWriterView() => OpenView();

    public void Defragment() => Calls.Add("defragment");

    public void Flush() => Calls.Add("flush");

    public void Dispose() => Calls.Add("dispose");

    private void Note(string call, ReadOnlySpan<byte> key) => Calls.Add($"{call} {(char)key[0]}");

    private sealed class View(TracedEngine engine, IEngineView view) : IEngineView
    {
        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            engine.Note("get", key);
            return view.Get(key);
        }

        public IEngineIterator OpenIterator()
        {
            engine.OpenReaders++;
            return new Iterator(engine, view.OpenIterator());
        }

        public IEngineView ForLongWalk() => this;

        public void ReportDamage(string reason) => engine.Damaged?.Invoke(reason);

        public void Dispose()
        {
            engine.OpenReaders--;
            view.Dispose();
        }
    }

    private sealed class Iterator(TracedEngine engine, IEngineIterator iterator) : IEngineIterator
    {
        public bool IsValid => iterator.IsValid;

        public ReadOnlySpan<byte> Key => iterator.Key;

        public ReadOnlySpan<byte> Value => iterator.Value;

        // Only differences have a meaning, so it does not begin at 0.
        public long SkippedDeletions { get; private set; } = 1000;

        public void Seek(ReadOnlySpan<byte> key)
        {
            engine.Note("seek", key);
            iterator.Seek(key);
            SkipDeleted();
        }

        public void SeekForPrevious(ReadOnlySpan<byte> key)
        {
            engine.Note("seek", key);
            iterator.SeekForPrevious(key);
        }

        public void Next()
        {
            engine.Note("next", Key);
            iterator.Next();
            SkipDeleted();
        }

        public void Dispose() => engine.OpenReaders--;

        private void SkipDeleted()
        {
            for (; IsValid && Value is [DeletedMark]; iterator.Next())
            {
                SkippedDeletions++;
            }
        }
    }
}
