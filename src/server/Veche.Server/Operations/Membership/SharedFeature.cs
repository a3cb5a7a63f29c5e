using Grpc.Core;
using Veche.Replica;

namespace Veche.Server.Membership;

/// <summary>Something that a member must know before another one may use it, because it would be harmed otherwise: a new command, or a new format.</summary>
/// <param name="What">As the message names it.</param>
/// <param name="Level">The first <see cref="MemberVersion.FeatureLevel"/> that knows it.</param>
internal sealed record SharedFeature(string What, int Level)
{
    /// <summary>Null when all others have said that they know it; otherwise who is behind, and what to do.</summary>
    /// <param name="others">Name and version of each other member; without a version when it does not answer.</param>
    public Status? Judge(IEnumerable<(string Name, MemberVersion? Version)> others)
    {
        string[] behind = [.. VersionGate.Obstacles(others, version => version.FeatureLevel >= Level)
            .Select(static other => other.Version is { } version
                ? $"{other.Member} runs Veche {version.Veche} at level {version.FeatureLevel}"
                : $"{other.Member} does not answer")];
        return behind.Length == 0 ? null : new Status(
            StatusCode.FailedPrecondition,
            $"veche: {What} waits until all members have feature level {Level}: {string.Join(", ", behind)}. Update or start these first");
    }
}
