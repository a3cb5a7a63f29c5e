using Veche.Server.Options;

namespace Veche.Server.Limits;

/// <summary>Divides a member's memory among all that its clients can make it hold. docs/sizing.md has the shares.</summary>
/// <param name="HeapBytes">The memory that the heap may use: in a cgroup, three quarters of its limit.</param>
/// <param name="Clients">The share of calls, requests and responses.</param>
internal sealed record MemoryBudget(long HeapBytes, ClientLimits Clients)
{
    /// <summary>More does not make replication faster, and a leader would refuse it.</summary>
    private const long MaxWriteBytes = 32 << 20;

    /// <summary>For the events that wait in watch streams.</summary>
    public long EventBytes => Clients.MemberBytes / 4;

    /// <summary>For commands between proposal and answer. Each is copied for the log, each peer and the store, and a leader gets those of all members.</summary>
    public long WriteBytes => Math.Min(Clients.MemberBytes / 12, MaxWriteBytes);

    /// <summary>For leases, watches and users together.</summary>
    public long StateBytes => HeapBytes / 3;

    /// <summary>The part of <see cref="StateBytes"/> that watches may take.</summary>
    public long WatchBytes => Math.Min(Clients.MemberBytes / 5 * 4, StateBytes);

    /// <summary>For the keys of a deletion while the volume is nearly full.</summary>
    public long DeletionBytes => HeapBytes / 8;

    public static MemoryBudget Of(ServerOptions options)
    {
        long heapBytes = options.HeapBytes ?? GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        return new MemoryBudget(heapBytes, ClientLimits.Of(options, heapBytes));
    }
}
