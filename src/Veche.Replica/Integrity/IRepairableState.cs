namespace Veche.Replica.Integrity;

/// <summary>A state on disk that finds its own damage, outside <see cref="IStateMachine.Apply"/> too.</summary>
internal interface IRepairableState
{
    /// <summary>What was found wrong, on any thread; null for nothing. The host then has the state replaced.</summary>
    string? Damage { get; set; }

    /// <summary>A state that ends before the log counts as damaged. Otherwise the member does not start.</summary>
    bool IsRepairedAfterGap { get; }
}
