using Veche.Log;
using Veche.Raft;

namespace Veche.Replica;

/// <summary>Which state a member goes on from when it starts.</summary>
internal enum StateAtStart
{
    /// <summary>The one that the state machine had kept itself, or an empty one: the log has everything after it.</summary>
    Kept = 0,

    /// <summary>That of a snapshot, which the state machine holds now.</summary>
    Restored = 1,

    /// <summary>None. The state is ahead of the log, so the log has lost entries that were applied.</summary>
    LogTooShort = 2,

    /// <summary>None. The log begins after the state, and no snapshot fills the gap.</summary>
    Gap = 3,
}

/// <summary>Brings together what a member finds when it starts: log, snapshots and state machine.</summary>
internal static class StoredState
{
    /// <summary>
    /// Brings the state machine to where the log can carry it on: between the log's base and its end. A durable state that is there already stays as it is.
    /// Otherwise the newest snapshot that fits the log takes its place.
    /// </summary>
    /// <param name="stateMachine">As it is after a restart. Changed only when the answer is <see cref="StateAtStart.Restored"/>.</param>
    /// <param name="log">The member's log, just opened.</param>
    /// <param name="snapshots">The member's snapshots.</param>
    /// <exception cref="InvalidDataException">The snapshot is damaged.</exception>
    public static StateAtStart Open(IStateMachine stateMachine, WriteAheadLog log, SnapshotStore snapshots)
    {
        long applied = stateMachine.Applied.Index;
        if (applied > log.Last.Index)
        {
            return StateAtStart.LogTooShort;
        }

        if (stateMachine.IsDurable && applied >= log.Base.Index)
        {
            return StateAtStart.Kept;
        }

        // Newest first. A file from beyond the log's end was received right before a crash, and never became the log's base.
        foreach (SnapshotPoint snapshot in snapshots.List())
        {
            if (log.PositionAt(snapshot.Position.Index) == snapshot.Position)
            {
                using Stream image = snapshots.OpenRead(snapshot.Position);
                stateMachine.Restore(image, snapshot.Position);
                return StateAtStart.Restored;
            }
        }

        return applied >= log.Base.Index ? StateAtStart.Kept : StateAtStart.Gap;
    }
}
