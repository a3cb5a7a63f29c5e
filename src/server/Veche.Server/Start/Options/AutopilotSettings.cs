namespace Veche.Server.Options;

/// <summary>Has the members form a cluster, and keep it at a size, by themselves.</summary>
/// <param name="Size">The wanted number of voters, from 1 to 9 (<c>--veche-autopilot-size</c>).</param>
/// <param name="Seeds">Peer URLs of members and spares; each address of a DNS name is asked (<c>--veche-autopilot-seeds</c>).</param>
public sealed record AutopilotSettings(int Size, IReadOnlyList<Uri> Seeds)
{
    /// <summary>How long a member may be silent before a spare replaces it (<c>--veche-autopilot-replace-after</c>). Default 10 minutes.</summary>
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Runs without peer certificates, so that whatever answers at a seed becomes a member (<c>--veche-autopilot-insecure</c>). Default false.</summary>
    public bool AllowsUnauthenticatedPeers { get; init; }

    /// <summary>Data of an earlier generation waits for a recovery (<c>--veche-autopilot-generation</c>). Null when it is not set.</summary>
    internal int? Generation { get; init; }

    /// <summary>Reads the settings anew, for those that came from a file. Throws <see cref="OptionException"/>.</summary>
    internal Func<AutopilotSettings>? Reload { get; init; }
}
