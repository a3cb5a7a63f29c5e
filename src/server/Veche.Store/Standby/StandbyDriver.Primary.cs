using Veche.Api.Replication;

namespace Veche.Store.Standby;

/// <summary>A cluster without a source asks all related ones whether one has been promoted, or has stopped following.</summary>
internal sealed partial class StandbyDriver
{
    private IEnumerable<StandbyStep> AskStandbys(StandbyState state)
    {
        ulong clusterId = options.Self().ClusterId;
        (string? silence, string? fault) = (null, null);
        foreach (RemoteCluster standby in state.Standbys)
        {
            var fetch = new StandbyStep.Fetch(standby, new FetchRequest());
            yield return fetch;
            if (fetch.Error is not null || fetch.Report is not { } report || report.ClusterId != standby.ClusterId)
            {
                // The ends of a chain need no link.
                string error = fetch.Error ?? $"cluster {fetch.Report!.ClusterId:x} answers there; run 'veche standby forget --standby {standby.ClusterId:x}'";
                silence ??= standby.IsIndirect ? null : $"cannot ask standby {standby.ClusterId:x} whether it was promoted: {error}";
                continue;
            }

            if (RelatedClusters.GiveWay(state, clusterId, standby, report) is { } command && (command.Fence is null || state.Role == ClusterRole.Primary))
            {
                yield return Propose(state, command);
                break;
            }

            Lineage lineage = Lineage.Of(state, clusterId, report);
            fault = report.State.Source is null ? FaultOf(lineage, report) ?? fault : fault ?? FaultOf(lineage, report);
            if (lineage.Relation == Relation.Unrelated)
            {
                continue;
            }

            foreach (StandbyStep step in Learn(state, report))
            {
                yield return step;
            }

            // Another primary gives way only to a cluster that it knows.
            if (report.State.Source is null && report.State.Standbys.All(known => known.ClusterId != clusterId))
            {
                if (standby.Divergence.Length == 0)
                {
                    yield return MarkNotCompared(state, standby);
                }

                yield return new StandbyStep.Attach(standby, new RemoteCluster(options.Self()) { IsIndirect = true, Divergence = RelatedClusters.NotCompared });
            }
        }

        Tell(state, fault ?? silence, isBroken: fault is not null);
        yield return new StandbyStep.Wait(state.Standbys.Count > 0 ? options.PollIntervalMs : long.MaxValue, state);
    }

    private string? FaultOf(Lineage lineage, SourceReport report) => (lineage.Relation, report.State) switch
    {
        (Relation.Split, { Source: null }) => SourceChecks.Unfit(lineage, report),
        (Relation.OtherIsOlder, { Role: ClusterRole.Primary }) => Registrations.WhyUnnoticed(report, options.Self())
            ?? $"the old primary, cluster {report.ClusterId:x}, still accepts writes; stop it, or fix its --veche-source-* settings so that it can call this one",
        (Relation.Unrelated, { Role: ClusterRole.Primary, History.Count: > 1 }) =>
            $"cluster {report.ClusterId:x} was promoted, and this one restored; start this one empty, and run 'veche standby follow --source URLS'",
        (Relation.Unrelated, { Role: ClusterRole.Primary }) => $"cluster {report.ClusterId:x} has lost its copy, and accepts writes; "
            + $"start it empty and run 'veche standby follow --source URLS' there, or 'veche standby forget --standby {report.ClusterId:x}' here",
        (Relation.OtherIsNewer, { Source: { } source }) when report.Problem.Length == 0 =>
            $"cluster {report.ClusterId:x} has seen a later promotion, and follows cluster {source.ClusterId:x}; "
            + "unless this cluster was restored, run 'veche standby follow --source URLS' here, with the URLs of either",
        _ => report.Problem.Length > 0 ? $"standby {report.ClusterId:x} does not follow. Its own status says: {report.Problem}" : null,
    };

    private StandbyStep.Propose MarkNotCompared(StandbyState state, RemoteCluster other) => Propose(state, new StandbyCommand
    {
        SetStandby = new() { Standby = new RemoteCluster(other) { Divergence = RelatedClusters.NotCompared }, OwnClusterId = options.Self().ClusterId },
    });

    private IEnumerable<StandbyStep> Learn(StandbyState state, SourceReport report)
    {
        ulong clusterId = options.Self().ClusterId;
        return store.Standby.Generation != state.Generation ? [] : RelatedClusters.LearnedFrom(store.Standby, clusterId, report)
            .Select(other => Propose(state, new StandbyCommand { SetStandby = new() { Standby = other, OwnClusterId = clusterId } }));
    }
}
