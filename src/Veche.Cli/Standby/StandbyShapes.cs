using Veche.Api.Replication;
using Veche.Remote;
using Veche.Server.Standby;

namespace Veche.Cli.Standby;

/// <summary>A cluster's role and lag, as JSON.</summary>
internal sealed record StandbyShape(
    string ClusterId,
    string Role,
    bool Writable,
    bool Following,
    long Revision,
    string? Problem,
    RemoteShape? Source,
    LagShape? Lag,
    CopyShape? Copy,
    string? Takeover,
    string? AbortReason,
    IEnumerable<RemoteShape> Standbys,
    IEnumerable<string> Gateways,
    IEnumerable<string> RollbackFiles)
{
    public ComparisonShape? Comparison { get; init; }

    public static StandbyShape Of(StandbyStatus status, Comparison? comparison = null) => new(
        Texts.Id(status.ClusterId),
        status.RoleName(),
        status.IsPrimary() && status.WriteProblem.Length == 0,
        !status.IsPrimary() && status.WhyNotFollowing() is null,
        status.Revision,
        StandbyLines.Problems(status).FirstOrDefault(),
        status.State.Source is { } source ? RemoteShape.Of(source) : null,
        status.Lag is { } lag ? new LagShape(lag.SourceRevision, lag.Revisions, lag.HasAgeMs ? lag.AgeMs / 1000.0 : null, lag.ContactMs / 1000.0) : null,
        status.Copy is { } copy ? new CopyShape(copy.DownloadedBytes, copy.TotalBytes == 0 ? null : copy.TotalBytes, copy.LoadedBytes) : null,
        status.State.Takeover is { } takeover ? (takeover.IsAborting ? "aborting" : "running") : null,
        NullIfEmpty(status.State.AbortReason),
        status.State.Standbys.Where(static other => !other.IsIndirect).Select(RemoteShape.Of),
        status.State.Gateways.Select(static gateway => gateway.Name),
        status.RollbackFiles)
    {
        Comparison = ComparisonShape.Of(comparison),
    };

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;
}

/// <summary>Another cluster, as JSON.</summary>
internal sealed record RemoteShape(string Kind, string ClusterId, IEnumerable<string> Endpoints)
{
    public static RemoteShape Of(RemoteCluster cluster) => new(cluster.Kind.ToString().ToLowerInvariant(), Texts.Id(cluster.ClusterId), cluster.Endpoints);
}

/// <summary>How far a standby is behind, as JSON.</summary>
internal sealed record LagShape(long SourceRevision, long Revisions, double? Seconds, double SecondsSinceContact);

/// <summary>How far a copy is, as JSON.</summary>
internal sealed record CopyShape(long DownloadedBytes, long? TotalBytes, long LoadedBytes);

/// <summary>The hashes of both clusters at one revision, as JSON.</summary>
internal sealed record ComparisonShape(
    bool Equal, long Revision, long CompactRevision, uint SourceHash, uint OwnHash, long HashMs, IEnumerable<string> Differences)
{
    public static ComparisonShape? Of(Comparison? hashes) => hashes is null ? null
        : new(hashes.IsEqual(), hashes.Revision, hashes.CompactRevision, hashes.SourceHash, hashes.OwnHash, hashes.HashMs, hashes.Differences);
}

/// <summary>How a promotion ended, as JSON.</summary>
/// <param name="Outcome">promoted, was-primary, dry-run, aborted, refused or unknown.</param>
/// <param name="Writable">this, source, both or unknown.</param>
/// <param name="Message">The same in words.</param>
internal sealed record PromotionShape(string Outcome, string Writable, string Message)
{
    public long? PauseMs { get; init; }

    public long? SkippedRevisions { get; init; }

    public IEnumerable<string> Warnings { get; init; } = [];

    public StandbyShape? Status { get; init; }
}
