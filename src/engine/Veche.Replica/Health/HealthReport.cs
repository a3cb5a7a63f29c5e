namespace Veche.Replica.Health;

/// <summary>What members tell each other of themselves, four times in an election timeout. Reports also measure round trips, as NTP's symmetric mode does.</summary>
internal sealed record HealthReport
{
    /// <summary>On the sender's clock.</summary>
    public long SentNs { get; init; }

    /// <summary><see cref="SentNs"/> of the receiver's last report to arrive; 0 for none.</summary>
    public long EchoNs { get; init; }

    /// <summary>How long ago that one arrived.</summary>
    public long HeldNs { get; init; }

    /// <summary>The longest recent write to the log.</summary>
    public long DiskNs { get; init; }

    /// <summary>That write is long past, and no other is under way.</summary>
    public bool IsDiskIdle { get; init; }

    /// <summary>The longest recent batch of the state machine.</summary>
    public long ApplyNs { get; init; }

    /// <summary>The longest recent time in which the process did not run.</summary>
    public long PauseNs { get; init; }

    /// <summary>The round trip to a quorum.</summary>
    public long RoundTripNs { get; init; }

    /// <summary>At how many of its last 64 reports that round trip was well above its best.</summary>
    public long Delays { get; init; }

    /// <summary>How many voters it reaches quickly, itself included; 0 until it has been healthy for a while.</summary>
    public long NearVoters { get; init; }

    /// <summary>The same within half an election timeout.</summary>
    public long ReachedVoters { get; init; }

    public long AppliedIndex { get; init; }

    public bool ReachesLeader { get; init; }
}
