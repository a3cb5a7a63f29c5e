namespace Veche.Replica;

/// <summary>What autopilot is doing.</summary>
public enum AutopilotActivity
{
    /// <summary>The cluster has the wanted size, and all voters answer and keep up.</summary>
    Idle,

    /// <summary>A change is under way.</summary>
    Working,

    /// <summary>Something is missing or wrong that autopilot cannot change now.</summary>
    Waiting,

    /// <summary>An operator has paused it.</summary>
    Paused,
}

/// <summary>What autopilot is doing, as one member knows it.</summary>
/// <param name="Activity">In a word.</param>
/// <param name="Detail">What it changes or waits for, in a clause for an operator.</param>
public sealed record AutopilotStatus(AutopilotActivity Activity, string Detail)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Activity.ToString().ToLowerInvariant()}: {Detail}";
}
