namespace Veche.Hosting;

/// <summary>
/// Says when to look again after what has no event of its own: deadlines, the disk's room, the log's health. Often while somebody waits or something is
/// written, seldom at rest. <see cref="Soon"/> may be called from any thread, the rest only by the sweep itself.
/// </summary>
internal sealed class SweepTimer : IAsyncDisposable
{
    public const int IntervalMs = (int)(Replica.CommandLedger.SweepIntervalNs / 1_000_000);
    private const int IntervalAtRestMs = 1000;

    private readonly Timer _timer;

    /// <summary>1 while the next sweep is one of those at rest.</summary>
    private int _isSeldom;

    /// <param name="sweep">One sweep. It sets the timer again, with <see cref="Often"/> or <see cref="Seldom"/>.</param>
    public SweepTimer(Action sweep) => _timer = new Timer(static sweep => ((Action)sweep!)(), sweep, Timeout.Infinite, Timeout.Infinite);

    /// <summary>To be called behind everything that has got a deadline.</summary>
    public void Soon()
    {
        if (Volatile.Read(ref _isSeldom) != 0 && Interlocked.Exchange(ref _isSeldom, 0) != 0)
        {
            Often();
        }
    }

    /// <summary>The next sweep comes after the usual interval.</summary>
    public void Often() => _timer.Change(IntervalMs, Timeout.Infinite);

    /// <summary>
    /// The next sweep comes late, unless <see cref="Soon"/> is called. Whoever calls this looks once more afterwards whether anybody waits: those who begin to
    /// wait from here on call <see cref="Soon"/>.
    /// </summary>
    public void Seldom()
    {
        _timer.Change(IntervalAtRestMs, Timeout.Infinite);
        Interlocked.Exchange(ref _isSeldom, 1);
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();
}
