using Google.Protobuf;
using Veche.Store.Mvcc;

namespace Veche.Store.Leases;

/// <summary>When the newest key of each large lease was created, for as long as its keys stay the same. Bounded. Safe to use from several threads.</summary>
/// <remarks>The writer reports a change before readers can see it. Leases share slots, so a change may outdate another lease's entry too.</remarks>
internal sealed class LeaseAges
{
    private const int Slots = 1021;
    private const int MinKeys = 8;

    private readonly long[] _changedAt = new long[Slots];
    private readonly Entry?[] _known = new Entry?[Slots];

    /// <summary>A key is attached or detached at a revision that no reader can see yet.</summary>
    public void Change(long lease, long revision)
    {
        ref long changedAt = ref _changedAt[SlotOf(lease)];
        Volatile.Write(ref changedAt, Math.Max(changedAt, revision));
    }

    /// <summary>The highest create revision among a lease's keys; null when it has none.</summary>
    public long? NewestKey(in OpenState state, long lease)
    {
        int slot = SlotOf(lease);
        Entry? known = Volatile.Read(ref _known[slot]);
        if (known?.Lease == lease && Volatile.Read(ref _changedAt[slot]) <= Math.Min(known.ReadAt, state.Revision))
        {
            return known.Newest;
        }

        long newest = 0;
        int keys = 0;
        foreach (ByteString key in LeaseKeys.Read(state.View, lease, KeyRange.All))
        {
            newest = Math.Max(newest, MvccReader.Current(state.View, key.Span, withValue: false)?.CreateRevision ?? 0);
            keys++;
        }

        if (keys >= MinKeys)
        {
            Volatile.Write(ref _known[slot], new Entry(lease, state.Revision, newest));
        }

        return keys == 0 ? null : newest;
    }

    private static int SlotOf(long lease) => (int)(unchecked((ulong)lease) % Slots);

    private sealed record Entry(long Lease, long ReadAt, long Newest);
}
