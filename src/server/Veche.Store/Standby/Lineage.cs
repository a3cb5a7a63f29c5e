using Veche.Api.Replication;

namespace Veche.Store.Standby;

/// <summary>How the epochs of another cluster relate to this cluster's.</summary>
internal enum Relation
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
internal readonly record struct Lineage(Relation Relation, long ForkRevision, bool IsForced)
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

        // A restored cluster uses its revisions again in the same epoch, and a forced promotion compacts, so no hash can be compared.
        // The fork counts only if the promoted cluster itself vouches for it.
        bool isPromotedItself = theirs.Count == common + 1 && other.State.Source is null;
        RemoteCluster[] links =
            [.. own.Standbys.Where(known => known.ClusterId == other.ClusterId), .. other.State.Standbys.Where(known => known.ClusterId == ownClusterId)];

        // A link that is direct at only one end is outdated: one of the two has moved to another source, and may have copied that.
        bool mayDiffer = links.Any(link => link.Divergence.Length > 0 || link.IsIndirect != links[0].IsIndirect);
        bool hasEvidence = (lineage.Relation, own) switch
        {
            (Relation.Split, _) => ours.Count == common + 1 && HadSameSource(own, ownClusterId, other),

            // A restore drops a primary's standbys. A cluster that followed an archive has no relatives, and was never listed.
            (_, { Source: null }) => links.Length == 2 || RelativesOf(other.State).Length == 0,

            // The evidence for a pending copy was checked when the cluster turned to that source.
            _ => own.Source.Kind != RemoteCluster.Types.Kind.Veche || (own.NeedsCopy && own.Source.ClusterId == other.ClusterId)
                || HadSameSource(own, ownClusterId, other),
        };
        return isPromotedItself && hasEvidence && !mayDiffer ? lineage : lineage with { ForkRevision = KeyValueStore.FirstRevision };
    }

    /// <summary>Standbys learn of each other from their source, which forgets them when it is restored.</summary>
    private static bool HadSameSource(StandbyState own, ulong ownClusterId, SourceReport other) =>
        RelativesOf(own).Contains(other.ClusterId)
        && RelativesOf(other.State).Contains(ownClusterId)
        && other.State.Standbys.All(static known => known.Divergence.Length == 0);

    private static ulong[] RelativesOf(StandbyState state) =>
        [.. state.Standbys.Append(state.Source).OfType<RemoteCluster>().Select(static known => known.ClusterId)];
}
