using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Disks;
using Veche.Simulation.Members;

namespace Veche.Simulation.Autopilot;

/// <summary>
/// The product never destroys the last copy of an acknowledged write. This judge knows no rule of the product: it reads every log and snapshot on the
/// machines before and after each thing that the operator does, and what has vanished in between was destroyed by the product.
/// </summary>
internal sealed class LastCopyJudge(Fleet fleet)
{
    /// <summary>For each state of any history: the state before it, and the write that led to it, or 0.</summary>
    private readonly Dictionary<ulong, (ulong Previous, long Write)> _states = [];
    private readonly Dictionary<long, ulong> _stateAfter = [];
    private readonly Dictionary<long, (ulong Cluster, ulong State)> _firstAt = [];
    private readonly SortedSet<long> _acknowledged = [];
    private readonly HashSet<long> _rolledBack = [];

    /// <summary>Two members have applied different entries at one index.</summary>
    public bool HasForked { get; private set; }

    public void Acknowledged(long write) => _acknowledged.Add(write);

    public void Applied(DigestMember member, Committed entry)
    {
        long write = entry.Kind == EntryKind.Command ? WriteIn(entry.Data) : 0;
        _states.TryAdd(member.Digest, (member.Previous, write));
        _firstAt.TryAdd(entry.Position.Index, (member.Host.ClusterId, member.Digest));
        HasForked |= _firstAt[entry.Position.Index] != (member.Host.ClusterId, member.Digest);
        if (write != 0 && !_stateAfter.TryAdd(write, member.Digest) && _stateAfter[write] != member.Digest)
        {
            throw new ViolationException("two histories are merged", $"{member.Id} applies {entry.Position} to another state than its leader had");
        }
    }

    /// <summary>The one exception. A member that has not learned of a commit cannot tell that entry from one that Raft has to overwrite.</summary>
    public void RollsBack(MemberHost host, Rollback rollback) =>
        _rolledBack.UnionWith(WritesIn(host.Log, Math.Max(rollback.FirstIndex, host.AppliedIndex + 1)));

    /// <summary>What the operator destroys is not held against the product.</summary>
    public void OperatorDoes(Action action)
    {
        Check();
        action();
        _acknowledged.IntersectWith(Stored());
    }

    public void Check()
    {
        long[] missing = [.. _acknowledged.Except(Stored())];
        if (missing.Except(_rolledBack).ToArray() is [var first, ..] destroyed)
        {
            throw new ViolationException(
                "the last copy of an acknowledged write was destroyed", $"no machine has {destroyed.Length} writes; the first was made at {first / 1_000_000} ms");
        }

        fleet.World.Count("writes rolled back before their commit was known", missing.Length);
        _acknowledged.ExceptWith(missing);
    }

    private HashSet<long> Stored()
    {
        HashSet<long> writes = [];
        HashSet<ulong> seen = [];
        foreach ((VirtualDisk files, LogIdentity identity) in fleet.Machines.SelectMany(static machine => machine.Directory.Logs))
        {
            VirtualDisk disk = files.Clone();
            var options = new LogOptions { Identity = identity, SegmentBytes = fleet.Cluster.Plan.SegmentBytes, InitialBase = new(LogPosition.Zero, Configuration.Empty) };
            using WriteAheadLog log = WriteAheadLog.Open(disk, options).Log;
            writes.UnionWith(WritesIn(log, 1));
            var state = new DigestMember(fleet.Machines[0].Host, Applied);
            StoredState.Open(state, log, SnapshotStore.Open(disk, identity));
            for (ulong digest = state.Digest; digest != 0 && seen.Add(digest); digest = _states[digest].Previous)
            {
                writes.Add(_states[digest].Write);
            }
        }

        return writes;
    }

    private static IEnumerable<long> WritesIn(WriteAheadLog log, long first)
    {
        List<Entry> entries = [];
        for (long next = Math.Max(first, log.Base.Index + 1); next <= log.Last.Index && log.Read(next, log.Last.Index, long.MaxValue, entries) > 0;)
        {
            next = entries[^1].Index + 1;
        }

        return entries.Where(static entry => entry.Kind == EntryKind.Command).Select(static entry => WriteIn(entry.Data));
    }

    /// <summary>A write is the time at which it was made.</summary>
    private static long WriteIn(ReadOnlyMemory<byte> data) => BitConverter.ToInt64(data.Span[^sizeof(long)..]);
}
