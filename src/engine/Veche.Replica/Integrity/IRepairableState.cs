namespace Veche.Replica.Integrity;

/// <summary>A state on disk that finds its own damage, outside <see cref="IStateMachine.Apply"/> too. One that ends before the log is repaired.</summary>
internal interface IRepairableState
{
    /// <summary>What was found wrong, on any thread; null for nothing. The host then has the state replaced.</summary>
    string? Damage { get; set; }
}
