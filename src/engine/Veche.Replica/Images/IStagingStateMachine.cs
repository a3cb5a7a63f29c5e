using Veche.Raft;

namespace Veche.Replica.Images;

/// <summary>
/// A durable state machine that loads a snapshot into files of its own while it arrives. The snapshot file then holds only a receipt, so the state is on
/// disk once, and <see cref="IStateMachine.Restore"/> of the receipt switches to those files. Both calls may run beside any other.
/// </summary>
internal interface IStagingStateMachine
{
    /// <summary>False when it lives in memory: the snapshot file has to hold the image then.</summary>
    bool CanStage { get; }

    /// <summary>Loads an image beside the state in use, and makes it durable. When it throws, nothing of it is left.</summary>
    /// <param name="image">What <see cref="IStateImage.WriteTo"/> or <see cref="INativeImage.WriteNativeTo"/> wrote.</param>
    /// <param name="applied">Position of the last entry the image includes.</param>
    /// <param name="receipt">Gets what <see cref="IStateMachine.Restore"/> takes in the image's place, once.</param>
    void Stage(Stream image, LogPosition applied, Stream receipt);

    /// <summary>Removes the staged states whose positions are no longer needed.</summary>
    void RemoveStaged(Func<LogPosition, bool> isObsolete);

    /// <summary>At a start: the log continues from the state in use, so no other state on the disk is a better one.</summary>
    void FitsLog();
}
