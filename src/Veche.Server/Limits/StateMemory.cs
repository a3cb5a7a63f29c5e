using Grpc.Core;
using Veche.Api.Commands;
using Veche.Store;
using AuthChange = Veche.Api.Commands.AuthCommand.BodyOneofCase;

namespace Veche.Server.Limits;

/// <summary>The memory of leases, watches and users. They stay for as long as their clients like, so a new one is refused instead of made to wait. Thread-safe.</summary>
internal sealed class StateMemory(MemoryBudget budget, KeyValueStore store)
{
    /// <summary>About what a lease takes in the store's table and in the leader's queues.</summary>
    public const int BytesPerLease = 300;

    private long _watchBytes;
    private long _othersMaxLeases = long.MaxValue;

    public long LeaseBytes => (long)store.LeaseCount * BytesPerLease;

    public long WatchBytes => Volatile.Read(ref _watchBytes);

    public long UserBytes => store.Auth.MemoryBytes;

    public bool IsLarge => LeaseBytes + WatchBytes + UserBytes > budget.StateBytes / 2;

    /// <summary>A third of what the smallest member has for leases.</summary>
    public long MaxUserBytes => Math.Min(OwnMaxLeases, Volatile.Read(ref _othersMaxLeases)) * BytesPerLease / 3;

    /// <summary>The leases that this member has the memory for, without watches.</summary>
    public long OwnMaxLeases => budget.StateBytes / BytesPerLease;

    /// <summary>Sets the lowest limit among the other members: each of them keeps every lease.</summary>
    public void LimitLeases(long count) => Volatile.Write(ref _othersMaxLeases, count);

    /// <summary>Before the proposal, because members with different limits must apply the same. Commands that are under way may pass the limit.</summary>
    /// <exception cref="RpcException">There is no memory for what the command adds.</exception>
    public void Admit(Command command)
    {
        if (command.LeaseGrant is not null)
        {
            long maxLeases = Math.Min((budget.StateBytes - WatchBytes - UserBytes) / BytesPerLease, Volatile.Read(ref _othersMaxLeases));
            if (store.LeaseCount >= maxLeases)
            {
                throw Refusal($"leases: the members have memory for {maxLeases}; revoke some");
            }
        }
        else if (command.Auth?.BodyCase is AuthChange.UserAdd or AuthChange.RoleAdd or AuthChange.UserGrantRole or AuthChange.RoleGrantPermission
            && UserBytes + (2L * command.CalculateSize()) > MaxUserBytes)
        {
            throw Refusal($"users, roles and permissions: the members have {MaxUserBytes} bytes of memory for them; delete some");
        }
    }

    /// <summary>Whether the watches of a stream may grow by so much. One stream cannot take all.</summary>
    public bool HasRoomForWatches(long streamBytes, long moreBytes) =>
        streamBytes + moreBytes <= budget.WatchBytes / 3 * 2 && WatchBytes + moreBytes <= Math.Min(budget.WatchBytes, budget.StateBytes - LeaseBytes - UserBytes);

    public void AddWatchBytes(long bytes) => Interlocked.Add(ref _watchBytes, bytes);

    private static RpcException Refusal(string what) => new(new Status(StatusCode.ResourceExhausted, $"veche: too many {what}, or give every member more memory"));
}
