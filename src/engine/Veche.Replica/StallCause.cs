namespace Veche.Replica;

/// <summary>What writes can be waiting for.</summary>
internal enum StallCause
{
    Sync,
    Flush,
    Merge,
    Collection,
    Apply,
    Scheduling,
}

/// <summary>A state machine that can wait for its storage inside <see cref="IStateMachine.Apply"/> and <see cref="IStateMachine.Tidy"/>.</summary>
internal interface IReportsWaits
{
    /// <summary>Called on the thread that applies: with the cause before a wait, and with null after it.</summary>
    Action<StallCause?>? WaitsFor { get; set; }
}
