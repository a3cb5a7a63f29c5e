namespace Veche.Embedding.Testing.Checks;

internal enum StepKind
{
    /// <summary>Applies one batch, through the entry that had the argument as its index in the cluster.</summary>
    Apply,

    /// <summary>A client's generator reads the state.</summary>
    Read,

    /// <summary>The queries run, and the public properties are read.</summary>
    Query,

    /// <summary>Captures the snapshot with the argument's number.</summary>
    Capture,

    /// <summary>Writes that snapshot. Without this step it is written at once.</summary>
    Write,

    Restore,

    /// <summary>A new instance loads the member's current state, and takes its place.</summary>
    Reload,

    /// <summary>The process is killed and starts again with a new instance.</summary>
    Restart,

    /// <summary>A restart on the new code, which the member keeps from then on.</summary>
    Upgrade,

    Flush,

    Tidy,
}

/// <summary>One call of a member into its state machine.</summary>
internal readonly record struct Step(
    StepKind Kind, int Member, long Argument = 0, bool WantsResults = true, Request? Request = null, bool IsOnAnotherThread = false);

/// <summary>
/// All that a cluster did to its state machines, without Raft and the network. Any part of a script is again something that a cluster could do, which is what
/// lets it shrink: steps that have lost their meaning are skipped.
/// </summary>
internal sealed record Script(IReadOnlyList<LogItem> Log, IReadOnlyList<Step> Steps)
{
    /// <summary>
    /// Commands that depend on a read are generated again from the state that the script gives them. So a shrunk history has no command that the generator
    /// could not have made there.
    /// </summary>
    public bool Regenerates { get; init; }

    /// <summary>Its first entry activates the rules.</summary>
    public bool BeginsActivated { get; init; }

    public bool Has(StepKind kind) => Steps.Any(step => step.Kind == kind);
}
