using System.Buffers;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>
/// Passes the records of a list to a visitor in order, and reads their past versions in batches. The batches grow, so a short page reads little beyond its end.
/// Each method returns false when the visitor wants no more.
/// </summary>
internal sealed class PastRecords(IEngineView view, MvccReader.RecordVisitor visit, bool defersVersions) : IDisposable
{
    private const int MaxBytes = 256 << 10;
    private const int MaxRecords = 512;

    private readonly PendingValues _values = new(view);
    private readonly List<Memory<byte>> _batch = [];
    private byte[]? _buffer;
    private byte[] _single = [];
    private byte[] _reference = [];
    private int _used;
    private int _maxRecords = 2;

    public bool Add(ReadOnlySpan<byte> record)
    {
        if (_batch.Count == 0 || _used + record.Length > MaxBytes)
        {
            return Flush() && visit(record);
        }

        record.CopyTo(Append(record.Length).Span);
        return _batch.Count < _maxRecords || Flush();
    }

    public bool Add(ReadOnlySpan<byte> userKey, IndexedVersion version)
    {
        if (defersVersions && version.Length > 0)
        {
            return Add(ValueReference.ToIndexed(userKey, version, ref _reference));
        }

        if (version.Length == 0 || _used + version.Length > MaxBytes)
        {
            ReadOnlySpan<byte> key = KeyLayout.WriteHistory(stackalloc byte[KeyLayout.MaxHistoryLength], version.At, tombstone: false);
            return Flush()
                && visit(view.Get(key, ref _single) is { IsEmpty: false } found ? found : throw ValueReference.Missing(version.At, view.ReportDamage));
        }

        _values.Add(version.At, Append(version.Length));
        return _batch.Count < _maxRecords || Flush();
    }

    public bool Flush()
    {
        if (_batch.Count == 0)
        {
            return true;
        }

        _values.Resolve();
        bool wantsMore = _batch.TrueForAll(record => visit(record.Span));
        _batch.Clear();
        (_used, _maxRecords) = (0, Math.Min(4 * _maxRecords, MaxRecords));
        return wantsMore;
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer ?? []);

    private Memory<byte> Append(int bytes)
    {
        _batch.Add((_buffer ??= ArrayPool<byte>.Shared.Rent(MaxBytes)).AsMemory(_used, bytes));
        _used += bytes;
        return _batch[^1];
    }
}
