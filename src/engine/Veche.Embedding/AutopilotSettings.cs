using Veche.Hosting;
using Veche.Replica.Autopilot;

namespace Veche.Embedding;

/// <summary>
/// Settings of autopilot, which forms a cluster and keeps it at a target size. Off unless <see cref="Size"/> is set. Changes of size, seeds and
/// <see cref="ReplaceAfter"/> in the application's configuration take effect without a restart.
/// </summary>
public sealed class AutopilotSettings
{
    /// <summary>The target number of voters, from 1 to 9. Default 0: autopilot is off.</summary>
    public int Size { get; set; }

    /// <summary>Where members and spares listen, such as <c>orders-0.peers:7000</c>. Each address of a DNS name is asked.</summary>
    public IList<string> Seeds { get; set; } = [];

    /// <summary>Where the others reach this process. Default: its address in <see cref="ReplicaSettings.Members"/>.</summary>
    public string? Address { get; set; }

    /// <summary>The zone of this process, up to 64 characters. Autopilot spreads the voters over the zones. Default null: unknown.</summary>
    public string? Zone { get; set; }

    /// <summary>How long a member may be silent before a spare replaces it. Default 10 minutes.</summary>
    public TimeSpan ReplaceAfter { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>Allows autopilot without mutual TLS. Any process that answers at a seed address can then become a member. Default false.</summary>
    public bool AllowsUnauthenticatedPeers { get; set; }

    internal bool IsOn => Size != 0 || Seeds.Count > 0;

    /// <exception cref="ArgumentException">Names the invalid setting.</exception>
    internal AutopilotOptions ToOptions(ReplicaSettings replica)
    {
        const string Section = nameof(ReplicaSettings.Autopilot);
        ReplicaSettings.Check(Size is > 0 and <= AutopilotOptions.MaxSize, $"{Section}:{nameof(Size)} is {Size}; it goes from 1 to {AutopilotOptions.MaxSize}.");
        ReplicaSettings.Check(
            Seeds.Count is > 0 and <= AutopilotOptions.MaxSeeds,
            $"{Section}:{nameof(Seeds)} has {Seeds.Count} entries. List 1 to {AutopilotOptions.MaxSeeds}, such as {Section}:{nameof(Seeds)}:0 = peers:7000.");
        ReplicaSettings.Check(
            ReplaceAfter >= 3 * replica.ElectionTimeout && ReplaceAfter <= TimeSpan.FromDays(365),
            $"{Section}:{nameof(ReplaceAfter)} is {ReplaceAfter}; it goes from three election timeouts to a year.");
        ReplicaSettings.Check(Zone is not { Length: > 64 }, $"{Section}:{nameof(Zone)} has more than 64 characters.");
        string? address = Address ?? (replica.Members.TryGetValue($"{replica.Id}", out string? listed) ? listed : null);
        ReplicaSettings.Check(address is not null, $"{Section}:{nameof(Address)} is not set. Name where the others reach this process, such as 10.0.0.1:7000.");
        return new AutopilotOptions(
            Normalize(address!, $"{Section}:{nameof(Address)}"),
            $"{replica.ClusterId}",
            Size,
            [.. Seeds.Select(static seed => Normalize(seed, $"An entry of {Section}:{nameof(Seeds)}")).Distinct()],
            ReplaceAfter)
        {
            Zone = Zone ?? string.Empty,
            MayFound = !replica.Join,
            Runbook = "ForceNewCluster, in docs/embedding-operations.md",
        };
    }

    private static string Normalize(string address, string setting) =>
        SocketFileEndPoint.NameOf(ReplicaSettings.ParseAddress(address.Trim().ToLowerInvariant(), setting));
}
