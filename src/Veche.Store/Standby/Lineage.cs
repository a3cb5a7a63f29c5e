using Veche.Api.Replication;

namespace Veche.Store.Standby;

/// <summary>How the epochs of another cluster relate to this cluster's.</summary>
public enum Relation
{
    /// <summary>They have no epoch in common.</summary>
    Unrelated,

    /// <summary>They have the same epochs.</summary>
    Same,

    /// <summary>The other has seen a promotion that this cluster has not.</summary>
    OtherIsNewer,

    /// <summary>This cluster has seen a promotion that the other has not.</summary>
    OtherIsOlder,

    /// <summary>Each has seen a promotion that the other has not. Only forced promotions cause that.</summary>
    Split,
}

/// <summary>Compares two histories of epochs, as PostgreSQL compares timelines.</summary>
/// <param name="Relation">Which is ahead.</param>
/// <param name="ForkRevision">The last revision that both can share; 0 when they are the same or unrelated.</param>
/// <param name="IsForced">One of the other's own epochs began with a forced promotion, so its revisions have a gap.</param>
public readonly record struct Lineage(Relation Relation, long ForkRevision, bool IsForced)
{
    /// <summary>The epochs of a cluster, also of one that has stored none.</summary>
    public static IReadOnlyList<Epoch> HistoryOf(StandbyState? state, ulong clusterId) =>
        state is { History.Count: > 0 } ? state.History : [new Epoch { Id = clusterId }];

    /// <summary>Compares this cluster's epochs with those in another's report.</summary>
    public static Lineage Of(StandbyState own, ulong ownClusterId, SourceReport other)
    {
        IReadOnlyList<Epoch> ours = HistoryOf(own, ownClusterId);
        IReadOnlyList<Epoch> theirs = HistoryOf(other.State, other.ClusterId);
        int common = ours.Zip(theirs).TakeWhile(static pair => pair.First.Id == pair.Second.Id).Count();
        bool isForced = theirs.Skip(common).Any(static epoch => epoch.IsForced);
        Lineage lineage = (common > 0, common < ours.Count, common < theirs.Count) switch
        {
            (false, _, _) => new Lineage(Relation.Unrelated, 0, false),
            (_, false, false) => new Lineage(Relation.Same, 0, false),
            (_, false, true) => new Lineage(Relation.OtherIsNewer, theirs[common].ForkRevision, isForced),
            (_, true, false) => new Lineage(Relation.OtherIsOlder, ours[common].ForkRevision, false),
            (_, true, true) => new Lineage(Relation.Split, Math.Min(ours[common].ForkRevision, theirs[common].ForkRevision), isForced),
        };

        if (!lineage.IsForced)
        {
            return lineage;
        }

        // After a restore, the epochs do not say which revisions the two share.
        bool mayBeAnyClustersFork = theirs.Count > common + 1 || other.State.Source is not null;
        bool hasDiverged = own.Standbys.Any(known => (known.ClusterId == other.ClusterId || mayBeAnyClustersFork) && known.Divergence.Length > 0)
            || other.State.Standbys.Any(known => known.ClusterId == ownClusterId && known.Divergence.Length > 0);

        // A forced promotion compacts, so no hash can be compared. A standby relies only on the promoted cluster itself.
        bool isFollowing = own is { Role: ClusterRole.Standby, NeedsCopy: false, Source.Kind: RemoteCluster.Types.Kind.Veche };
        bool lacksEvidence = isFollowing && (mayBeAnyClustersFork || !HadSameSource(own, ownClusterId, other));
        return hasDiverged || lacksEvidence || HasForgotten(own, other) ? lineage with { ForkRevision = KeyValueStore.FirstRevision } : lineage;
    }

    /// <summary>Standbys learn of each other from their source, which forgets them when it is restored.</summary>
    private static bool HadSameSource(StandbyState own, ulong ownClusterId, SourceReport other) =>
        RelativesOf(own).Contains(other.ClusterId)
        && RelativesOf(other.State).Contains(ownClusterId)
        && other.State.Standbys.All(static known => known.Divergence.Length == 0);

    private static ulong[] RelativesOf(StandbyState state) =>
        [.. state.Standbys.Append(state.Source).OfType<RemoteCluster>().Select(static known => known.ClusterId)];

    /// <summary>
    /// A restore drops a primary's standbys. One that knows neither the other cluster nor any of its relatives may have been restored without any of them
    /// noticing. A cluster that followed an archive has no relatives, and was never known.
    /// </summary>
    private static bool HasForgotten(StandbyState own, SourceReport other)
    {
        ulong[] relatives = RelativesOf(other.State);
        return own.Source is null
            && relatives.Length > 0
            && !own.Standbys.Any(known => known.ClusterId == other.ClusterId || relatives.Contains(known.ClusterId));
    }
}
