namespace Veche.Replica.Health;

/// <summary>How long one kind of work takes, which is done one piece at a time.</summary>
internal sealed class WorkTimer(long timeoutNs)
{
    private long? _beganNs;
    private long _endedNs;
    private long _lastNs;
    private long _beforeLastNs;
    private long _peakNs;
    private long _peakExpiresNs = long.MinValue;

    public bool IsBusy => _beganNs is not null;

    public void SetBusy(bool isBusy, long nowNs) => _beganNs = isBusy ? _beganNs ?? nowNs : null;

    public void End(long nowNs)
    {
        Add(AgeNs(nowNs), nowNs);
        _beganNs = null;
    }

    public void Add(long tookNs, long nowNs)
    {
        (_beforeLastNs, _lastNs, _endedNs) = (_lastNs, tookNs, nowNs);
        if (tookNs >= _peakNs * 3 / 4 || nowNs >= _peakExpiresNs)
        {
            // It lasts until another piece that is as slow has shown itself.
            (_peakNs, _peakExpiresNs) = (tookNs, nowNs + (2 * timeoutNs) + Math.Min(tookNs, 8 * timeoutNs));
        }
    }

    /// <summary>Of the piece that is under way.</summary>
    public long AgeNs(long nowNs) => nowNs - (_beganNs ?? nowNs);

    /// <summary>A low estimate, by which a member judges itself. One slow piece counts only while it lasts.</summary>
    public long CurrentNs(long nowNs) => Math.Max(AgeNs(nowNs), nowNs - _endedNs < timeoutNs / 2 ? Math.Min(_lastNs, _beforeLastNs) : 0);

    /// <summary>Nothing is under way, and the last piece is long past.</summary>
    public bool IsIdle(long nowNs) => !IsBusy && nowNs >= _peakExpiresNs;

    /// <summary>A high estimate, which it reports. So members that are slow alike never find each other faster.</summary>
    public long WorstNs(long nowNs) => Math.Max(AgeNs(nowNs), nowNs < _peakExpiresNs ? _peakNs : _lastNs);
}
