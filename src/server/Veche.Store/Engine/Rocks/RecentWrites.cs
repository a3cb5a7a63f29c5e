using System.Runtime.InteropServices;

namespace Veche.Store.Engine.Rocks;

/// <summary>
/// What was committed and is in no file yet: runs of writes, each in the order of its keys, and the last writes as they came. RocksDB would look for the place of
/// each single write, which costs more than all the rest of applying it. Not for several threads at once; what it hands out does not change.
/// </summary>
internal sealed class RecentWrites(SpareRooms rooms)
{
    private readonly List<SortedWrites> _runs = [];
    private readonly GatheredWrites _last = new();

    /// <summary>So many of the first runs are being written to files.</summary>
    private int _leaving;
    private long _sortedBytes;

    public long Bytes => _sortedBytes + _last.Bytes;

    public long MemoryBytes => _runs.Sum(static run => run.MemoryBytes) + _last.Bytes;

    /// <summary>Takes all writes, which come behind those that are there.</summary>
    public void Add(GatheredWrites batch)
    {
        if (_last.Bytes + batch.Bytes > RocksSizes.GatheredBytes)
        {
            Sort();
        }

        if (batch.Bytes >= RocksSizes.GatheredBytes / 2)
        {
            // Copying them would take longer than one more run does.
            Add(batch.Sort(rooms));
        }
        else
        {
            batch.MoveTo(_last);
        }
    }

    /// <summary>The same for writes that are in order.</summary>
    public void Add(SortedWrites run)
    {
        Sort();
        AddRun(run);
    }

    /// <summary>Whether it is said here what a key is; null when it was deleted.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out byte[]? value) =>
        _last.TryGet(key, out value) || RocksRead.TryGet(CollectionsMarshal.AsSpan(_runs), key, out value);

    /// <summary>All runs, the oldest first, to be released each.</summary>
    public SortedWrites[] Share()
    {
        Sort();
        _runs.ForEach(static run => run.Share());
        return [.. _runs];
    }

    /// <summary>The runs that are written to files from now on, until <see cref="HaveLeft"/> says what became of it.</summary>
    public SortedWrites[] Leave()
    {
        Sort();
        _leaving = _runs.Count;
        return [.. _runs];
    }

    /// <param name="areWritten">False when they have to stay.</param>
    public void HaveLeft(bool areWritten)
    {
        if (areWritten)
        {
            foreach (SortedWrites run in _runs[.._leaving])
            {
                _sortedBytes -= run.Bytes;
                run.Release();
            }

            _runs.RemoveRange(0, _leaving);
        }

        _leaving = 0;
    }

    private void Sort()
    {
        if (_last.Bytes > 0)
        {
            AddRun(_last.Sort(rooms));
        }
    }

    /// <summary>Short runs, which readers cause who come between writes, are put together, so that there are never many.</summary>
    private void AddRun(SortedWrites run)
    {
        _runs.Add(run);
        _sortedBytes += run.Bytes;
        int first = _runs.Count - 1;
        for (long bytes = run.Bytes; first > _leaving && _runs[first - 1].Bytes <= Math.Min(2 * bytes, RocksSizes.GatheredBytes / 4);)
        {
            bytes += _runs[--first].Bytes;
        }

        if (first == _runs.Count - 1 || run.Bytes > 4 * RocksSizes.GatheredBytes)
        {
            return;
        }

        // The last writes have just become a run, so their room is free.
        GatheredWrites merged = _last;
        SortedWrites[] shorter = [.. _runs[first..]];
        var writes = new WritesCursor(shorter);
        for (writes.Seek([]); writes.IsValid; writes.Next())
        {
            if (writes.IsDeleted)
            {
                merged.Delete(writes.Key);
            }
            else
            {
                merged.Put(writes.Key, writes.Value);
            }
        }

        foreach (SortedWrites one in shorter)
        {
            _sortedBytes -= one.Bytes;
            one.Release();
        }

        _runs.RemoveRange(first, shorter.Length);
        SortedWrites together = merged.TakeSorted(rooms);
        _runs.Add(together);
        _sortedBytes += together.Bytes;
    }
}
