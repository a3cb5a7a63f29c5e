using Veche.Simulation.Disks;
using Veche.Simulation.Members;
using Veche.Simulation.Tracing;

namespace Veche.Simulation.Faults;

/// <summary>
/// Disks that are lost, full, slow or fail, and durable bytes that change. Never those behind which a log holds nothing that was written later: nothing could
/// tell them from a torn tail (see docs/design/log-recovery.md).
/// </summary>
internal sealed partial class FaultInjector
{
    private void Wipe(MemberHost member)
    {
        if (_cluster.Atlas.MayLose(member))
        {
            member.Wipe();
            _world.Count("disks lost");
        }
    }

    private void StallSyncs(MemberHost member)
    {
        long untilNs = _world.NowNs + 50_000_000 + (Duration() / 2);
        _stalledUntilNs[member.Number] = untilNs;
        _world.Count("syncs stalled");
        _world.NoteFault(FaultKind.SyncStall, member.Number, "has a disk that stalls", endNs: untilNs);
    }

    private void FailSync(MemberHost member)
    {
        member.Disk.NextSyncFails = true;
        _world.Count("syncs failed");
        _world.Breaks(FaultKind.SyncFailure, member.Number, "has a disk whose next sync fails");
    }

    private void FillDisk(MemberHost member)
    {
        member.Disk.FreeBytes = _random.Below(1 << 20);
        _world.Count("disks full");
        int span = _world.NoteFault(FaultKind.DiskFull, member.Number, "has a full disk");
        Mend(1_000_000_000 + _random.Exponential(5_000_000_000), () =>
        {
            member.Disk.FreeBytes = 1L << 40;
            _world.Mends(span, member.Number, "has room on its disk again");
        });
    }

    private void DamageDisk(MemberHost member, FaultKind kind)
    {
        if (!_cluster.Atlas.MayLose(member) || member.State is MemberState.Ruined or MemberState.Retired)
        {
            return;
        }

        // Only files whose damage stops a member.
        List<string> files = [.. member.LogDisk.List().Where(static name => name is not ("wal-spare" or "incarnation" or "lineage"))];
        if (files.Count == 0)
        {
            return;
        }

        string name = _random.Pick(files);
        FileContent content = member.LogDisk.ContentOf(name);
        int end = name.StartsWith("wal", StringComparison.Ordinal) ? content.ProvenLength : content.Length;
        if (end < 2 * FileContent.SectorBytes)
        {
            return;
        }

        switch (kind)
        {
            case FaultKind.BitRot:
                int at = _random.Below(end);
                content.Damage(at, [(byte)(content.ToArray()[at] ^ (1 << _random.Below(8)))]);
                break;
            case FaultKind.LostWrite:
                int lost = _random.Below(end / FileContent.SectorBytes) * FileContent.SectorBytes;
                content.Damage(lost, new byte[FileContent.SectorBytes]);
                break;
            default:
                int from = _random.Below(end / FileContent.SectorBytes) * FileContent.SectorBytes;
                int to = _random.Below(end / FileContent.SectorBytes) * FileContent.SectorBytes;
                content.Damage(to, content.ToArray().AsSpan(from, FileContent.SectorBytes));
                break;
        }

        _world.Count("disks damaged");
        _cluster.Atlas.Damaged(member.Number);
        _world.Note(member.Number, $"{kind} in {name}", TraceKind.Fault, fault: kind);
    }

    /// <summary>
    /// A record of the log with an older one in its place that would make sense there: an entry of the same index, or what term and vote were before.
    /// Sectors with whole records of the same places are rare, and a disk that mixes them up is; where it happens no checksum says so.
    /// </summary>
    private void LeaveStaleRecord(MemberHost member)
    {
        if (!_cluster.Atlas.MayLose(member) || member.State is MemberState.Ruined or MemberState.Retired)
        {
            return;
        }

        List<(string File, LogRecord Older, LogRecord Newer)> pairs = [];
        foreach (string name in member.LogDisk.List()
            .Where(static name => name.StartsWith("wal", StringComparison.Ordinal) && name.EndsWith(".log", StringComparison.Ordinal)))
        {
            FileContent content = member.LogDisk.ContentOf(name);
            pairs.AddRange(
                LogRecord.Replaced(content.ToArray().AsSpan(0, Math.Min(content.Length, content.ProvenLength))).Select(pair => (name, pair.Older, pair.Newer)));
        }

        if (pairs.Count == 0)
        {
            return;
        }

        // Most often the last: what stands before it is often covered by what came later.
        (string file, LogRecord older, LogRecord newer) = _random.Chance(0.5) ? pairs[^1] : _random.Pick(pairs);
        FileContent damaged = member.LogDisk.ContentOf(file);
        damaged.Damage(newer.Offset, damaged.ToArray().AsSpan(older.Offset, older.Size));
        _world.Count("stale records");
        _cluster.Atlas.Damaged(member.Number);
        _world.Note(
            member.Number,
            $"{FaultKind.StaleRecord} in {file}: that of byte {older.Offset} stands at {newer.Offset} too",
            TraceKind.Fault,
            fault: FaultKind.StaleRecord);
    }
}
