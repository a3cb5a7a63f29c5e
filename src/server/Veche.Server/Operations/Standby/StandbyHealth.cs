using System.Globalization;
using Veche.Api.Replication;

namespace Veche.Server.Standby;

/// <summary>Judges a <see cref="StandbyStatus"/>. The commands, the probes, the metrics and the dashboard all use these verdicts.</summary>
internal static class StandbyHealth
{
    public const long MaxSilenceMs = Store.Standby.StandbyDriver.MaxSilenceMs;

    /// <summary>As in the alert VecheStandbyBehind. An archive is written at intervals, so its standby is always older.</summary>
    private const long MaxAgeMs = 30_000;
    private const long MaxArchiveAgeMs = 300_000;

    /// <summary>True as well for a server that knows no roles, whose status is null.</summary>
    public static bool IsPrimary(this StandbyStatus? status) => status?.State is null or { Role: ClusterRole.Primary };

    /// <summary>primary, copying, standby or fenced. A cluster that an operator has fenced follows no source, so it is not called a standby.</summary>
    public static string RoleName(this StandbyStatus? status) => status?.State switch
    {
        null or { Role: ClusterRole.Primary } => "primary",
        { Role: ClusterRole.Copying } => "copying",
        { Role: ClusterRole.Standby, Source: not null } => "standby",
        _ => "fenced",
    };

    /// <summary>Why a cluster that refuses writes is not a working standby either. Null for a standby that follows, and for a primary.</summary>
    public static string? WhyNotFollowing(this StandbyStatus? status) => status switch
    {
        null or { State: null or { Role: ClusterRole.Primary } } => null,
        { State.Role: ClusterRole.Fenced } => $"fenced: another cluster has taken over, and this one will copy it{Cause(status)}",
        { State.Source: null, IsBroken: true } => $"fenced until `veche standby fence --lift`{Cause(status)}",
        { State.Source: null } => "an operator has fenced the cluster: `veche standby fence --lift` allows writes again",
        { State.Role: ClusterRole.Copying } or { State.NeedsCopy: true } => $"the copy of the source is not complete{Cause(status)}",
        { Problem.Length: > 0 } => $"the standby does not follow{Cause(status)}",
        { Lag: null } => "the standby has not heard from its source since this member started",
        { Lag.ContactMs: > MaxSilenceMs } => $"the standby has not heard from its source for {Seconds(status.Lag.ContactMs)}",
        _ => null,
    };

    /// <summary>The same, and at a primary: why a standby has stopped, or which other cluster accepts writes too.</summary>
    public static string? WhyUnhealthy(this StandbyStatus? status) => status.WhyNotFollowing() ?? (status is { IsBroken: true } ? status.Problem : null);

    public static bool IsEqual(this Comparison comparison) => comparison.SourceHash == comparison.OwnHash && comparison.Differences.Count == 0;

    /// <summary>A standby that follows and has nothing wrong but its lag.</summary>
    public static bool IsFarBehind(this StandbyStatus status) =>
        status.Lag is { HasAgeMs: true } lag && lag.AgeMs > (status.State?.Source?.Kind == RemoteCluster.Types.Kind.Archive ? MaxArchiveAgeMs : MaxAgeMs);

    /// <summary>Such as "12 revisions and 0.3 s behind".</summary>
    /// <param name="lag">Null when it is not known.</param>
    /// <param name="isStopped">The standby does not follow, so the source may have gone on since.</param>
    public static string Describe(this Lag? lag, bool isStopped = false) => lag switch
    {
        null => "lag unknown",
        _ when isStopped || lag.ContactMs > MaxSilenceMs => $"{Revisions(lag.Revisions)} behind at the last contact, {Seconds(lag.ContactMs)} ago",
        { HasAgeMs: true } => $"{Revisions(lag.Revisions)} and {Seconds(lag.AgeMs)} behind",
        _ => $"{Revisions(lag.Revisions)} behind, age unknown",
    };

    /// <summary>Such as "etcd cluster 8e9e05c52164694d at http://10.0.0.1:2379".</summary>
    public static string Describe(this RemoteCluster cluster)
    {
        string kind = cluster.Kind switch
        {
            RemoteCluster.Types.Kind.Etcd => "etcd cluster",
            RemoteCluster.Types.Kind.Archive => "the archive of cluster",
            _ => "cluster",
        };
        return string.Create(CultureInfo.InvariantCulture, $"{kind} {cluster.ClusterId:x} at {string.Join(',', cluster.Endpoints)}");
    }

    public static string Revisions(long count) => string.Create(CultureInfo.InvariantCulture, $"{count:#,0} revision{(count == 1 ? null : "s")}");

    public static string Seconds(long ms) => string.Create(CultureInfo.InvariantCulture, $"{ms / 1000.0:#,0.0##} s");

    private static string Cause(StandbyStatus status) => status.Problem.Length > 0 ? $": {status.Problem}" : string.Empty;
}
