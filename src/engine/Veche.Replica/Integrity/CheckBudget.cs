namespace Veche.Replica.Integrity;

/// <summary>Keeps checks and repairs to 1% of a member's time. Requested checks may borrow ahead, so that a deployment does not wait for each.</summary>
internal sealed class CheckBudget
{
    public const int PauseFactor = 100;
    public const int Burst = 3;

    private long _paidAtNs;
    private long _longestPauseNs;

    public void Spend(long tookNs, long nowNs)
    {
        long pauseNs = PauseFactor * tookNs;
        _longestPauseNs = AllowsPeriodic(nowNs) ? pauseNs : Math.Max(_longestPauseNs, pauseNs);
        _paidAtNs = Math.Max(_paidAtNs, nowNs) + pauseNs;
    }

    public bool AllowsPeriodic(long nowNs) => nowNs >= _paidAtNs;

    public bool AllowsRequested(long nowNs) => nowNs >= _paidAtNs - (Burst * _longestPauseNs);
}
