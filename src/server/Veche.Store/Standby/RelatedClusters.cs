using Veche.Api.Replication;

namespace Veche.Store.Standby;

/// <summary>Keeps at most one cluster of a chain or fan writable. Each learns of all others, and a primary compares its epochs with theirs.</summary>
internal static class RelatedClusters
{
    /// <summary>A restored cluster does not know that it was. So it takes another's revisions for its own only after that one has compared them.</summary>
    internal const string NotCompared = "the two have not been compared yet";

    /// <summary>
    /// The command by which a cluster without a source gives way to another one; null when it may accept writes. It follows a longer history. Of two
    /// primaries whose histories branch, one is fenced and keeps its data, so that the operator can still choose either.
    /// </summary>
    public static StandbyCommand? GiveWay(StandbyState state, ulong clusterId, RemoteCluster other, SourceReport report)
    {
        // Never to a standby: its chain may lead back to this cluster, which has lost its epochs in a restore. Following it would leave no primary.
        if (report.ClusterId != other.ClusterId || report.State.Source is not null)
        {
            return null;
        }

        Lineage lineage = Lineage.Of(state, clusterId, report);
        return lineage.Relation switch
        {
            Relation.OtherIsNewer => new StandbyCommand { Follow = SourceChecks.Supersede(state, clusterId, AddressOf(other), lineage) },
            Relation.Split when report.State.Role == ClusterRole.Primary && RankOf(report.State).CompareTo(RankOf(state)) > 0 =>
                new StandbyCommand { Fence = new() },

            // This cluster was restored, and the operator has chosen the standby that noticed.
            Relation.Unrelated when report.State is { Role: ClusterRole.Primary, History.Count: > 1 } && state.History.Count == 1 && other.Divergence.Length > 0 =>
                new StandbyCommand { Fence = new() },
            _ => null,
        };
    }

    /// <summary>A member that gave way at its start refuses clients until this holds, also while its cluster has no quorum to record anything.</summary>
    public static bool HasGivenWay(StandbyState atStart, StandbyState now) =>
        atStart.Generation != now.Generation && (now.Role != ClusterRole.Primary || !atStart.History.Equals(now.History));

    /// <summary>
    /// The command that must precede a forced promotion; null for none. A promoted cluster lists its source as one that it agrees with, which is wrong while
    /// a copy of that source is pending.
    /// </summary>
    internal static StandbyCommand? BeforeFailover(StandbyState state) =>
        state is { NeedsCopy: true, Role: not ClusterRole.Copying, Source.Kind: RemoteCluster.Types.Kind.Veche, Standbys.Count: < RoleChanges.MaxStandbys }
            ? new StandbyCommand { SetStandby = new() { Standby = new RemoteCluster(AddressOf(state.Source)) { Divergence = NotCompared } } }
            : null;

    /// <summary>Without what one cluster has noted about the other.</summary>
    internal static RemoteCluster AddressOf(RemoteCluster remote) =>
        new() { Kind = remote.Kind, ClusterId = remote.ClusterId, Endpoints = { remote.Endpoints } };

    /// <summary>
    /// The entries of the list of standbys that a report adds or corrects. A standby takes over its source's whole list. A primary takes only direct links,
    /// so that a cluster which the operator has forgotten does not come back from those lists.
    /// </summary>
    internal static IEnumerable<RemoteCluster> LearnedFrom(StandbyState state, ulong clusterId, SourceReport report)
    {
        bool isStandby = state.Source is not null;

        // A standby keeps a place for its source, which it lists once it is promoted.
        int free = RoleChanges.MaxStandbys - state.Standbys.Count - (isStandby ? 1 : 0);
        foreach (RemoteCluster? named in report.State.Standbys.Where(one => isStandby || !one.IsIndirect).Prepend(report.State.Source).DistinctBy(IdOf))
        {
            if (named is not { Kind: RemoteCluster.Types.Kind.Veche } || named.ClusterId == clusterId || named.ClusterId == report.ClusterId)
            {
                continue;
            }

            RemoteCluster? known = state.Standbys.FirstOrDefault(one => one.ClusterId == named.ClusterId);
            var entry = new RemoteCluster(AddressOf(named)) { IsIndirect = true, Divergence = isStandby ? named.Divergence : NotCompared };
            if (known is null ? free-- > 0 : isStandby && known.IsIndirect && !known.Equals(entry))
            {
                yield return entry;
            }
        }

        // Each link of its chain has been compared, up to this cluster.
        var itself = new RemoteCluster { ClusterId = report.ClusterId, Endpoints = { report.Endpoints }, IsIndirect = true };
        if (!isStandby && report.State.Source is { } source && source.ClusterId != clusterId && report.Upstream.Contains(clusterId)
            && report.State.History.Equals(state.History) && report.Endpoints.Count > 0 && !state.Standbys.Contains(itself))
        {
            yield return itself;
        }
    }

    private static ulong? IdOf(RemoteCluster? remote) => remote?.ClusterId;

    /// <summary>More failovers win, then the one that kept more revisions. A switchover does not change that order, so the two sides agree.</summary>
    private static (int, long, ulong, ulong) RankOf(StandbyState state)
    {
        Epoch last = state.History.LastOrDefault(static epoch => epoch.IsForced) ?? state.History[0];
        return (state.History.Count(static epoch => epoch.IsForced), last.ForkRevision, last.Id, state.History[^1].Id);
    }
}
