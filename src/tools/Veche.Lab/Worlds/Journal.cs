namespace Veche.Lab.Worlds;

/// <summary>What a process has written to its disk, record by record. Written and durable are two things.</summary>
internal sealed class Journal
{
    /// <summary>Linux writes back by itself what is older than this (<c>vm.dirty_expire_centisecs</c>), ...</summary>
    private const long WriteBackAgeNs = 30_000_000_000;

    /// <summary>... and looks for it this often (<c>vm.dirty_writeback_centisecs</c>).</summary>
    private const long WriteBackIntervalNs = 5_000_000_000;

    private readonly List<object> _records = [];
    private readonly List<long> _writtenNs = [];

    /// <summary>How many records there are.</summary>
    public int Count => _records.Count;

    /// <summary>How many of them a sync has made durable.</summary>
    public int DurableCount { get; private set; }

    /// <summary>The disk was lost, and this is an empty replacement.</summary>
    public bool WasLost { get; private set; }

    /// <summary>A copy, for a process that starts.</summary>
    public IReadOnlyList<object> Records => [.. _records];

    public void Append(object record, long nowNs)
    {
        _records.Add(record);
        _writtenNs.Add(nowNs);
    }

    public void MarkDurable(int count) => DurableCount = Math.Max(DurableCount, Math.Min(count, Count));

    /// <summary>The power goes: what was neither synced nor written back by the system is lost.</summary>
    /// <returns>How many records were lost.</returns>
    public int LosePower(long nowNs)
    {
        long lookedNs = nowNs / WriteBackIntervalNs * WriteBackIntervalNs;
        int kept = DurableCount;
        while (kept < Count && _writtenNs[kept] <= lookedNs - WriteBackAgeNs)
        {
            kept++;
        }

        int lost = Count - kept;
        _records.RemoveRange(kept, lost);
        _writtenNs.RemoveRange(kept, lost);
        DurableCount = kept;
        return lost;
    }

    public void Clear()
    {
        WasLost = true;
        _records.Clear();
        _writtenNs.Clear();
        DurableCount = 0;
    }
}
