using Veche.Raft;

namespace Veche.Store.Leases;

internal enum LeaderCallStep
{
    /// <summary>For <see cref="LeaderCall.PollIntervalMs"/>, or until the open attempt ends.</summary>
    Wait,

    /// <summary>Abandon the open attempt, if any, and ask the leader.</summary>
    Ask,
    GiveUp,
}

/// <summary>
/// Decides when to ask the leader something that is safe to ask twice. A frozen leader neither answers nor closes its connections, so an attempt is abandoned
/// as soon as another leader is known.
/// </summary>
/// <param name="deadlineNs">No retry begins from then on.</param>
internal sealed class LeaderCall(long deadlineNs)
{
    public const int PollIntervalMs = 50;

    private (MemberId Leader, long Term)? _asked;
    private bool _isOpen;
    private bool _hasJustFailed;

    /// <summary>The open attempt has ended without an answer.</summary>
    public void Failed() => (_isOpen, _hasJustFailed) = (false, true);

    public LeaderCallStep Next(long nowNs, MemberId leader, long term)
    {
        // The same member in a later term counts as another: it may have restarted. While no leader is known, the old one may still answer.
        bool isReplaced = !leader.IsNone && _asked != (leader, term);
        if (_isOpen && !isReplaced)
        {
            return LeaderCallStep.Wait;
        }

        if (nowNs >= deadlineNs && (_asked is not null || leader.IsNone))
        {
            return LeaderCallStep.GiveUp;
        }

        bool pauses = leader.IsNone || (_hasJustFailed && !isReplaced);
        _hasJustFailed = false;
        if (pauses)
        {
            return LeaderCallStep.Wait;
        }

        (_asked, _isOpen) = ((leader, term), true);
        return LeaderCallStep.Ask;
    }
}
