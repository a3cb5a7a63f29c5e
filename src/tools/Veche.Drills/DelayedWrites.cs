namespace Veche.Drills;

/// <summary>
/// How long a write that a member of etcd has forwarded during a cut may still arrive. TCP doubles the pause between retransmissions, so the first one after
/// a cut may take as long as the cut has lasted. Veche's forwards name their term, and a later leader drops them.
/// </summary>
internal sealed class DelayedWrites
{
    /// <summary>Linux's TCP_RTO_MAX.</summary>
    private const long MaxPauseNs = 120_000_000_000;
    private const long FirstPauseNs = 1_000_000_000;

    private long _untilNs;

    public void NoteCut(long startNs, long healedNs)
    {
        long pauseNs = Math.Min(healedNs - startNs + FirstPauseNs, MaxPauseNs);

        // The kernel's timers may be an eighth late, and the write has yet to commit.
        _untilNs = Math.Max(_untilNs, healedNs + pauseNs + (pauseNs / 4));
    }

    public TimeSpan RemainingAt(long nowNs) => TimeSpan.FromTicks(Math.Max(0, _untilNs - nowNs) / TimeSpan.NanosecondsPerTick);
}
