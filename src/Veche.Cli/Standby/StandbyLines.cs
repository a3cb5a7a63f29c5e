using Veche.Api.Replication;
using Veche.Cli.Client;
using Veche.Cli.Status;
using Veche.Remote;
using Veche.Server.Standby;
using Veche.Store.Standby;

namespace Veche.Cli.Standby;

/// <summary>A cluster's role and lag in words.</summary>
internal static class StandbyLines
{
    /// <summary>The cluster's role, with its source and lag or with its standbys. Nothing for a cluster that neither follows nor is followed.</summary>
    public static IEnumerable<string> RoleOf(IReadOnlyList<EndpointStatus> statuses) => EndpointStatus.StandbyOf(statuses) switch
    {
        _ when EndpointStatus.AreOfSeveralClusters(statuses) => [],
        null or { State: { Role: ClusterRole.Primary, Standbys.Count: 0 } } => [],
        { Problem.Length: > 0 } status when status.IsPrimary() => [Standbys(status), status.Problem],
        { } status when status.IsPrimary() => [Standbys(status)],
        { State.Source: { } source } status => [$"source: {source.Describe()}", Summary(status)],
        { } status => [Summary(status)],
    };

    public static void Show(Output output, StandbyStatus status, Comparison? comparison = null)
    {
        if (output.Format == OutputFormat.Json)
        {
            output.WriteJson(StandbyShape.Of(status, comparison), OutputJson.Lines.StandbyShape);
            return;
        }

        foreach ((string name, string? value) in Fields(status, comparison).Where(static field => !string.IsNullOrEmpty(field.Value)))
        {
            output.WriteLine($"{name + ":",-11} {value}");
        }
    }

    /// <summary>One line, for progress and for the end of <c>veche status</c>.</summary>
    public static string Summary(StandbyStatus status) => status switch
    {
        _ when status.IsPrimary() => $"primary at revision {Texts.Number(status.Revision)}",
        { Copy: { } copy, Problem.Length: 0 } => $"copying: {Describe(copy)}",
        _ when status.WhyNotFollowing() is { } why => status.Lag is null ? why : $"{why} ({status.Lag.Describe(isStopped: true)})",
        _ => $"standby at revision {Texts.Number(status.Revision)}, {status.Lag.Describe()}",
    };

    public static IEnumerable<string> Problems(StandbyStatus status) => status.GatewayProblems
        .Prepend(status.WriteProblem.Length > 0 ? $"a write failed: {status.WriteProblem}" : string.Empty)
        .Prepend(status.WhyNotFollowing() ?? status.Problem)
        .Where(static problem => problem.Length > 0);

    public static string Standbys(StandbyStatus primary) =>
        $"primary, followed by {string.Join(" and ", primary.State.Standbys.Select(static one => one.Describe() + (one.IsIndirect ? " (indirectly)" : null)))}";

    public static string Describe(Comparison hashes) => hashes.Differences.Count > 0
        ? $"DIFFERENT in {string.Join(", ", hashes.Differences)}. {SourceChecks.ChooseASide}"
        : hashes.SourceHash == hashes.OwnHash
        ? $"equal at revision {Texts.Number(hashes.Revision)}: both have HashKV {Texts.Number(hashes.OwnHash)}, and the same leases, users and roles"
        : $"DIFFERENT at revision {Texts.Number(hashes.Revision)}: the source has HashKV {Texts.Number(hashes.SourceHash)}, this cluster "
            + $"{Texts.Number(hashes.OwnHash)}. {SourceChecks.ChooseASide}";

    private static string Describe(CopyProgress copy) => copy switch
    {
        { LoadedBytes: > 0 } => $"{StatusRows.Bytes(copy.DownloadedBytes)} downloaded, {StatusRows.Bytes(copy.LoadedBytes)} loaded",
        { TotalBytes: > 0 } => $"{StatusRows.Bytes(copy.DownloadedBytes)} of {StatusRows.Bytes(copy.TotalBytes)} downloaded",
        _ => $"{StatusRows.Bytes(copy.DownloadedBytes)} downloaded",
    };

    private static bool IsHolding(Gateway gateway, StandbyState state) => gateway.HeldAttempt != 0 && state.Source?.Kind == RemoteCluster.Types.Kind.Etcd;

    private static IEnumerable<(string Name, string? Value)> Fields(StandbyStatus status, Comparison? comparison) =>
    [
        ("cluster", Texts.Id(status.ClusterId)),
        ("role", status.RoleName()),
        ("source", status.State.Source?.Describe()),
        ("revision", Texts.Number(status.Revision)),
        ("lag", status.State.Source is null ? null : status.Lag?.Describe(isStopped: status.WhyNotFollowing() is not null) ?? "unknown"),
        ("copy", status.Copy is { } copy ? Describe(copy) : null),
        ("promotion", status.State switch
        {
            { Takeover.IsAborting: true } => $"aborted ({status.State.AbortReason}); the source's fence is being lifted",
            { Takeover: not null } => "under way; the source's writes may be paused",
            { YieldedToAttempt: > 0 } => "the source is taking over from this cluster",
            { AbortReason.Length: > 0 } => $"the last attempt was aborted: {status.State.AbortReason}",
            _ => null,
        }),
        .. status.State.Standbys.Select(static standby => (standby.IsIndirect ? "related" : "standby", (string?)standby.Describe())),
        .. status.State.Gateways.Select(gateway => ("gateway", (string?)(gateway.Name + (IsHolding(gateway, status.State) ? ", holding its clients" : null)))),
        ("gateway", status.State is { Source.Kind: RemoteCluster.Types.Kind.Etcd, Gateways.Count: 0 } ? "none is registered" : null),
        .. status.RollbackFiles.Select(static file => ("rollback", (string?)file)),
        .. Problems(status).Select(static problem => ("problem", (string?)problem)),
        ("verified", comparison is null ? null : Describe(comparison)),
    ];
}
