namespace Veche.Raft;

/// <summary>Reasons why a member counts as unhealthy: measured progress that did not happen.</summary>
[Flags]
public enum Ailments
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>A write to the log has not become durable within <see cref="RaftOptions.StallBoundMs"/>, or writes are much slower than a quorum's.</summary>
    Disk = 1,

    /// <summary>The state machine has been busy with committed entries for longer than that, or is much slower than a quorum's.</summary>
    Apply = 2,

    /// <summary>Three ticks in a row came later than they were due by half an election timeout and more: the member does not get to run.</summary>
    Loop = 4,

    /// <summary>
    /// The member's state is damaged or differs from the others', and is being replaced (<see cref="RaftInput.StateTrusted"/>). Such a member campaigns only
    /// after a long time without a leader, and transfers leadership to the first member that catches up.
    /// </summary>
    State = 8,

    /// <summary>Its round trip to a quorum is much longer than that of the others.</summary>
    Links = 16,
}
