namespace Veche.Hosting;

/// <summary>
/// Shares the state machine's thread between applying and tidying. Beside few commands, tidying rests after each slice. Beside many, it
/// takes as long as they do: at a fixed pace, a busy cluster would make history faster than it is reclaimed.
/// </summary>
internal sealed class TidyPace
{
    /// <summary>While commands arrive, pause this many times as long as the last slice took.</summary>
    private const int Rests = 3;

    /// <summary>Commands wait for no more tidying than this and a slice, however long those before them took.</summary>
    private const long MostOwedNs = 10_000_000;

    private long _owedNs;
    private bool _hasApplied;

    /// <summary>Applying has had more time than tidying.</summary>
    public bool IsOwed => _owedNs > 0;

    /// <summary>How long until the next slice that is not owed.</summary>
    public TimeSpan Rest { get; private set; }

    public void Applied(long tookNs)
    {
        _owedNs = Math.Min(MostOwedNs, _owedNs + tookNs);
        _hasApplied = true;
    }

    public void Tidied(long tookNs)
    {
        _owedNs = Math.Max(0, _owedNs) - tookNs;
        Rest = _hasApplied ? TimeSpan.FromMilliseconds(Math.Ceiling(Rests * tookNs / 1e6)) : TimeSpan.Zero;
        _hasApplied &= IsOwed;
    }

    /// <summary>There is nothing to tidy.</summary>
    public void Done() => _owedNs = 0;
}
