namespace Veche.Store.Engine.Rocks;

/// <summary>What RocksDB has done on the thread that created this (its perf context). Only for that thread.</summary>
internal sealed class RocksCounters : IDisposable
{
    private const int EnableCount = 2;

    // The numbers of rocksdb/c.h.
    private const int BlockReadCount = 2;
    private const int InternalDeleteSkippedCount = 11;

    private readonly nint _context = RocksNative.CreatePerfContext();

    public RocksCounters() => RocksNative.SetPerfLevel(EnableCount);

    public long BlocksRead => (long)RocksNative.PerfMetric(_context, BlockReadCount);

    public long SkippedDeletions => (long)RocksNative.PerfMetric(_context, InternalDeleteSkippedCount);

    public void Dispose() => RocksNative.DestroyPerfContext(_context);
}
