using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>What a replica is done with does not stay in memory.</summary>
public sealed class ReplicaMemoryTests
{
    [Fact]
    public void A_moving_window_of_entries_allocates_no_new_pieces()
    {
        var cache = new EntryCache();
        Move(2000);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Move(5000);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 << 10);

        void Move(int entries)
        {
            for (int i = 0; i < entries; i++)
            {
                cache.Append(new Entry(cache.EndIndex, 1, EntryKind.NoOp, default));
                cache.Trim(long.MaxValue, 1000);
            }
        }
    }

    [Fact]
    public void Dropped_entries_and_unused_rules_can_be_collected()
    {
        (object Owner, WeakReference Dropped)[] cases =
        [
            Cached(static cache => cache.Trim(2, 0)),
            Cached(static cache => cache.KeepThrough(1)),
            Cached(static cache => cache.Reset(9)),
            AppliedEntry(),
            FirstOfSeventeenRules(),
        ];
        GC.Collect();
        Assert.All(cases, static one => Assert.False(one.Dropped.IsAlive));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (object, WeakReference) Cached(Action<EntryCache> dropSecond)
    {
        var cache = new EntryCache();
        Array.ForEach(EntriesOf(1, 3), entry => cache.Append(entry));
        WeakReference payload = PayloadOf(cache[2]);
        dropSecond(cache);
        return (cache, payload);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (object, WeakReference) AppliedEntry()
    {
        ScriptedReplica follower = Following(Defaults with { EntryCacheBytes = 99 });
        follower.Append(through: 1, commit: 1);
        WeakReference payload = PayloadOf(follower.Persist().Apply![0]);
        follower.Applied(1);
        return (follower, payload);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (object, WeakReference) FirstOfSeventeenRules()
    {
        var pending = new PendingAcknowledgements(maxCount: 9);
        AckRule[] rules = [.. Enumerable.Range(1, 17).Select(static count => AckRule.Members(count, AckStage.Durable))];
        foreach (AckRule rule in rules)
        {
            pending.Add(rule, new PendingAcknowledgement(rule.Count, Self, rule.Count));
            pending.TakeReached(static _ => long.MaxValue, []);
        }

        return (pending, new WeakReference(rules[0]));
    }

    private static WeakReference PayloadOf(Entry entry)
    {
        Assert.True(MemoryMarshal.TryGetArray(entry.Data, out ArraySegment<byte> data));
        return new WeakReference(data.Array);
    }
}
