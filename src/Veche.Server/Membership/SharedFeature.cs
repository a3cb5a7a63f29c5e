using Grpc.Core;
using Veche.Replica;

namespace Veche.Server.Membership;

/// <summary>Something that a member must know before another one may use it, because it would be harmed otherwise: a new command, or a new format.</summary>
/// <param name="What">As the message names it.</param>
/// <param name="Level">The first <see cref="MemberVersion.FeatureLevel"/> that knows it.</param>
internal sealed record SharedFeature(string What, int Level)
{
    /// <summary>A member at level 0 stops as soon as the cluster has a member at such an address, and cannot start again.</summary>
    public static SharedFeature SocketFilesBetweenMembers { get; } = new("a peer URL of a socket file (unix://)", 1);

    /// <summary>An older member skips the commands that change the cluster's role, so its state would differ.</summary>
    public static SharedFeature Standby { get; } = new("following a cluster, or being followed,", 3);

    /// <summary>An older leader ignores a gateway's veto, and an older member does not store that leases are open to any keep-alive.</summary>
    public static SharedFeature Cutover { get; } = new("a cutover from etcd", 4);

    /// <summary>An older member refuses such a token. Its state stays equal, so a member that does not answer is no obstacle.</summary>
    public static SharedFeature HashedTokens { get; } = new("logging only the hash of a simple token", 5);

    /// <summary>An older member of a standby would keep the keys.</summary>
    public static SharedFeature DeletedRanges { get; } = new("following a large deletion as a range", 5);

    public bool IsKnownTo(MemberVersion version) => version.FeatureLevel >= Level;

    /// <summary>Null when all others have said that they know it; otherwise who is behind, and what to do.</summary>
    /// <param name="others">Name and version of each other member; without a version when it does not answer.</param>
    public Status? Judge(IEnumerable<(string Name, MemberVersion? Version)> others)
    {
        string[] behind = [.. VersionGate.Obstacles(others, IsKnownTo)
            .Select(static other => other.Version is { } version
                ? $"{other.Member} speaks {version.Etcd} at level {version.FeatureLevel}"
                : $"{other.Member} does not answer")];
        return behind.Length == 0 ? null : new Status(
            StatusCode.FailedPrecondition,
            $"veche: {What} waits until all members have feature level {Level}: {string.Join(", ", behind)}. Update or start these first");
    }
}
