using Veche.Log;
using Veche.Raft;
using Veche.Replica.Forks;

namespace Veche.Replica.Recovery;

internal enum RestoreRefusal
{
    /// <summary>The member would join, or the first members include a witness.</summary>
    NotFirstMembers,
    SameClusterId,
    HoldsMember,
}

/// <summary>Makes a first member of a new cluster from a snapshot. The directory counts as incomplete until the last step.</summary>
/// <param name="disk">The member's directory.</param>
/// <param name="log">As the member will open its log.</param>
/// <param name="sourceCluster">The cluster that the backup is of.</param>
internal sealed class BackupRestore(IDisk disk, LogOptions log, ulong sourceCluster)
{
    /// <summary>Terms are fencing tokens, and the old cluster may have had more of them after its backup.</summary>
    private const long SkippedTerms = 1_000_000;

    public RestoreRefusal? Check()
    {
        if (log.InitialBase.Configuration is { Voters.Count: 0 } or { Witnesses.Count: > 0 })
        {
            return RestoreRefusal.NotFirstMembers;
        }

        if (log.Identity.ClusterId == sourceCluster)
        {
            return RestoreRefusal.SameClusterId;
        }

        return !RestoredFounders.IsIncomplete(disk) && disk.List().Any(RestoredFounders.IsOfAMember) ? RestoreRefusal.HoldsMember : null;
    }

    /// <param name="position">Of the backup.</param>
    /// <param name="image">Its state.</param>
    /// <param name="random">For the log's incarnation.</param>
    /// <param name="saveIncarnation">Makes that durable.</param>
    public void Run(LogPosition position, Stream image, uint random, Action<ulong> saveIncarnation)
    {
        if (Check() is { } refusal)
        {
            throw new InvariantBrokenException($"A restore was begun against the rule {refusal}.");
        }

        SnapshotPoint point = log.InitialBase with { Position = position };
        var founders = new RestoredFounders(
            Checksum.Crc32C([.. BitConverter.GetBytes(sourceCluster), .. BitConverter.GetBytes(position.Index), .. BitConverter.GetBytes(position.Term)]),
            point.Configuration.AllMembers);
        founders.Begin(disk);
        using (SnapshotWriter snapshot = SnapshotStore.Open(disk, log.Identity).Begin(point))
        {
            image.CopyTo(snapshot.Content);
            snapshot.Commit();
        }

        saveIncarnation(founders.IncarnationWith(random));
        RestoredLog.Begin(disk, log with { InitialBase = point }, position.Term + SkippedTerms);
        LineageFile.Write(disk, Lineage.Empty.Append(position, runId: ((ulong)founders.Tag << 1) | 1));
        RestoredFounders.Complete(disk);
    }
}
