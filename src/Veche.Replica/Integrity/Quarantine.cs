namespace Veche.Replica.Integrity;

/// <summary>How far a member is with a state that cannot be trusted.</summary>
internal enum QuarantineStep
{
    None,

    /// <summary>Another member's state is to take its place.</summary>
    Replacing,

    /// <summary>The new state is compared once more.</summary>
    Verifying,

    /// <summary>It agrees with a majority, and the quarantine may be lifted.</summary>
    Verified,
}

/// <summary>
/// Keeps a state that is damaged or differs from being served, until another member's has replaced it and a later check agrees. It only decides: its owner
/// carries the hashes, keeps a mark on disk, and asks for the other state. Not thread-safe.
/// </summary>
/// <param name="self">The member.</param>
/// <param name="state">See <see cref="HashVote{TCursor}.Renew"/>.</param>
/// <param name="first">Where the first slice of a comparison begins.</param>
internal sealed class Quarantine<TCursor>(ulong self, ulong state, TCursor first)
    where TCursor : IEquatable<TCursor>
{
    private Tuple<TCursor>? _doubtful;

    /// <summary>Reports go through <see cref="Reported"/>.</summary>
    public HashVote<TCursor> Vote { get; } = new(self, state, first);

    /// <summary>Why nothing is to be served; null when everything is.</summary>
    public string? Reason { get; private set; }

    public QuarantineStep Phase { get; private set; }

    /// <summary>The index at which the new state stood when it came.</summary>
    public long ReplacedAt { get; private set; }

    /// <summary>Where the check that verifies the new state must begin.</summary>
    public TCursor VerifyFrom => _doubtful is null ? Vote.Next : _doubtful.Item1;

    /// <summary>The state was found wrong. False when that is known already.</summary>
    /// <param name="reason">What was found.</param>
    /// <param name="doubtful">Where the check began that found it, or null.</param>
    /// <param name="next">The number of the state that is to come.</param>
    public bool Enter(string reason, Tuple<TCursor>? doubtful, ulong next)
    {
        if (Phase == QuarantineStep.Replacing)
        {
            return false;
        }

        Reason = reason;
        Phase = QuarantineStep.Replacing;
        Vote.Renew(next);
        _doubtful = doubtful ?? _doubtful;
        return true;
    }

    /// <summary>Another member's state was installed. False unless this one was waiting for that.</summary>
    public bool Replaced(long index)
    {
        if (Phase != QuarantineStep.Replacing)
        {
            return false;
        }

        (Phase, ReplacedAt) = (QuarantineStep.Verifying, index);
        return true;
    }

    /// <summary>Counts a report, which may verify the new state. Returns what this member learns from it, or null.</summary>
    public HashFinding<TCursor>? Reported(HashReport<TCursor> report, IReadOnlyCollection<ulong> voters)
    {
        HashFinding<TCursor>? finding = Vote.Reported(report, voters);
        if (Phase == QuarantineStep.Verifying && finding?.Verdict == HashVerdict.Agrees && finding.Index > ReplacedAt
            && (_doubtful is null || _doubtful.Item1.Equals(finding.From)))
        {
            Phase = QuarantineStep.Verified;
        }

        return finding;
    }

    /// <summary>Ends the quarantine of a verified state. False for any other.</summary>
    public bool TryLift()
    {
        if (Phase != QuarantineStep.Verified)
        {
            return false;
        }

        (Phase, Reason, _doubtful) = (QuarantineStep.None, null, null);
        return true;
    }
}
