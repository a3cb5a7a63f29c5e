using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Archiving;

/// <summary>What an <see cref="ArchiveWriter"/> needs of its member, beyond the log.</summary>
internal interface IArchivedMember
{
    ReplicaHost Host { get; }

    /// <inheritdoc cref="Archive.IReplayedState.CurrentRevision"/>
    long Revision { get; }

    /// <summary>Pins the state for a base; null while it is not one to keep.</summary>
    Task<(IStateImage Image, long Revision)?> CaptureAsync(CancellationToken cancellationToken);

    /// <summary>Commits an entry that changes no state.</summary>
    Task CommitEmptyEntryAsync(CancellationToken cancellationToken);

    /// <summary>The latest timeline that another member sees in its storage; null or empty when it sees none, or does not answer.</summary>
    Task<string?> AskTimelineAsync(MemberId other, CancellationToken cancellationToken);

    /// <summary>The log may drop the entries through this one.</summary>
    void Taken(long throughIndex);
}
