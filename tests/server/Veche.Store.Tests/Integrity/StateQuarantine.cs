using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Replica.Integrity;
using Veche.Store.Integrity;

namespace Veche.Store.Tests.Integrity;

/// <summary>How far a member is with a state that is not to be trusted.</summary>
internal enum QuarantinePhase
{
    /// <summary>The state is trusted: it is served.</summary>
    None = 0,

    /// <summary>It is damaged or differs, and another member's is to take its place.</summary>
    Replacing = 1,

    /// <summary>It is another member's now, and is compared once more.</summary>
    Verifying = 2,

    /// <summary>It was found to be right, and the others are told.</summary>
    Lifting = 3,
}

/// <summary>Something that a quarantine wants in the log.</summary>
/// <param name="Command">What.</param>
/// <param name="Episode">In which quarantine: the outcome of a proposal of an earlier one means nothing any more.</param>
internal sealed record QuarantineProposal(StateHash Command, long Episode);

/// <summary>Runs a member's <see cref="RepairDriver{TCursor}"/> step by step. The test supplies the time and the outcome of each proposal.</summary>
/// <param name="self">The member.</param>
/// <param name="state">See <see cref="StateVote.Renew"/>.</param>
/// <param name="checkIntervalNs">How often a leader has the states compared, in nanoseconds; null for never.</param>
/// <param name="maxCheckBytes">How much each comparison looks at.</param>
internal sealed class StateQuarantine(ulong self, ulong state, long? checkIntervalNs, long maxCheckBytes)
{
    /// <summary>A command that was not applied is proposed again after this.</summary>
    public const long RetryAfterNs = QuarantineAlarm.RetryAfterNs;

    /// <summary>A check that was to verify a new state has been missed, by this member or too many others, when nothing has come of it for so long.</summary>
    public const long VerifyAgainAfterNs = RepairDriver<ByteString>.AskAgainNs;

    private readonly RepairDriver<ByteString> _driver = LogChecks.NewDriver(self, state, checkIntervalNs);

    /// <summary>Why nothing is to be served; null when everything is.</summary>
    public string? Reason => _driver.Reason;

    /// <summary>How far it is.</summary>
    public QuarantinePhase Phase => (QuarantinePhase)_driver.Phase;

    /// <summary>Which state this is: what is said of it carries this number.</summary>
    public ulong State => _driver.Vote.State;

    /// <summary>The newest entry at which the state was compared and found to be a majority's; 0 for none yet.</summary>
    public long AgreedAt { get; private set; }

    /// <summary>Where the state that took the other's place stood when it came.</summary>
    public long ReplacedAt => _driver.ReplacedAt;

    /// <summary>The state was found wrong: nothing of it may be shown from here on, it is to be marked as damaged, and another one asked for.</summary>
    /// <param name="reason">What was found.</param>
    /// <param name="doubtful">Where the check began that found it, or null.</param>
    /// <param name="next">The number of the state that is to come; differs from every number before, across restarts.</param>
    /// <param name="nowNs">The time.</param>
    /// <returns>False when that is known already, and being seen to.</returns>
    public bool Enter(string reason, ByteString? doubtful, ulong next, long nowNs)
    {
        if (!_driver.Enter(reason, RepairCause.Found, nowNs, doubtful is null ? null : Tuple.Create(doubtful)))
        {
            return false;
        }

        _driver.Effects.Clear();
        Renew(next);
        return true;
    }

    /// <summary>
    /// The state is another one from here on, be it because the one before was wrong or because it was too far behind: what was
    /// said of that one no longer counts.
    /// </summary>
    /// <param name="next">The number of this one; differs from every number before, across restarts.</param>
    public void Renew(ulong next) => _driver.Vote.Renew(next);

    /// <summary>Another member's state has taken the place of the one that was found wrong. Does nothing unless one was.</summary>
    /// <param name="index">Where the new one stands.</param>
    /// <param name="nowNs">The time.</param>
    public void Replaced(long index, long nowNs) => _driver.Replaced(index, nowNs);

    /// <summary>Something has come by in the log.</summary>
    /// <param name="hash">What.</param>
    /// <param name="index">Where.</param>
    /// <param name="voters">Those with data, whose majority decides.</param>
    /// <param name="leads">This member leads: then it is the one to say that nobody knows who is right.</param>
    /// <param name="nowNs">The time.</param>
    /// <returns>What differs, for whom it concerns: this member's own state, upon which <see cref="Enter"/> is due, or states of which none
    /// is known to be right.</returns>
    public IReadOnlyList<HashFinding<ByteString>> Hear(StateHash hash, long index, IReadOnlyCollection<ulong> voters, bool leads, long nowNs)
    {
        _driver.Hear(hash, index, voters, leads, nowNs);
        List<HashFinding<ByteString>> findings = [.. _driver.Effects.OfType<RepairEffect.Verdict<ByteString>>().Select(static each => each.Finding)];
        _driver.Effects.Clear();
        AgreedAt = findings.Find(static finding => finding.Verdict == HashVerdict.Agrees)?.Index ?? AgreedAt;
        return findings.FindAll(static finding => finding.Verdict != HashVerdict.Agrees);
    }

    /// <summary>Takes what is to be proposed by now. Each is to be followed by <see cref="Ended"/>.</summary>
    /// <param name="nowNs">The time.</param>
    /// <param name="leads">This member leads.</param>
    /// <param name="due">Gets them.</param>
    public void TakeDue(long nowNs, bool leads, ICollection<QuarantineProposal> due)
    {
        _driver.Tick(nowNs, leads);
        while (_driver.Effects.TryDequeue(out RepairEffect? effect))
        {
            due.Add(new QuarantineProposal(LogChecks.CommandOf(effect, maxCheckBytes)!, _driver.Alarm!.Episode));
        }
    }

    /// <summary>When <see cref="TakeDue"/> may have something, if nothing happens before.</summary>
    public long NextNs => _driver.NextNs;

    /// <summary>A proposal has come to its end.</summary>
    /// <param name="proposal">Which.</param>
    /// <param name="isApplied">It was applied here; otherwise that is not known.</param>
    /// <param name="nowNs">The time.</param>
    /// <returns>True when the state is trusted from here on: it may be served, and the member may lead.</returns>
    public bool Ended(QuarantineProposal proposal, bool isApplied, long nowNs)
    {
        if (proposal.Command.Quarantine is { } alarm)
        {
            _driver.Ended(new RepairEffect.Alarm(alarm.Member, alarm.Lifted, proposal.Episode), isApplied, nowNs);
        }

        return _driver.Effects.TryDequeue(out RepairEffect? effect) && effect is RepairEffect.Serve;
    }
}
