namespace Veche.Hosting;

/// <summary>Reads that may share a confirmation, because they ask for the same, or for no more than the strictest of them.</summary>
internal sealed class ReadGroup(bool allowLease)
{
    /// <summary>Confirmations that begin without a pause: one to be confirmed by the leader, one to be reached by the state machine.</summary>
    private const int Unpaced = 2;

    /// <summary>Further ones begin so far apart. Between distant members, a read would otherwise wait for an earlier round trip to end.</summary>
    private const long PaceNs = 5_000_000;
    private const int MaxUnderWay = 64;

    private long _lastBeganNs;

    public bool AllowLease => allowLease;

    /// <summary>Those that wait for the next confirmation.</summary>
    public List<ReadWaiter> Gathering { get; set; } = [];

    /// <summary>What the strictest of those allows.</summary>
    public long MaxEntriesBehind { get; private set; } = long.MaxValue;

    /// <summary>Confirmations under way.</summary>
    public int UnderWay { get; private set; }

    /// <summary>The last confirmation took longer than the pace. Otherwise the end of one comes soon enough to begin the next.</summary>
    public bool IsSlow { get; private set; }

    /// <summary>When the loop must take a turn for those that gather; <see cref="long.MaxValue"/> when it need not.</summary>
    public long DueNs => IsSlow && Gathering.Count > 0 && UnderWay < MaxUnderWay ? _lastBeganNs + PaceNs : long.MaxValue;

    public void End(long tookNs)
    {
        UnderWay--;
        IsSlow = tookNs > PaceNs;
    }

    public bool MayBegin(MemberClock clock) => UnderWay < Unpaced || (UnderWay < MaxUnderWay && clock.NowNs - _lastBeganNs >= PaceNs);

    public void Add(ReadWaiter waiter, long maxEntriesBehind)
    {
        Gathering.Add(waiter);
        MaxEntriesBehind = Math.Min(MaxEntriesBehind, maxEntriesBehind);
    }

    /// <summary>Those that gathered, who leave with the next confirmation.</summary>
    public List<ReadWaiter> Take(List<ReadWaiter> next, long nowNs)
    {
        _lastBeganNs = nowNs;
        List<ReadWaiter> taken = Gathering;
        Gathering = next;
        MaxEntriesBehind = long.MaxValue;
        UnderWay++;
        return taken;
    }
}
