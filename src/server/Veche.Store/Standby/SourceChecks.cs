using Veche.Api.Replication;
using static Veche.Api.Replication.StandbyCommand.Types;

namespace Veche.Store.Standby;

/// <summary>Decides from a source's report whether a cluster may follow it. Each message says what the operator can do.</summary>
internal static class SourceChecks
{
    /// <summary>What to do when the two clusters differ. The standby may have the only good copy.</summary>
    public const string ChooseASide = "If the source has lost data, 'veche standby promote --force' keeps this cluster's. "
        + "If it was restored on purpose, 'veche standby follow --copy-again' discards this cluster's";

    internal const string HistoryDiffers = $"the source's history differs from this cluster's. {ChooseASide}";

    /// <summary>Judges an operator's wish to follow a source.</summary>
    /// <param name="own">This cluster's report to <paramref name="request"/>.</param>
    /// <param name="request">Asks after this cluster's revision.</param>
    /// <param name="source">Where the source is. With <see cref="RemoteCluster.MayReplace"/> when the operator has named its cluster id for a new copy.</param>
    /// <param name="report">The source's report to the same request.</param>
    /// <param name="copiesAgain">The operator allows a standby's data to be replaced.</param>
    /// <returns>The command, or why there is none.</returns>
    public static (Follow? Command, string? Problem) Admit(SourceReport own, FetchRequest request, RemoteCluster source, SourceReport report, bool copiesAgain)
    {
        StandbyState state = own.State;

        // The members then save what the new copy replaces. A superseded cluster knows its fork, and saves from there.
        var follow = new Follow { Source = new(source) { MayReplace = copiesAgain }, CheckedRevision = request.After, NeedsCopy = copiesAgain };
        if (report.ClusterId == own.ClusterId)
        {
            return (null, $"the source has this cluster's own id, {own.ClusterId:x}; name the other cluster, or give this one another --initial-cluster-token");
        }

        if ((state.Takeover is not null ? "a promotion is under way; wait for its outcome" : HasNoData(report)) is { } busy)
        {
            return (null, busy);
        }

        if (report.State?.Source is { } next && report.Upstream.Prepend(next.ClusterId).Contains(own.ClusterId) && state.Source?.ClusterId != report.ClusterId)
        {
            return (null, "the source follows this cluster; to swap their roles, run 'veche standby promote' there");
        }

        int others = report.State?.Standbys.Append(report.State.Source).Count(known => known is not null && known.ClusterId != own.ClusterId) ?? 0;
        if (others >= RoleChanges.MaxStandbys)
        {
            return (null, $"the source knows {others} other clusters, which is the limit; remove one with 'veche standby forget --standby ID' there");
        }

        bool isEmpty = state is { Role: ClusterRole.Primary, History.Count: <= 1, Standbys.Count: 0 } && request.After == KeyValueStore.FirstRevision;
        if (isEmpty || state is { Role: ClusterRole.Copying, History.Count: 0 })
        {
            return (follow, null);
        }

        Lineage lineage = Lineage.Of(state, own.ClusterId, report);
        if (lineage.Relation == Relation.OtherIsNewer || (lineage.Relation == Relation.Split && copiesAgain))
        {
            // If either cluster was restored, this one may have the only copy of revisions below the fork.
            bool isStandby = state is { Role: ClusterRole.Standby, Source: not null };
            if (copiesAgain ? isStandby || lineage.Relation == Relation.OtherIsNewer : isStandby && state.Source!.Divergence.Length > 0)
            {
                lineage = lineage with { ForkRevision = KeyValueStore.FirstRevision };
            }

            Follow superseded = Supersede(state, own.ClusterId, new RemoteCluster(source) { MayReplace = lineage.Relation == Relation.Split }, lineage);
            superseded.NeedsCopy |= copiesAgain;
            return (superseded, null);
        }

        // It would forget the attempt, and not resume after an abort. Then each cluster would be the other's standby.
        if (state.YieldedToAttempt != 0 && (copiesAgain || report.ClusterId != state.Source.ClusterId))
        {
            return (null, "this cluster has yielded to its standby, and does not know the outcome yet; wait for that");
        }

        // A snapshot has no epochs, and the guides prescribe a new cluster id for its restore. A mistyped address must not replace the data.
        bool isSameSource = report.ClusterId == state.Source?.ClusterId;
        bool isMeant = state.Source is { } present && (isSameSource || source.MayReplace || present.Endpoints.Intersect(source.Endpoints).Any());
        if (copiesAgain && isMeant && lineage.Relation is Relation.Unrelated or Relation.OtherIsOlder)
        {
            return (follow, null);
        }

        if (isSameSource && !copiesAgain && state.Source!.Divergence.Length > 0)
        {
            return (null, state.Source.Divergence);
        }

        own = new SourceReport(own) { Revision = request.After };
        string? problem = state.Role == ClusterRole.Primary || state.Source is null
            ? lineage.Relation == Relation.Unrelated
                ? $"this cluster has data or standbys of its own (revision {request.After}); start a standby with empty data directories"
                : Unfit(lineage, report) ?? "the source has not been promoted, so this cluster is still the primary; run 'veche standby promote' there"
            : Unfit(lineage, report) ?? (copiesAgain || state.Role != ClusterRole.Standby ? null : CannotContinue(own, report));
        return problem is null ? (follow, null) : (null, problem);
    }

    /// <summary>The command by which a cluster follows one that has seen a later promotion.</summary>
    internal static Follow Supersede(StandbyState state, ulong clusterId, RemoteCluster source, Lineage lineage) => new()
    {
        Source = source,
        IsSuperseded = true,
        RollbackAfter = state.NeedsCopy && KeyValueStore.SavesAfter(state) is { } pending ? Math.Min(pending, lineage.ForkRevision) : lineage.ForkRevision,
        NeedsCopy = lineage.IsForced || lineage.Relation == Relation.Split || state.NeedsCopy,
        History = { Lineage.HistoryOf(state, clusterId) },
    };

    internal static string? WrongCluster(RemoteCluster source, SourceReport report) => report.ClusterId == source.ClusterId
        ? null
        : $"{string.Join(",", source.Endpoints)} is cluster {report.ClusterId:x} now, not {source.ClusterId:x}; "
            + $"correct the endpoints with 'veche standby follow --source URLS'. {ChooseASide}";

    internal static string? HasNoData(SourceReport report) => report.State?.Role switch
    {
        ClusterRole.Copying => "the source is itself a standby that is still copying; wait, or follow the primary",
        ClusterRole.Fenced => "the source has been replaced by another primary; wait until it has copied that one, or follow that one",
        _ => null,
    };

    internal static string? Unfit(Lineage lineage, SourceReport report) => lineage.Relation switch
    {
        Relation.Unrelated => $"cluster {report.ClusterId:x} is not the source of this cluster's data; name the right one. {IfRestored(report)}",
        Relation.OtherIsOlder => $"cluster {report.ClusterId:x} has not seen the promotion at revision {lineage.ForkRevision}; "
            + $"it must follow the new primary. {IfRestored(report)}",
        Relation.Split => $"this cluster and cluster {report.ClusterId:x} descend from different promotions, and differ after revision {lineage.ForkRevision}; "
            + "run 'veche standby follow --copy-again --source URLS' at the one to give up, with the other's URLs, which saves its writes in rollback files",
        _ => null,
    };

    private static string IfRestored(SourceReport report) => "If it is the restored source, 'veche standby promote --force' keeps this cluster's data, and "
        + $"'veche standby follow --copy-again --source-cluster-id {report.ClusterId:x}', with --source if that has changed, moves it to rollback files";

    /// <summary>Why the source's next revision does not follow this cluster's; null when it does.</summary>
    internal static string? CannotContinue(SourceReport own, SourceReport report) =>
        report.Revision < own.Revision
            ? $"the source was found at revision {report.Revision}, behind this cluster's {own.Revision}. {ChooseASide}"
        : report.IsCompacted
            ? $"the source has compacted its history through revision {report.CompactRevision}, past this cluster's {own.Revision}; "
                + "'veche standby follow --copy-again' replaces the data here"
        : own.Fingerprint != 0 && report.Fingerprint != 0 && own.Fingerprint != report.Fingerprint ? HistoryDiffers

        // etcd does not show a compaction at the first revision.
        : Math.Max(report.CompactRevision, KeyValueStore.FirstRevision) < own.CompactRevision
            ? $"the source was found compacted through revision {report.CompactRevision}, behind this cluster's {own.CompactRevision}. {ChooseASide}"
        : null;
}
