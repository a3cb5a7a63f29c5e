using Veche.Api.Replication;
using Veche.Replica.Forks;
using Kind = Veche.Api.Replication.RemoteCluster.Types.Kind;
using LogLineage = Veche.Replica.Forks.Lineage;

namespace Veche.Store.Standby;

/// <summary>While a standby did not hear from its source, that may have been restored, and have used the same revisions for other writes.</summary>
internal sealed partial class StandbyDriver
{
    /// <summary>Following waits for the hashes. So for a larger store, equal fingerprints are enough after an interruption.</summary>
    private const long MaxBytesAlwaysHashed = 256 << 20;

    private Proof _needs = Proof.Fingerprint;

    /// <summary>What this leader has found, until the store has recorded it.</summary>
    private string? _divergence;

    private (ulong ClusterId, History History) _lastHeard = (0, new(LogLineage.Empty, 0));

    private enum Proof
    {
        None,
        Fingerprint,
        Hash,
    }

    private void Interrupted() => _needs = _needs == Proof.None ? Proof.Fingerprint : _needs;

    /// <summary>Sets the round's problem unless the report continues this cluster's history. May cut the report down to its compaction.</summary>
    private IEnumerable<StandbyStep> CheckContinuity(StandbyState state, SourceReport own, SourceReport report, Round round)
    {
        (long revision, bool isArchive) = (own.Revision, state.Source.Kind == Kind.Archive);
        if (SourceChecks.CannotContinue(own, report) is { } problem)
        {
            // A source that is itself a standby may only be late.
            bool wentBack = !report.IsCompacted && report.State?.Source is null && !isArchive;
            (round.Problem, round.IsFinal, _needs) = (problem, wentBack || report.IsCompacted, Proof.Hash);
            _divergence = wentBack ? problem : null;
            yield break;
        }

        // A source whose log has forked may still have every revision that is here. Only its hash shows that.
        var heard = new History(LogLineage.TryRead(report.Lineage.Span) ?? LogLineage.Empty, report.AppliedIndex);
        _needs = report.ClusterId == _lastHeard.ClusterId && heard.IsForkOf(_lastHeard.History) ? Proof.Hash : _needs;
        _lastHeard = (report.ClusterId, heard);

        bool isEnough = _needs == Proof.Fingerprint && own.Fingerprint != 0 && report.Fingerprint != 0 && store.UsedBytes > MaxBytesAlwaysHashed;
        _needs = _needs == Proof.None || isEnough || isArchive || revision == KeyValueStore.FirstRevision ? Proof.None : Proof.Hash;

        // An archive shows neither an interruption nor a lineage. Where its history begins at this revision, as after a salvage, it has no fingerprint either.
        if (isArchive && report.Fingerprint == 0 && report.CompactRevision >= revision && report.Revision > revision)
        {
            _needs = Proof.Hash;
        }

        // A hash needs a revision that the source can still read. etcd hashes the compacted one only while that is its newest.
        bool isLeftBehind = state.Source.Kind == Kind.Etcd && report.CompactRevision >= revision && report.Revision > revision;
        if (_needs == Proof.None || isLeftBehind)
        {
            yield break;
        }

        if (report.CompactRevision <= own.CompactRevision)
        {
            var hash = new StandbyStep.Hash(state.Source, revision);
            yield return hash;
            var comparison = new Attempt { DeadlineMs = 0 };
            if (hash.Error is null && IsEqualByHash(revision, hash.Result, comparison))
            {
                _needs = Proof.None;
                yield break;
            }

            round.Problem = hash.Error is null ? comparison.Problem : $"cannot hash the source: {hash.Error}";
            _divergence = comparison.IsHopeless ? round.Problem : null;
            yield break;
        }

        // HashKV needs the source's compaction first, which would erase the only copy of a history that differs. So the keys are compared before it.
        if (state.Source.Kind != Kind.Etcd)
        {
            var fetch = new StandbyStep.Fetch(state.Source, new FetchRequest { After = revision, WantsKeysHash = true, AcceptsDeletedRanges = true });
            yield return fetch;
            round.Problem = fetch.Error is null ? CompareKeysHash(fetch.Request, fetch.Report!) : $"cannot hash the source: {fetch.Error}";

            // HashKV refuses a compacted revision, so equal keys are then the only proof.
            if (round.Problem is not null || report.CompactRevision > revision)
            {
                yield break;
            }

            _needs = Proof.Hash;
        }

        report.Revisions.Clear();
        report.Leases.Clear();
        (report.HasInventory, report.Users) = (false, null);
    }

    /// <summary>Returns why the source's revisions may not be applied, or null.</summary>
    private string? CompareKeysHash(FetchRequest request, SourceReport report)
    {
        // An earlier release could have answered, and has no such hash. It is compared once the standby has reached its compact revision.
        if (report is { KeysHash: 0, IsCompacted: false } && report.Revision >= request.After && SourceChecks.HasNoData(report) is null)
        {
            return null;
        }

        ulong own = report.KeysHash == 0 ? 0 : store.Report(request).KeysHash;
        if (own == 0)
        {
            return $"revision {request.After} was removed during the comparison";
        }

        (_needs, _divergence) = own == report.KeysHash ? (Proof.None, null) : (Proof.Hash, SourceChecks.HistoryDiffers);
        return _divergence;
    }
}
