using Veche.Api;
using Veche.Api.Replication;
using static Veche.Api.Replication.StandbyCommand.Types;

namespace Veche.Store.Standby;

/// <summary>A planned promotion: fence the source, drain it, compare, promote. Any failure until the deadline is retried; then the attempt is aborted.</summary>
internal sealed partial class StandbyDriver
{
    private const long TakeoverRetryMs = 50;

    /// <summary>The abort is committed, so no promotion of this attempt can follow, and the source may write again.</summary>
    private IEnumerable<StandbyStep> EndAbortedTakeover(StandbyState state)
    {
        var unfence = new StandbyStep.Unfence(state.Source, state.Takeover.Attempt);
        yield return unfence;
        StandbyStep last = unfence;
        if (unfence.Error is null)
        {
            yield return last = Propose(state, new StandbyCommand { EndTakeover = new EndTakeover() });
        }

        Problem = last.Error is { } error ? $"cannot lift the source's fence: {error}" : null;
        if (Problem is not null)
        {
            yield return new StandbyStep.Wait(options.RetryMs, state);
        }
    }

    private IEnumerable<StandbyStep> TakeOver(StandbyState state)
    {
        var attempt = new Attempt { DeadlineMs = options.NowMs() + state.Takeover.TimeoutMs };
        while (store.Standby.Generation == state.Generation)
        {
            if (attempt.IsHopeless || options.NowMs() >= attempt.DeadlineMs)
            {
                string reason = attempt.IsHopeless ? attempt.Problem! : $"not done within {state.Takeover.TimeoutMs} ms: {attempt.Problem}";
                yield return Propose(state, new StandbyCommand { AbortTakeover = new AbortTakeover { Reason = reason } });
                yield return new StandbyStep.Wait(TakeoverRetryMs, state);
                continue;
            }

            attempt.MakesProgress = false;
            StandbyState seen = store.Standby;
            IEnumerable<StandbyStep> steps = attempt.FencedRevision is not null ? DrainAndPromote(state, attempt)
                : state.Source.Kind == RemoteCluster.Types.Kind.Veche && !attempt.IsCompared ? CompareBeforeFence(state, attempt)
                : FenceSource(state, attempt);
            foreach (StandbyStep step in steps)
            {
                step.LimitMs = Math.Max(1, attempt.DeadlineMs - options.NowMs());
                yield return step;
            }

            if (!attempt.MakesProgress && !attempt.IsHopeless)
            {
                yield return new StandbyStep.Wait(TakeoverRetryMs, seen);
            }
        }
    }

    /// <summary>
    /// A source that yields assumes that its successor has its revisions, and saves only later ones after a forced promotion. That is false if it was restored.
    /// </summary>
    private IEnumerable<StandbyStep> CompareBeforeFence(StandbyState state, Attempt attempt)
    {
        var round = new Round(WantsInventory: false, WaitMs: 0);
        foreach (StandbyStep step in FollowOnce(state, round))
        {
            yield return step;
        }

        attempt.IsCompared = round.Report is not null && _needs == Proof.None;
        attempt.MakesProgress = attempt.IsCompared || round.Report?.Revisions.Count > 0;
        attempt.IsHopeless = _divergence is not null;
        attempt.Problem = round.Problem ?? attempt.Problem;
    }

    private IEnumerable<StandbyStep> FenceSource(StandbyState state, Attempt attempt)
    {
        // Calls that a gateway has sent on must finish before etcd begins to refuse.
        string[] unheld = [.. store.Standby.Gateways.Where(gateway => gateway.HeldAttempt != state.Takeover.Attempt).Select(static gateway => gateway.Name)];
        if (state.Source.Kind == RemoteCluster.Types.Kind.Etcd && unheld.Length > 0)
        {
            attempt.Problem = $"these gateways have not held their clients: {string.Join(", ", unheld)}; start them, or remove them with 'veche standby forget'";
            yield break;
        }

        var demote = new Demote { Successor = options.Self(), Attempt = state.Takeover.Attempt, EpochId = state.History[^1].Id };
        var fence = new StandbyStep.Fence(state.Source, demote, attempt.DeadlineMs - options.NowMs());
        yield return fence;
        attempt.MakesProgress = fence.Error is null;
        attempt.FencedRevision = fence.Error is null ? fence.Revision : null;
        attempt.Problem = fence.Error is null ? "the standby has not caught up" : $"cannot fence the source: {fence.Error}";
        if (fence.Error is not null && attempt.IsCompared)
        {
            attempt.IsCompared = false;
            Interrupted();
        }
    }

    private IEnumerable<StandbyStep> DrainAndPromote(StandbyState state, Attempt attempt)
    {
        var round = new Round(WantsInventory: true, WaitMs: 0);
        foreach (StandbyStep step in FollowOnce(state, round))
        {
            yield return step;
        }

        if (round.Report is not { } report)
        {
            (attempt.Problem, attempt.IsHopeless) = (round.Problem ?? attempt.Problem, _divergence is not null);
            yield break;
        }

        long revision = store.CurrentRevision;
        if (revision < report.Revision || report.Revision < attempt.FencedRevision || !report.HasInventory)
        {
            attempt.MakesProgress = report.Revisions.Count > 0;
            yield break;
        }

        // A forced promotion has come in between, and has skipped a billion revisions.
        if (store.Standby.Generation != state.Generation)
        {
            yield break;
        }

        if ((FindBypass(attempt.FencedRevision!.Value, revision) ?? CompareKeys(report)) is { } unequal)
        {
            (attempt.Problem, attempt.IsHopeless) = (unequal, true);
            yield break;
        }

        if (state.Takeover.ComparesHashes || _needs != Proof.None)
        {
            var hash = new StandbyStep.Hash(state.Source, revision);
            yield return hash;
            if (hash.Error is not null || !IsEqualByHash(revision, hash.Result, attempt))
            {
                attempt.Problem = hash.Error is null ? attempt.Problem : $"cannot hash the source: {hash.Error}";
                yield break;
            }
        }

        StandbyStep.Propose promote = Propose(state, new StandbyCommand { Promote = new Promote { EpochId = options.NewEpochId(), Revision = revision } });
        promote.Command.Promote.AcceptsAnyKeepAlive = report.AcceptsAnyKeepAlive;
        yield return promote;
        attempt.Problem = promote.Error;
        Problem = null;
    }

    /// <summary>A fenced etcd still expires leases. Any other change is a client's that does not go through a gateway.</summary>
    private string? FindBypass(long fencedRevision, long revision)
    {
        for (long after = fencedRevision; after < revision; after++)
        {
            IEnumerable<Event> events = store.Report(new FetchRequest { After = after }).Revisions.Take(1).SelectMany(static change => change.Events);
            if (events.Any(told => told.Type == Event.Types.EventType.Put || store.Previous(told.Kv.Key, after + 1) is { Lease: 0 }))
            {
                return $"a client wrote revision {after + 1} past the fence; send every client through a gateway";
            }
        }

        return null;
    }

    private string? CompareKeys(SourceReport report)
    {
        SourceReport own = store.Report(new FetchRequest { After = store.CurrentRevision, WantsInventory = true });
        return own.Revision != report.Revision || own.Keys == report.Keys
            ? null
            : $"the source has {report.Keys} keys at revision {report.Revision}, and this cluster {own.Keys}. {SourceChecks.ChooseASide}";
    }

    private bool IsEqualByHash(long revision, (uint Hash, long CompactRevision) source, Attempt attempt)
    {
        uint own;
        long compacted;
        try
        {
            own = store.HashHistory(revision, out _, out compacted);
        }
        catch (StoreException exception)
        {
            // This leader is deposed, and the store has gone on under the next one.
            attempt.Problem = exception.Message;
            return false;
        }

        if (compacted != Math.Max(0, source.CompactRevision))
        {
            attempt.Problem = "the source was compacted during the comparison";
            return false;
        }

        attempt.IsHopeless = own != source.Hash;
        attempt.Problem = $"HashKV at revision {revision} is {source.Hash} at the source, and {own} here. {SourceChecks.ChooseASide}";
        return own == source.Hash;
    }

    /// <summary>This leader's part of a takeover.</summary>
    private sealed class Attempt
    {
        public required long DeadlineMs { get; init; }

        /// <summary>The source's history continues this cluster's, and no call to it has failed since that was checked.</summary>
        public bool IsCompared { get; set; }

        /// <summary>Null until this leader has seen the source fenced.</summary>
        public long? FencedRevision { get; set; }

        /// <summary>The last obstacle.</summary>
        public string? Problem { get; set; } = "the source was not fenced yet";

        /// <summary>Retrying cannot help.</summary>
        public bool IsHopeless { get; set; }

        public bool MakesProgress { get; set; }
    }
}
