using Veche.Log;
using Veche.Raft;
using Veche.Replica.Recovery;

namespace Veche.Replica.Forks;

/// <summary>How far the log of a stopped member goes, and in which history.</summary>
internal sealed record StoppedLog(Lineage Lineage, long LastIndex)
{
    public LogIdentity Identity { get; private init; }

    /// <summary>Changes nothing. Null without a log, and for one under repair, beside which the damaged files may hold more.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static StoppedLog? Read(IDisk disk)
    {
        if (Open(disk, out LogIdentity identity) is not { } recovery)
        {
            return null;
        }

        using WriteAheadLog log = recovery.Log;
        return new StoppedLog(LineageFile.Read(disk).FitTo(recovery.Start), log.Last.Index) { Identity = identity };
    }

    /// <inheritdoc cref="Read"/>
    public static LogRecovery? Open(IDisk disk, out LogIdentity identity)
    {
        identity = default;
        if (disk.List().FirstOrDefault(static name => Segment.TryParse(name, out _)) is not { } first || LogRepair.Read(disk).Phase != RepairPhase.None)
        {
            return null;
        }

        byte[] head = new byte[SegmentHeader.MaxLength];
        using (IDiskFile file = disk.Open(first))
        {
            file.Read(0, head);
        }

        if (SegmentHeader.TryDecode(head, first) is not { } header)
        {
            return null;
        }

        identity = header.Identity;
        var options = new LogOptions { Identity = identity, InitialBase = new SnapshotPoint(LogPosition.Zero, Configuration.Empty) };
        return WriteAheadLog.Open(new DryRunDisk(disk), options);
    }

    /// <summary>
    /// True when another member has applied every entry of this log. The committed ones would not be enough: a member may stop before it learns that its last
    /// entries were acknowledged.
    /// </summary>
    public bool IsContainedIn(Lineage other, long appliedIndex) => new History(other, appliedIndex).Contains(new History(Lineage, LastIndex));
}
