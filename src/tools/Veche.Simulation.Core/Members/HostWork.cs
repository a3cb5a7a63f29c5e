namespace Veche.Simulation.Members;

/// <summary>What a host does beside its loop, and so takes time.</summary>
internal enum HostWork
{
    Apply,
    Install,
    Save,
    ReadLog,
    Capture,

    /// <summary>Writing a pinned image to a snapshot file.</summary>
    WriteSaved,

    /// <summary>Writing a pinned image to another member.</summary>
    WriteSent,
}
