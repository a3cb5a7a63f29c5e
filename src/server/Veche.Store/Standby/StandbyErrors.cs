using Veche.Api.Replication;

namespace Veche.Store.Standby;

/// <summary>What the store refuses because of the cluster's role.</summary>
internal static class StandbyErrors
{
    /// <summary>A write, a keep-alive or a linearizable read at a cluster that is not the primary.</summary>
    public static readonly StoreError NotPrimary = Refusal(
        "this cluster is a standby or is fenced, and serves no writes, keep-alives or linearizable reads; use the primary ('veche standby status' names it)");

    /// <summary>A read while the copy is incomplete.</summary>
    public static readonly StoreError Copying = Refusal("this cluster is still copying its source; 'veche standby status' shows the progress");

    /// <summary>A read at a superseded primary.</summary>
    public static readonly StoreError Fenced = Refusal(
        "another cluster has replaced this one as the primary, and lacks its last revisions; use the primary ('veche standby status' names it)");

    /// <summary>The state has changed since the command was decided.</summary>
    public static readonly StoreError Outdated = Refusal("the cluster's role or revision has changed meanwhile; look at 'veche standby status', and retry");

    /// <summary>The source's revision does not follow from this cluster's state.</summary>
    public static readonly StoreError Diverged = Refusal(SourceChecks.HistoryDiffers);

    /// <summary>A demotion of a cluster that is not the primary of the standby's epoch.</summary>
    public static readonly StoreError CannotDemote = Refusal(
        "the source is not the primary that this standby has followed, or is yielding to another standby; see 'veche standby status' at the source");

    /// <summary>A promotion while a gateway may still send writes to etcd.</summary>
    public static readonly StoreError GatewayNotHeld = Refusal("a gateway has not held its clients; start it, or remove it with 'veche standby forget'");

    /// <summary>More standbys or gateways than the limit.</summary>
    public static readonly StoreError TooMany = Refusal(
        $"a cluster has at most {RoleChanges.MaxStandbys} standbys and {RoleChanges.MaxGateways} gateways; remove one with 'veche standby forget'");

    /// <summary>True for the errors that mean: ask the primary.</summary>
    public static bool IsWrongCluster(StoreError error) => error == NotPrimary || error == Copying || error == Fenced;

    /// <summary>Why a cluster in a role shows no keys; null when it does.</summary>
    public static StoreError? OfReads(ClusterRole role) => role switch
    {
        ClusterRole.Copying => Copying,
        ClusterRole.Fenced => Fenced,
        _ => null,
    };

    private static StoreError Refusal(string text) => new(StoreErrorCode.FailedPrecondition, $"veche: {text}");

    internal static StoreError RevisionTooLarge(long revision, long maxBytes) => new(
        StoreErrorCode.ResourceExhausted,
        FormattableString.Invariant($"veche: the events of revision {revision} take more than {maxBytes} bytes: ")
        + "upgrade and start every member of the standby, or raise --veche-client-memory-bytes at the source");
}
