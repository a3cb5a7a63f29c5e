using Veche.Raft;
using Veche.Replica;

namespace Veche.Simulation.Members;

/// <summary>Decides which member a process is, and when, as autopilot does.</summary>
internal interface ISupervisor
{
    bool HasAutopilot { get; }

    /// <summary>A process has started. It has no member until <see cref="MemberHost.OpenMember"/> is called.</summary>
    void Started();

    /// <summary>Log and state are open.</summary>
    void Opened();

    /// <summary>Whether an operator has given the process a reason not to start.</summary>
    bool MayRefuse();

    /// <summary>Before the output is carried out. Must not step.</summary>
    void Stepped(ReplicaOutput output);

    /// <summary>Whether a broken invariant only ends the process, as it may after an operator has broken Raft's assumptions.</summary>
    bool MayCrash();

    /// <summary>The member is about to apply these.</summary>
    void Applying(List<Entry> entries);
}
