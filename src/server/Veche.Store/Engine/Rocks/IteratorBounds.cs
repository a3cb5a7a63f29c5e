using System.Runtime.InteropServices;

namespace Veche.Store.Engine.Rocks;

/// <summary>The read options of one iterator with bounds. RocksDB does not copy the bounds, so this must outlive the iterator.</summary>
internal sealed unsafe class IteratorBounds : IDisposable
{
    private byte* _bytes;
    private int _startBytes;
    private int _endBytes;

    public IteratorBounds(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => Set(start, end);

    public nint Options { get; } = RocksNative.CreateReadOptions();

    /// <summary>An open iterator follows new bounds from its next seek on.</summary>
    public void Set(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        _startBytes = start.Length;
        _endBytes = end.Length;
        _bytes = (byte*)NativeMemory.Realloc(_bytes, (nuint)(_startBytes + _endBytes));
        start.CopyTo(new Span<byte>(_bytes, _startBytes));
        end.CopyTo(new Span<byte>(_bytes + _startBytes, _endBytes));
        RocksNative.SetLowerBound(Options, _bytes, (nuint)_startBytes);
        RocksNative.SetUpperBound(Options, _bytes + _startBytes, (nuint)_endBytes);
    }

    public bool IsBeforeStart(ReadOnlySpan<byte> key) => key.SequenceCompareTo(new ReadOnlySpan<byte>(_bytes, _startBytes)) < 0;

    public bool IsPastEnd(ReadOnlySpan<byte> key) => key.SequenceCompareTo(new ReadOnlySpan<byte>(_bytes + _startBytes, _endBytes)) >= 0;

    public void Dispose()
    {
        RocksNative.DestroyReadOptions(Options);
        NativeMemory.Free(_bytes);
    }
}
