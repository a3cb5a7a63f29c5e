using Grpc.Core;
using Veche.Store;

namespace Veche.Server.Limits;

/// <summary>The memory of leases and watches. They stay for as long as their clients like, so a new one is refused instead of made to wait. Thread-safe.</summary>
internal sealed class StateMemory(MemoryBudget budget, KeyValueStore store)
{
    /// <summary>About what a lease takes in the store's table and in the leader's queues.</summary>
    public const int BytesPerLease = 300;

    private long _watchBytes;
    private long _othersMaxLeases = long.MaxValue;

    public long LeaseBytes => (long)store.LeaseCount * BytesPerLease;

    public long WatchBytes => Volatile.Read(ref _watchBytes);

    /// <summary>The leases that this member has the memory for, without watches.</summary>
    public long OwnMaxLeases => budget.StateBytes / BytesPerLease;

    /// <summary>Sets the lowest limit among the other members: each of them keeps every lease.</summary>
    public void LimitLeases(long count) => Volatile.Write(ref _othersMaxLeases, count);

    /// <summary>Before the proposal, because members with different limits must apply the same. Grants that are under way may pass the limit.</summary>
    /// <exception cref="RpcException">There is no memory for another lease.</exception>
    public void AdmitLease()
    {
        long maxLeases = Math.Min((budget.StateBytes - WatchBytes) / BytesPerLease, Volatile.Read(ref _othersMaxLeases));
        if (store.LeaseCount >= maxLeases)
        {
            throw new RpcException(new Status(
                StatusCode.ResourceExhausted, $"veche: too many leases: the members have memory for {maxLeases}; revoke some, or give every member more memory"));
        }
    }

    /// <summary>Whether the watches of a stream may grow by so much. One stream cannot take all.</summary>
    public bool HasRoomForWatches(long streamBytes, long moreBytes) =>
        streamBytes + moreBytes <= budget.WatchBytes / 3 * 2 && WatchBytes + moreBytes <= Math.Min(budget.WatchBytes, budget.StateBytes - LeaseBytes);

    public void AddWatchBytes(long bytes) => Interlocked.Add(ref _watchBytes, bytes);
}
