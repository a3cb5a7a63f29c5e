using Veche.Archive;

namespace Veche.Hosting.Archiving;

/// <summary>A scratch state into which an <see cref="ArchiveVerification"/> restores, and which knows how to compare itself.</summary>
internal interface IVerifiedState : IDisposable
{
    IReplayedState State { get; }

    /// <summary>Compares it with a base of the same entry, in a state of the same kind. False also when the two cannot be compared.</summary>
    bool DiffersFrom(IVerifiedState other);

    /// <summary>How often it was found equal to a member's state, between two entries.</summary>
    int SameBetween(long first, long last);

    /// <summary>Where it differs from the hashes in the log.</summary>
    IEnumerable<string> Findings();

    /// <summary>Gives space back after a segment.</summary>
    void Tidy();
}
