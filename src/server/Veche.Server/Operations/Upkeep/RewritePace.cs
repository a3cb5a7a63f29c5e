namespace Veche.Server.Upkeep;

/// <summary>
/// The pauses between the rewrites of one collection. A rewrite takes all the disk that it gets, and updates of a store larger than memory read that disk. They
/// fall behind during a rewrite, and catch up in the pause.
/// </summary>
internal sealed class RewritePace
{
    /// <summary>Enough to catch up. A rewrite that took longer has waited for something else, such as a defragmentation.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);

    private (TimeSpan At, long Revision)? _last;

    /// <summary>As long as the last rewrite took, when the store was written meanwhile; otherwise none.</summary>
    public TimeSpan PauseBeforeNext(TimeSpan now, long revision)
    {
        TimeSpan pause = _last is { } last && last.Revision != revision ? TimeSpan.FromTicks(Math.Clamp((now - last.At).Ticks, 0, MaxPause.Ticks)) : TimeSpan.Zero;
        _last = (now + pause, revision);
        return pause;
    }
}
