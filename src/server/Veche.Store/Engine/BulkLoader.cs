using Veche.Store.Engine.Rocks;

namespace Veche.Store.Engine;

/// <summary>Fills an engine that no client reads yet. It commits and flushes by bytes, so its memory does not grow with the data.</summary>
internal sealed class BulkLoader(IKeyValueEngine engine)
{
    /// <summary>What the engine keeps in memory for a pair, besides its key and value.</summary>
    private const int PairOverheadBytes = 16;

    private long _batchBytes;

    /// <exception cref="IOException">The engine cannot write.</exception>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        engine.Batch.Put(key, value);
        _batchBytes += key.Length + value.Length + PairOverheadBytes;
        if (_batchBytes >= RocksSizes.GatheredBytes)
        {
            Commit();
        }
    }

    /// <summary>Makes every pair so far visible to views. They are not durable before <see cref="IKeyValueEngine.Flush"/>.</summary>
    /// <exception cref="IOException">The engine cannot write.</exception>
    public void Commit()
    {
        engine.Commit();
        _batchBytes = 0;
        if (engine.UnflushedBytes >= RocksSizes.DueBytes)
        {
            engine.Flush();
        }
    }
}
