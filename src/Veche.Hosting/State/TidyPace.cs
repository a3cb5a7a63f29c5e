namespace Veche.Hosting;

/// <summary>
/// Shares the state machine's thread between applying and tidying. Beside few commands, tidying takes a quarter of the time, one slice at once. Beside many, it
/// takes as long as they do: at a fixed pace, a busy cluster would make history faster than it is reclaimed.
/// </summary>
internal sealed class TidyPace
{
    /// <summary>While commands arrive, pause this many times as long as the last slice took.</summary>
    private const int Rests = 3;

    /// <summary>Commands wait for no more tidying than this and a slice, however long those before them took.</summary>
    private const long MostOwedNs = 10_000_000;

    private long _owedNs;
    private long _restsUntilNs;
    private bool _hasApplied;

    /// <summary>Applying has had more time than tidying.</summary>
    public bool IsOwed => _owedNs > 0;

    /// <summary>How long until the next slice, if no command comes.</summary>
    public TimeSpan Rest(long nowNs) => TimeSpan.FromMilliseconds(Math.Ceiling(Math.Max(0, _restsUntilNs - nowNs) / 1e6));

    public bool IsDue(long nowNs) => IsOwed || nowNs >= _restsUntilNs;

    public void Applied(long tookNs)
    {
        _owedNs = Math.Min(MostOwedNs, _owedNs + tookNs);
        _hasApplied = true;
    }

    public void Tidied(long tookNs, long nowNs)
    {
        _owedNs = Math.Max(0, _owedNs) - tookNs;
        _restsUntilNs = _hasApplied ? nowNs + (Rests * tookNs) : nowNs;
        _hasApplied &= IsOwed;
    }

    /// <summary>There is nothing to tidy.</summary>
    public void Done() => _owedNs = 0;
}
