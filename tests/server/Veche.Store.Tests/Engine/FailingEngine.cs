using Veche.Replica;
using Veche.Store.Engine;

namespace Veche.Store.Tests.Engine;

/// <summary>An engine in memory that fails at an operation of the one who writes, counted from when it is told: a read, a step of a walk, or a commit.</summary>
internal sealed class FailingEngine : IKeyValueEngine
{
    private readonly MemoryEngine _engine = new();

    /// <summary>How many operations are done before the one that fails; negative for none that fails.</summary>
    public int OperationsUntilFailure { get; set; } = -1;

    /// <summary>Done in the middle of each flush, and before each batch. Default nothing.</summary>
    public Action? Flushing { get; set; }

    /// <summary>What it says of itself. Default false.</summary>
    public bool IsDurable { get; set; }

    public long SizeBytes => _engine.SizeBytes;

    public EngineBatch Batch => _engine.Batch;

    public Action<string>? Damaged { get; set; }

    public void Commit()
    {
        Operate();
        _engine.Commit();
    }

    public IEngineView OpenView() => _engine.OpenView();

    public IEngineView OpenWriterView() => new View(this, _engine.OpenWriterView());

    public void Defragment() => _engine.Defragment();

    public void Flush() => Flushing?.Invoke();

    public void FlushIfFull(Action<StallCause?>? waitsFor = null) => Flushing?.Invoke();

    public void Dispose() => _engine.Dispose();

    private void Operate()
    {
        if (OperationsUntilFailure >= 0 && OperationsUntilFailure-- == 0)
        {
            throw new StateDamagedException("a block cannot be read");
        }
    }

    private sealed class View(FailingEngine engine, IEngineView view) : IEngineView
    {
        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            engine.Operate();
            return view.Get(key);
        }

        public IEngineIterator OpenIterator() => new Iterator(engine, view.OpenIterator());

        public IEngineView ForLongWalk() => view.ForLongWalk();

        public void Dispose() => view.Dispose();
    }

    private sealed class Iterator(FailingEngine engine, IEngineIterator iterator) : IEngineIterator
    {
        public bool IsValid => iterator.IsValid;

        public ReadOnlySpan<byte> Key => iterator.Key;

        public ReadOnlySpan<byte> Value => iterator.Value;

        public void Seek(ReadOnlySpan<byte> key)
        {
            engine.Operate();
            iterator.Seek(key);
        }

        public void SeekForPrevious(ReadOnlySpan<byte> key)
        {
            engine.Operate();
            iterator.SeekForPrevious(key);
        }

        public void Next()
        {
            engine.Operate();
            iterator.Next();
        }

        public void Dispose() => iterator.Dispose();
    }
}
