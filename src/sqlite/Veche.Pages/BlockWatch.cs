namespace Veche.Pages;

/// <summary>Times how long one transaction or one turn has kept other writers waiting, and tells the operator when that is long.</summary>
internal sealed class BlockWatch(WriteOptions options, IWriteHost host)
{
    private (long Turn, WriteTicket? Running) _watched;
    private long? _sinceNs;

    /// <summary>Names the member that has kept others waiting for long; null when none has.</summary>
    public string? Finding { get; private set; }

    /// <summary>Returns for how long others have waited; null when none has. A writer that has given up counts until the running transaction ends.</summary>
    /// <param name="state">The applied state.</param>
    /// <param name="running">The transaction that runs at this member.</param>
    /// <param name="othersWait">Whether any writer is waiting now.</param>
    /// <param name="nowNs">The member's clock.</param>
    public long? Observe(PageState state, WriteTicket? running, bool othersWait, long nowNs)
    {
        if (_watched != (state.Turn, running) || (running is null && !othersWait))
        {
            (_watched, _sinceNs, Finding) = ((state.Turn, running), null, null);
        }

        _sinceNs ??= othersWait ? nowNs : null;
        if (Finding is null && nowNs - _sinceNs >= options.LongBlockNs && state.Holder is { } holder)
        {
            Finding = $"a transaction at member {holder.Member.Value} has kept other writers waiting for more than {options.LongBlockNs / 1_000_000} ms";
            host.Warn(Finding);
        }

        return nowNs - _sinceNs;
    }
}
