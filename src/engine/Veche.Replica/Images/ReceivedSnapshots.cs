using Veche.Log;
using Veche.Raft;

namespace Veche.Replica.Images;

/// <summary>Keeps snapshots that come from other members: in a snapshot file, or staged by the state machine for as long as the file with its receipt exists.</summary>
internal static class ReceivedSnapshots
{
    /// <summary>Reads a snapshot to its end, and makes it durable. Not for several threads at once.</summary>
    /// <exception cref="IOException">It could not be read or written; there is no snapshot.</exception>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public static void Keep(IStateMachine stateMachine, SnapshotStore snapshots, SnapshotPoint point, Stream image)
    {
        using SnapshotWriter writer = snapshots.Begin(point);
        if (stateMachine is IStagingStateMachine { CanStage: true } staging)
        {
            // A crash or a failure between a state and its receipt has left these.
            staging.RemoveStaged(position => !snapshots.Has(position));
            staging.Stage(image, point.Position, writer.Content);
            if (image.ReadByte() >= 0)
            {
                throw new InvalidDataException("a snapshot goes on after the end of its state");
            }
        }
        else
        {
            image.CopyTo(writer.Content);
        }

        writer.Commit();
    }

    /// <summary>Removes the snapshots before an index.</summary>
    public static void DeleteBefore(IStateMachine stateMachine, SnapshotStore snapshots, long index) =>
        Delete(stateMachine, snapshots, position => position.Index < index);

    /// <summary>Removes what will never be installed. A state machine in memory may have saved a snapshot of its own at that position, so it keeps all.</summary>
    public static void Discard(IStateMachine stateMachine, SnapshotStore snapshots, Func<LogPosition, bool> isDeclined)
    {
        if (stateMachine.IsDurable)
        {
            Delete(stateMachine, snapshots, isDeclined);
        }
    }

    /// <summary>Receipts go first, so that none is left without its state.</summary>
    private static void Delete(IStateMachine stateMachine, SnapshotStore snapshots, Func<LogPosition, bool> isObsolete)
    {
        snapshots.Delete(isObsolete);
        (stateMachine as IStagingStateMachine)?.RemoveStaged(isObsolete);
    }
}
