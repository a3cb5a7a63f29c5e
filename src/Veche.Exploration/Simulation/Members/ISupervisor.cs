using Veche.Raft;

namespace Veche.Simulation.Members;

/// <summary>Decides which member a process is, and when, as autopilot does.</summary>
internal interface ISupervisor
{
    /// <summary>A process has started. It has no member until <see cref="MemberHost.OpenMember"/> is called.</summary>
    void Started();

    /// <summary>The member is about to apply these.</summary>
    void Applying(List<Entry> entries);
}
