using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Simulation.Members;

/// <summary>Decides which member a process is, and when, as autopilot does.</summary>
internal interface ISupervisor
{
    /// <summary>A process has started. It has no member until <see cref="MemberHost.OpenMember"/> is called.</summary>
    void Started();

    /// <summary>The log is open. A forced start changes it, and opens it again.</summary>
    LogRecovery Recover(LogRecovery recovery);

    /// <summary>Before the output is carried out. Must not step.</summary>
    void Stepped(ReplicaOutput output);

    /// <summary>Whether a broken invariant only ends the process, as it may after an operator has broken Raft's assumptions.</summary>
    bool MayCrash();

    /// <summary>The member is about to apply these.</summary>
    void Applying(List<Entry> entries);
}
