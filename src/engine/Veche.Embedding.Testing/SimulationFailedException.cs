namespace Veche.Embedding.Testing;

/// <summary>Why a simulation failed.</summary>
public enum SimulationFailure
{
    /// <summary>Two replicas that applied the same commands have different results or states, or would in separate processes.</summary>
    Divergence,

    /// <summary>An invariant was false, or threw.</summary>
    BrokenInvariant,

    /// <summary>The state machine, the generator or a query threw. The inner exception has the stack.</summary>
    Exception,

    /// <summary>A retry after an unknown outcome took effect a second time.</summary>
    UnsafeRetry,

    /// <summary>The state machine does not keep the contract of <see cref="Replica.IStateMachine"/>, or its serializer loses data.</summary>
    BrokenContract,

    /// <summary>Nothing was tested: no command was committed or changed the state, or no fault happened.</summary>
    Inconclusive,

    /// <summary>The cluster did not recover or did not agree. This is a bug in Veche, not in the state machine.</summary>
    Engine,
}

/// <summary>A simulation found a bug. The message has the seed, the likely cause, the shortest history and how to replay it.</summary>
public sealed class SimulationFailedException : Exception
{
    internal SimulationFailedException(SimulationFailure failure, string message, Exception? thrown = null)
        : base(message, thrown) => Failure = failure;

    /// <summary>Which check failed.</summary>
    public SimulationFailure Failure { get; }

    /// <summary>The seed of the cluster that failed; null when the simulation as a whole was inconclusive.</summary>
    public int? Seed { get; internal init; }

    /// <summary>The shortest history that was found to fail in the same way, one step a line.</summary>
    public IReadOnlyList<string> History { get; internal init; } = [];

    /// <summary>The HTML report of the cluster that failed; null when there is none.</summary>
    public string? ReportPath { get; internal init; }
}
