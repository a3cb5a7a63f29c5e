using Veche.Raft;
using Veche.Replica.Forks;

namespace Veche.Replica.Autopilot;

/// <summary>The data of an id that a process has given up.</summary>
/// <param name="Path">Names it for an operator, and for <see cref="IAutopilotDirectory.Delete"/>.</param>
/// <param name="Log">Null when it has none that can be read.</param>
/// <param name="BlocksJoin">The cluster's state may not fit beside it.</param>
internal sealed record DataCopy(string Path, StoppedLog? Log, bool BlocksJoin);

/// <summary>Whose data a directory holds.</summary>
/// <param name="Id">The member.</param>
/// <param name="ClusterId">Its cluster.</param>
/// <param name="Missing">Says which of its two volumes is empty; null when the data is complete.</param>
internal sealed record StoredMember(MemberId Id, ulong ClusterId, string? Missing = null);

/// <summary>A process's data directory, as autopilot uses it. Every call may throw an <see cref="IOException"/>, and may be repeated after a crash.</summary>
internal interface IAutopilotDirectory
{
    /// <summary>An operator has chosen against this member's history. Clearing it tells the operator that the member has decided.</summary>
    bool IsAskedToLeave { get; set; }

    /// <summary>Null when none was saved.</summary>
    AutopilotState? Load();

    void Save(AutopilotState state);

    /// <summary>Makes the saved state durable. A process that was killed while it saved may have left a file that a power loss would undo.</summary>
    void Sync();

    /// <summary>Makes a copy of a stopped member's data by moving it. It never replaces an earlier copy.</summary>
    void PutAside(MemberId member);

    IReadOnlyList<DataCopy> ReadCopies();

    bool Exists(DataCopy copy);

    void Delete(DataCopy copy);
}
