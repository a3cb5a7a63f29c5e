using Veche.Api.Commands;

namespace Veche.Store.Leases;

/// <summary>
/// One keep-alive at the member that leads: renews the lease, and decides what must have happened before its holder is told. Decides only: the server and the
/// simulator carry out each <see cref="LeaseRenewalStep"/> and come back. Why each step is needed: docs/design/leases.md. Not for several threads at once.
/// </summary>
/// <param name="lessor">Counts the time of this member's leases.</param>
/// <param name="store">The member's state.</param>
/// <param name="lease">The lease.</param>
/// <param name="judge">Says by the state as it is here why the caller may not keep the lease alive, or null. Null when the cluster itself asks:
/// then nothing is judged.</param>
internal sealed class LeaseRenewal(Lessor lessor, KeyValueStore store, long lease, Func<StoreError?>? judge)
{
    private const long NanosecondsPerSecond = 1_000_000_000;

    private Phase _phase;
    private long _term;
    private bool _isPending;

    /// <summary>The last wait began then. Every later leader begins to count after that.</summary>
    private long _confirmedNs;

    /// <summary>The last wait was for more than a quorum's word.</summary>
    private bool _waitedForLog;

    private enum Phase
    {
        Begin = 0,
        CaughtUp,
        Confirmed,
        Promise,
        Record,
        Ended,
    }

    /// <summary>True once the lease's time has begun anew or its expiry is held off, whether or not its holder may be told.</summary>
    public bool IsRenewed { get; private set; }

    /// <summary>A successor extends the lease by its own election timeout, which may be as short as this.</summary>
    internal int ShortestPeerTimeoutMs { get; init; } = int.MaxValue;

    /// <summary>Goes on: first to begin, then whenever the last step has been carried out.</summary>
    /// <param name="nowNs">The time, as the lessor is told it.</param>
    /// <param name="leadsTerm">The term that this member leads; null when it does not lead.</param>
    public LeaseRenewalStep Next(long nowNs, long? leadsTerm)
    {
        switch (_phase)
        {
            case Phase.Begin:
                if (leadsTerm is not { } term || !lessor.IsPrimary)
                {
                    return End(null);
                }

                _term = term;
                bool waitsForLog = lessor.LastIndexConcerning(lease) > store.AppliedIndex;

                // A caller whose permission may have ended only holds off the expiry.
                if (judge?.Invoke() is not null || Hold(nowNs, renews: !(waitsForLog && store.Auth.IsEnabled)) is not > 0)
                {
                    // Another member may have acknowledged the grant, or the permission, before this one has applied it.
                    return Confirm(Phase.CaughtUp, nowNs, waitsForLog: true);
                }

                return Confirm(Phase.Confirmed, nowNs, waitsForLog);

            case Phase.CaughtUp:
                if (Judge() is { } denied)
                {
                    return denied;
                }

                long? ttlSeconds = Hold(nowNs, renews: true);
                return ttlSeconds > 0 ? Confirm(Phase.Confirmed, nowNs, waitsForLog: false) : EndUnrenewed(ttlSeconds);

            case Phase.Confirmed:
                // The permission may have ended before the call, and that has only now arrived here.
                _phase = Phase.Promise;
                return Judge() ?? (LeaseRenewalStep)LeaseRenewalStep.Promise.Instance;

            case Phase.Promise:
                if (leadsTerm != _term || !lessor.MayPromise(lease, _term, out LeaseCheckpoint? first))
                {
                    return End(null);
                }

                if (first is null)
                {
                    return Answer(nowNs);
                }

                (_phase, _confirmedNs, _waitedForLog) = (Phase.Record, nowNs, true);
                return new LeaseRenewalStep.Record(first);

            default:
                throw new InvalidOperationException($"A keep-alive cannot go on from {_phase}.");
        }
    }

    /// <summary>What became of the checkpoint of <see cref="LeaseRenewalStep.Record"/>. The answer's time to live counts from that step.</summary>
    /// <param name="counts">True when it was applied, and was not refused there.</param>
    public LeaseRenewalStep Recorded(bool counts) => Recorded(counts, _confirmedNs);

    /// <summary>The same for an answer that counts from now. It may need further steps.</summary>
    internal LeaseRenewalStep Recorded(bool counts, long nowNs) => counts ? Answer(nowNs) : End(null);

    /// <summary>No further step follows, so the lease may expire again.</summary>
    internal void Close()
    {
        _phase = Phase.Ended;
        if (_isPending)
        {
            _isPending = false;
            lessor.EndKeepAlive(lease);
        }
    }

    private long? Hold(long nowNs, bool renews)
    {
        long? ttlSeconds = lessor.BeginKeepAlive(lease, nowNs, renews);
        _isPending = IsRenewed = ttlSeconds > 0;
        return ttlSeconds;
    }

    /// <summary>The holder counts from the answer, so the lease is checked and renewed once more.</summary>
    private LeaseRenewalStep Answer(long nowNs)
    {
        long? ttlSeconds = store.FindLease(lease) is null ? 0 : lessor.Renew(lease, nowNs);
        if (ttlSeconds is not > 0)
        {
            return EndUnrenewed(ttlSeconds);
        }

        // A successor may have been counting since the wait began. It adds only its extension to the lease's time.
        long uncoveredNs = Math.Max(0, nowNs - _confirmedNs - Math.Min(lessor.ExtensionNs, ShortestPeerTimeoutMs * 1_000_000L));
        if (uncoveredNs > 0 && _waitedForLog)
        {
            return Confirm(Phase.Confirmed, nowNs, waitsForLog: false);
        }

        ttlSeconds -= (uncoveredNs + NanosecondsPerSecond - 1) / NanosecondsPerSecond;
        return End(ttlSeconds > 0 ? ttlSeconds : null);
    }

    private LeaseRenewalStep.Refuse? Judge()
    {
        if (judge?.Invoke() is not { } error)
        {
            return null;
        }

        Close();
        return new LeaseRenewalStep.Refuse(error);
    }

    /// <summary>A leader that was deposed and does not know it yet would promise time that its successor does not count.</summary>
    private LeaseRenewalStep.Confirm Confirm(Phase then, long nowNs, bool waitsForLog)
    {
        (_phase, _confirmedNs, _waitedForLog) = (then, nowNs, waitsForLog);
        return waitsForLog ? LeaseRenewalStep.Confirm.Instance : LeaseRenewalStep.Confirm.Leadership;
    }

    /// <summary>A lease is not reported as gone before it is revoked: the client may start over at once, and must not find the old keys.</summary>
    private LeaseRenewalStep.Answer EndUnrenewed(long? ttlSeconds) => End(ttlSeconds == 0 && store.FindLease(lease) is not null ? null : ttlSeconds);

    private LeaseRenewalStep.Answer End(long? ttlSeconds)
    {
        Close();
        return new LeaseRenewalStep.Answer(ttlSeconds);
    }
}
