namespace Veche.Store.Engine.Rocks;

/// <summary>Writes to be done together. Of a large batch, what fills a room is put into order at once: a room that grows would be copied each time.</summary>
internal sealed class RocksBatch(SpareRooms rooms, string directory) : EngineBatch
{
    private readonly List<SortedWrites> _full = [];
    private readonly GatheredWrites _last = new();

    /// <summary>So many of the first runs are in files, or could not be written to one.</summary>
    private int _spilled;
    private long _spilledBytes;
    private long _bytes;
    private long _files;

    /// <summary>Of the runs that could not be written to a file.</summary>
    private long _heldBytes;

    /// <summary>Hands over everything in it, the oldest first, and begins anew.</summary>
    public void MoveTo(RecentWrites recent)
    {
        _full.ForEach(recent.Add);
        _full.Clear();
        _spilled = 0;
        _spilledBytes = 0;
        _heldBytes = 0;
        _bytes = 0;
        recent.Add(_last);
    }

    protected override void DoPut(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        MakeRoom(key.Length + value.Length);
        _last.Put(key, value);
    }

    protected override void DoDelete(ReadOnlySpan<byte> key)
    {
        MakeRoom(key.Length);
        _last.Delete(key);
    }

    private void MakeRoom(int bytes)
    {
        if (_last.Bytes > 0 && _last.Bytes + bytes > RocksSizes.GatheredBytes)
        {
            _bytes += _last.Bytes;
            _full.Add(_last.Sort(rooms));
            if (_bytes - _spilledBytes >= (SpillLimits?.BatchBytes / 7 * 4 ?? RocksSizes.MaxBatchBytes))
            {
                Spill();
            }
        }
    }

    private void Spill()
    {
        SortedWrites[] runs = [.. _full[_spilled..]];
        if (TryWrite(runs) is { } file)
        {
            _full.RemoveRange(_spilled, runs.Length);
            _full.Add(new SortedWrites(file, rooms));
            Array.ForEach(runs, static run => run.Release());
        }

        _spilled = _full.Count;
        _spilledBytes = _bytes;
    }

    /// <returns>Null when the runs stay in memory.</returns>
    private SpillFile? TryWrite(SortedWrites[] runs)
    {
        SpillFile? Leaving(long freeBytes) => SpillFile.TryWrite(directory, _files++, runs, freeBytes + SpillLimits.FlushBytes(_bytes));
        if (Leaving(SpillLimits.AmpleFreeBytes) is { } file)
        {
            return file;
        }

        if (SpillLimits is null || _heldBytes < SpillLimits.MaxMemoryBytes)
        {
            _heldBytes += _bytes - _spilledBytes;
            return null;
        }

        // Half of a command cannot be undone, and the process would not survive more in memory.
        for (int failures = 1; ; failures++)
        {
            if (Leaving(SpillLimits.MinFreeBytes) is { } late)
            {
                return late;
            }

            SpillLimits.Wait(failures);
        }
    }
}
