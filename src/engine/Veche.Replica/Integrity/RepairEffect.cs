namespace Veche.Replica.Integrity;

/// <summary>How far a member is with a state that cannot be trusted.</summary>
internal enum RepairStage
{
    None,

    /// <summary>Another member's state is to take its place.</summary>
    Replacing,

    /// <summary>The new state is compared once more.</summary>
    Verifying,

    /// <summary>It agrees with a majority, and its alarm is being lifted.</summary>
    Verified,

    /// <summary>The new states differed too. The member asks for no state and no check.</summary>
    BackingOff,
}

internal enum RepairCause
{
    /// <summary>A check or a reader found the state wrong. The replica does not know yet.</summary>
    Found,

    /// <summary>The replica has stopped applying already, and asks for another state.</summary>
    Distrusted,

    /// <summary>The state was replaced before, and only has to be verified.</summary>
    Unverified,
}

/// <summary>What a <see cref="RepairDriver{TCursor}"/> has its owner do, in order.</summary>
internal abstract record RepairEffect
{
    /// <summary>Serve nothing, also after a restart.</summary>
    public sealed record StopServing(string Reason, RepairCause Cause) : RepairEffect;

    /// <summary>Tell the replica that its state is verified, and serve again.</summary>
    public sealed record Serve(string Reason, long ReplacedAt, long TookNs) : RepairEffect;

    /// <summary>Get a check into the log.</summary>
    public sealed record Check<TCursor>(TCursor From) : RepairEffect;

    /// <summary>Propose that a member's alarm is raised or lifted, and report the outcome. Member 0 stands for states without a majority.</summary>
    public sealed record Alarm(ulong Member, bool IsLifted, long Episode) : RepairEffect;

    /// <summary>For the operator's log.</summary>
    public sealed record Verdict<TCursor>(HashFinding<TCursor> Finding) : RepairEffect;

    /// <summary>For the operator's log.</summary>
    public sealed record BackOff(string Reason) : RepairEffect;
}
