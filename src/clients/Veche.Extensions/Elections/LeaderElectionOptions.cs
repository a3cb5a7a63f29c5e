namespace Veche.Extensions;

/// <summary>Options of a leader election.</summary>
public sealed class LeaderElectionOptions
{
    /// <summary>How long a leader keeps its leadership without a keep-alive. Default 10 seconds; whole seconds, at least 1.</summary>
    public TimeSpan TimeToLive { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The delay before the next campaign, after resigning or failing. Default 1 second.</summary>
    public TimeSpan Pause { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>What observers see while this process leads. Default: the machine name and the process ID.</summary>
    public string Value { get; set; } = $"{Environment.MachineName}:{Environment.ProcessId}";

    /// <summary>The service key of the client, as passed to <c>AddKeyedVecheClient</c>; null for the default client.</summary>
    public string? Client { get; set; }
}
