using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Autopilot;
using Veche.Simulation.Members;

namespace Veche.Simulation.Mistakes;

/// <summary>
/// The product never destroys the last copy of an acknowledged write. This judge knows no rule of the product: it reads every log, snapshot and store on the
/// machines before and after each thing that the operator does, and what has vanished in between was destroyed by the product.
/// </summary>
internal sealed class LastCopyJudge(Fleet fleet)
{
    private readonly StoredWrites _disks = new();
    private readonly Dictionary<(long Write, LogPosition At), List<(ulong State, bool AtLeader)>> _stateAfter = [];
    private readonly Dictionary<long, (ulong Cluster, ulong State)> _firstAt = [];
    private readonly SortedSet<long> _acknowledged = [];
    private readonly HashSet<long> _rolledBack = [];

    /// <summary>Two members have applied different entries at one index.</summary>
    public bool HasForked { get; private set; }

    public void Acknowledged(long write) => _acknowledged.Add(write);

    public void Applied(DigestMember member, Committed entry)
    {
        long write = entry.Kind == EntryKind.Command ? StoredWrites.In(entry.Data.Span) : 0;
        _disks.Digests.TryAdd(member.Digest, (member.Previous, write));
        Applied(member.Host, entry, write, member.Digest, isRepeated: write != 0 && !_stateAfter.ContainsKey((write, entry.Position)) && Had(member, write));
    }

    /// <param name="member">Has applied the entry.</param>
    /// <param name="entry">Any.</param>
    /// <param name="write">In the entry, or 0.</param>
    /// <param name="state">A hash of the state after it.</param>
    /// <param name="isRepeated">The state had that write before.</param>
    public void Applied(MemberHost member, Committed entry, long write, ulong state, bool isRepeated)
    {
        if (isRepeated)
        {
            throw new ViolationException("one history has a write twice", $"{member.Id} applies it again at {entry.Position}");
        }

        _firstAt.TryAdd(entry.Position.Index, (member.ClusterId, state));
        HasForked |= _firstAt[entry.Position.Index] != (member.ClusterId, state);
        if (write == 0)
        {
            return;
        }

        // Both sides of a fork may have a write once: a member proposes again what its own side has lost. Two leaders of one term may even give it one position.
        bool isLeader = member.Leads && member.Core.Term == entry.Position.Term;
        _stateAfter.TryAdd((write, entry.Position), []);
        List<(ulong State, bool AtLeader)> known = _stateAfter[(write, entry.Position)];
        if (known.Count > 0 && !known.Exists(one => one.State == state || (one.AtLeader && isLeader)))
        {
            throw new ViolationException("two histories are merged", $"{member.Id} applies {entry.Position} to another state than its leader had");
        }

        known.Add((state, isLeader));
    }

    /// <summary>The one exception. A member that has not learned of a commit cannot tell that entry from one that Raft has to overwrite.</summary>
    public void RollsBack(MemberHost host, Rollback rollback) =>
        _rolledBack.UnionWith(StoredWrites.In(host.Log, Math.Max(rollback.FirstIndex, host.AppliedIndex + 1), host.Log.Last.Index));

    /// <summary>What the operator destroys is not held against the product.</summary>
    public void OperatorDoes(Action action)
    {
        Check();
        action();
        _acknowledged.IntersectWith(Stored(withStaged: false));
    }

    public void Check()
    {
        long[] missing = [.. _acknowledged.Except(Stored(withStaged: true))];
        if (missing.Except(_rolledBack).ToArray() is [var first, ..] destroyed)
        {
            throw new ViolationException(
                "the last copy of an acknowledged write was destroyed", $"no machine has {destroyed.Length} writes; the first was made at {first / 1_000_000} ms");
        }

        fleet.World.Count(Excuses.UnknownCommit, missing.Length);
        _acknowledged.ExceptWith(missing);
    }

    private bool Had(DigestMember member, long write) => _disks.InDigest(member.Previous).Contains(write);

    private HashSet<long> Stored(bool withStaged)
    {
        HashSet<long> writes = [];
        fleet.Machines.ForEach(machine => _disks.Collect(machine.Host.Disk, withStaged, writes));
        return writes;
    }
}
