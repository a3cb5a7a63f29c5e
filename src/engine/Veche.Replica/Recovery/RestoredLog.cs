using Veche.Log;
using Veche.Raft;

namespace Veche.Replica.Recovery;

/// <summary>The log of a member whose state comes from a backup.</summary>
internal static class RestoredLog
{
    /// <summary>
    /// Begins it, durably. The log starts behind the restored state, so a member that joins with an empty directory lacks entries that no log has, and is
    /// sent the whole state.
    /// </summary>
    /// <param name="disk">An empty directory.</param>
    /// <param name="options"><see cref="LogOptions.InitialBase"/> is the state's position, past index 0, with the members of the new cluster.</param>
    /// <param name="term">The term to start in; not before that of the position.</param>
    /// <exception cref="IOException">The disk does not take it.</exception>
    public static void Begin(IDisk disk, LogOptions options, long term)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.InitialBase.Position.Index, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(term, options.InitialBase.Position.Term);
        using WriteAheadLog log = WriteAheadLog.Open(disk, options).Log;
        log.Write(new LogWrite { WriteId = 1, HardState = new HardState(term, MemberId.None) });
        log.Sync();
    }
}
