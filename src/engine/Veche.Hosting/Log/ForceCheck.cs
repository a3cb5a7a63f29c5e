using Veche.Log;
using Veche.Raft;
using Veche.Replica.Recovery;

namespace Veche.Hosting;

/// <summary>Looks at a stopped member's log before <see cref="ReplicaHostOptions.ForceNewCluster"/> is carried out, and changes nothing.</summary>
internal static class ForceCheck
{
    /// <summary>True when an earlier start has used the request up.</summary>
    /// <param name="options">Those the member is started with.</param>
    /// <param name="read">Gets the open log when the answer is false.</param>
    /// <exception cref="IOException">The log cannot be read.</exception>
    public static bool IsUsedUp(ReplicaHostOptions options, Action<WriteAheadLog, RaftStart> read)
    {
        using var disk = new RealDisk(options.DataDirectory!);

        // The files alone first: a damaged log is repaired, as at any usual start.
        if (ForcedCluster.IsUsedUp(disk, null, options.Id))
        {
            return true;
        }

        LogRecovery recovery = WriteAheadLog.Open(new DryRunDisk(disk), OpenedStorage.LogOptionsOf(options));
        using WriteAheadLog log = recovery.Log;
        if (ForcedCluster.IsUsedUp(disk, recovery.Start, options.Id))
        {
            return true;
        }

        read(log, recovery.Start);
        return false;
    }
}
