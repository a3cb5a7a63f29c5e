namespace Veche.Store.Engine.Rocks;

/// <summary>Writes to be done together. Of a large batch, what fills a room is put into order at once: a room that grows would be copied each time.</summary>
internal sealed class RocksBatch(SpareRooms rooms, string directory) : EngineBatch
{
    /// <summary>Temporary files leave so much of the volume to the log, and a quarter of their own size to their flush.</summary>
    private const long MinFreeBytes = 192 << 20;

    private readonly List<SortedWrites> _full = [];
    private readonly GatheredWrites _last = new();

    /// <summary>So many of the first runs are in files, or could not be written to one.</summary>
    private int _spilled;
    private long _spilledBytes;
    private long _bytes;
    private long _files;

    /// <summary>Hands over everything in it, the oldest first, and begins anew.</summary>
    public void MoveTo(RecentWrites recent)
    {
        _full.ForEach(recent.Add);
        _full.Clear();
        _spilled = 0;
        _spilledBytes = 0;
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
            if (_bytes - _spilledBytes >= RocksSizes.MaxBatchBytes)
            {
                Spill();
            }
        }
    }

    private void Spill()
    {
        SortedWrites[] runs = [.. _full[_spilled..]];
        if (SpillFile.TryWrite(directory, _files++, runs, MinFreeBytes + (_bytes / 4)) is { } file)
        {
            _full.RemoveRange(_spilled, runs.Length);
            _full.Add(new SortedWrites(file, rooms));
            Array.ForEach(runs, static run => run.Release());
        }

        _spilled = _full.Count;
        _spilledBytes = _bytes;
    }
}
