namespace Veche.Raft;

/// <summary>
/// A member that lost its log to a damaged disk, but not its term and vote (protocol-aware recovery, Alagappan et al., FAST 2018). Its acknowledgements
/// count, because it holds what it acknowledges now. It must not vote: it could elect a candidate that lacks an entry which was committed with its
/// earlier acknowledgement.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>True while it keeps out of elections, because it may lack what it had acknowledged.</summary>
    public bool IsRecovering => _own.LostThroughTerm is not null;

    /// <summary>
    /// Whoever leads a later term was elected without this member's word since the loss, so by members that together held everything that was ever
    /// committed with its help; all of it stands before the first entry of that leader. That the entry is committed is not needed.
    /// </summary>
    private void EndRecovery()
    {
        if (_own.LostThroughTerm is { } lost && _trail.TryTermAt(PersistedIndex, out long term) && term > lost)
        {
            _own.LostThroughTerm = null;
            _out.Recovered = true;
        }
    }
}
