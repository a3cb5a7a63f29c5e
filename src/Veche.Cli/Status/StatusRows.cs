using System.Globalization;
using Spectre.Console;
using Veche.Cli.Client;
using Veche.Cli.Standby;
using Veche.Remote;

namespace Veche.Cli.Status;

/// <summary>One line about a member; numbers are null where it says nothing.</summary>
internal sealed record StatusRow(
    string Endpoint,
    string Name,
    string Id,
    string Version,
    string Role,
    ulong? Term,
    ulong? Commit,
    ulong? Applied,
    ulong? Lag,
    string Size,
    string Health,
    string Latency)
{
    /// <summary>Who should rather lead; null where the server does not say.</summary>
    public int? Priority { get; init; }

    /// <summary>Veche's own version; null where the server does not say.</summary>
    public string? VecheVersion { get; init; }

    /// <summary>Null where the server does not say.</summary>
    public long? FeatureLevel { get; init; }

    public long? SizeBytes { get; init; }

    public double? LatencyMs { get; init; }

    /// <summary>What the leader has and this member's disk lacks; null where no leader says.</summary>
    public FollowerLagShape? ReplicationLag { get; init; }

    /// <summary>The cluster's role and lag as this member sees them; null in a cluster that has neither followed nor been followed.</summary>
    public StandbyShape? Standby { get; init; }
}

internal sealed record FollowerLagShape(long Entries, long Bytes, double Seconds, bool IsConfirmed)
{
    public static FollowerLagShape? Of(EndpointStatus member, IEnumerable<EndpointStatus> statuses) =>
        member.LagAmong(statuses) is { } lag ? new FollowerLagShape(lag.Entries, lag.Bytes, Math.Round(lag.Seconds, 3), lag.IsConfirmed) : null;

    public override string ToString() => IsConfirmed
        ? string.Create(CultureInfo.InvariantCulture, $"{Entries} {(Entries == 1 ? "entry" : "entries")}, {StatusRows.Bytes(Bytes)}, {Seconds:0.0} s")
        : string.Create(CultureInfo.InvariantCulture, $"at least {Seconds:0.0} s (it has confirmed no entry to this leader)");
}

/// <summary>Statuses as lines and tables.</summary>
internal static class StatusRows
{
    private static readonly string[] Columns =
    [
        "endpoint", "name", "id", "version", "role", "priority", "term", "commit", "applied", "lag", "size", "answer", "health"
    ];

    /// <summary>What goes first where there is no room.</summary>
    private static readonly string[] Expendable = ["answer", "priority", "id", "size", "applied", "version", "commit", "term", "lag"];

    public static IReadOnlyList<StatusRow> ToRows(IReadOnlyList<EndpointStatus> statuses)
    {
        ulong newest = statuses.Max(static status => status.Response?.RaftIndex ?? 0);
        return [.. statuses.Select(status => ToRow(status, newest) with { ReplicationLag = FollowerLagShape.Of(status, statuses) })];
    }

    /// <param name="rows">The members.</param>
    /// <param name="width">Columns of the terminal.</param>
    public static FittingTable ToTable(IReadOnlyList<StatusRow> rows, int width) => FittingTable.Of(
        Columns,
        rows.Select(static row => (string[])[
            Markup.Escape(row.Endpoint), Markup.Escape(row.Name), row.Id, row.Version, RoleMarkup(row.Role), Number(row.Priority), Number(row.Term),
            Number(row.Commit), Number(row.Applied), Number(row.Lag), row.Size, row.Latency, HealthMarkup(row.Health)]),
        Expendable,
        width);

    /// <summary>etcdctl's columns.</summary>
    public static string ToLine(EndpointStatus status) => status.Response is { } response
        ? string.Create(CultureInfo.InvariantCulture, $"{status.Endpoint}, {Texts.Id(response.Header.MemberId)}, {response.Version}, {Bytes(response.DbSize)}, {Truth(status.IsLeader)}, {Truth(response.IsLearner)}, {response.RaftTerm}, {response.RaftIndex}, {response.RaftAppliedIndex}, {string.Join(' ', response.Errors)}")
        : $"{status.Endpoint}, {status.Error}";

    public static string RoleMarkup(string role) => role == "leader" ? "[bold green]leader[/]" : role;

    public static string HealthMarkup(string health) => health == "healthy" ? "[green]healthy[/]" : $"[red]{Markup.Escape(health)}[/]";

    public static string Bytes(long bytes) => bytes switch
    {
        >= 1 << 30 => string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 30):0.0} GiB"),
        >= 1 << 20 => string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 20):0.0} MiB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1024.0:0.0} KiB"),
    };

    private static string HealthOf(EndpointStatus status) =>
        !status.IsStray ? status.Problem ?? RoleProblemOf(status) ?? "healthy"
        : status.Response is null ? $"not the address of a member: {status.Problem}"
        : "not a member of this cluster";

    /// <summary>In a word or two: it is the same at all members, and the lines below the table give the cause.</summary>
    private static string? RoleProblemOf(EndpointStatus status) =>
        status.More is not { RoleProblem.Length: > 0 } more ? null : more.Role == "standby" ? "not following" : more.Role;

    private static string Truth(bool value) => value ? "true" : "false";

    private static string Number<T>(T? value)
        where T : struct, IFormattable => value?.ToString(null, CultureInfo.InvariantCulture) ?? "-";

    private static StatusRow ToRow(EndpointStatus status, ulong newest)
    {
        string name = status.Member is { Name.Length: > 0 } member ? member.Name : "-";
        string id = status.MemberId is { } known ? Texts.Id(known) : "-";
        if (status.Response is not { } response)
        {
            return new StatusRow(status.Endpoint, name, id, "-", "-", null, null, null, null, "-", HealthOf(status), "-");
        }

        string role = status.IsLeader ? "leader" : response.IsLearner ? "learner" : status.View is { IsWitness: true } ? "witness" : "follower";
        return new StatusRow(
            status.Endpoint,
            name,
            id,
            response.Version,
            role,
            response.RaftTerm,
            response.RaftIndex,
            response.RaftAppliedIndex,
            newest - Math.Min(newest, response.RaftAppliedIndex),
            Bytes(response.DbSize),
            HealthOf(status),
            string.Create(CultureInfo.InvariantCulture, $"{status.Took.TotalMilliseconds:0.0} ms"))
        {
            Priority = status.View is { IsLearner: false, IsWitness: false } view ? view.Priority : null,
            VecheVersion = status.More?.VecheVersion,
            FeatureLevel = status.More?.FeatureLevel,
            Standby = status.More?.Standby is { } standby ? StandbyShape.Of(standby) : null,
            SizeBytes = response.DbSize,
            LatencyMs = Math.Round(status.Took.TotalMilliseconds, 3),
        };
    }
}
