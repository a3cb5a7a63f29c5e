namespace Veche.Simulation.Members;

/// <summary>What a member is doing.</summary>
internal enum MemberState : byte
{
    /// <summary>It does not run, and can be started.</summary>
    Down,

    /// <summary>It runs.</summary>
    Up,

    /// <summary>It runs, but its process is stopped.</summary>
    Paused,

    /// <summary>Its disk is lost or damaged beyond use: it never comes back under its id.</summary>
    Ruined,

    /// <summary>It has left the cluster and was switched off.</summary>
    Retired,
}
