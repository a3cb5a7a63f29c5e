namespace Veche.Store.Engine.Rocks;

/// <summary>
/// Writes that are flushed, and that older views still read. Each slow reader keeps those of another flush, so beyond a limit the oldest move to temporary files.
/// </summary>
internal sealed class FlushedRuns(string directory)
{
    private volatile SortedWrites[] _runs = [];

    /// <summary>Counts down, because a batch numbers its files upwards.</summary>
    private long _lastFile;

    /// <summary>From any thread.</summary>
    public long MemoryBytes => _runs.Sum(static run => run.MemoryBytes);

    /// <summary>After a flush, from one thread at a time. On a full volume the runs stay in memory, but then no puts come.</summary>
    public void Add(SortedWrites[] flushed, long maxBytes)
    {
        _runs = [.. _runs.Concat(flushed).Where(static run => run.MemoryBytes > 0)];
        foreach (SortedWrites run in _runs.TakeWhile(_ => MemoryBytes > maxBytes))
        {
            if (run.TryShare())
            {
                if (SpillFile.TryWrite(directory, --_lastFile, [run], SpillLimits.MinFreeBytes) is { } file)
                {
                    run.MoveTo(file);
                }

                run.Release();
            }
        }
    }
}
