using Grpc.Core;
using Veche.Api.Commands;
using Veche.Store;
using AuthChange = Veche.Api.Commands.AuthCommand.BodyOneofCase;

namespace Veche.Server.Limits;

/// <summary>The memory of leases and users, which every member keeps. Thread-safe.</summary>
internal sealed class StateMemory(MemoryBudget budget, KeyValueStore store)
{
    private long _watchBytes;
    private long _othersMaxLeases = long.MaxValue;

    public long LeaseBytes => (long)store.LeaseCount * MemoryCosts.Lease;

    /// <summary>A restored store may have more leases than their share. Clients must still be able to revoke them.</summary>
    public long ChargedBytes => Math.Min(LeaseBytes + UserBytes, budget.StateBytes);

    /// <summary>For the metrics: watches are charged to their connections.</summary>
    public long WatchBytes => Volatile.Read(ref _watchBytes);

    public long UserBytes => store.Auth.MemoryBytes;

    /// <summary>A third of what the smallest member has for leases.</summary>
    public long MaxUserBytes => Math.Min(OwnMaxLeases, Volatile.Read(ref _othersMaxLeases)) * MemoryCosts.Lease / 3;

    /// <summary>The leases that this member has the memory for.</summary>
    public long OwnMaxLeases => budget.StateBytes / MemoryCosts.Lease;

    /// <summary>Sets the lowest limit among the other members: each of them keeps every lease.</summary>
    public void LimitLeases(long count) => Volatile.Write(ref _othersMaxLeases, count);

    /// <summary>Before the proposal, because members with different limits must apply the same. Commands that are under way may pass the limit.</summary>
    /// <exception cref="RpcException">There is no memory for what the command adds.</exception>
    public void Admit(Command command)
    {
        if (command.LeaseGrant is not null)
        {
            long maxLeases = Math.Min((budget.StateBytes - UserBytes) / MemoryCosts.Lease, Volatile.Read(ref _othersMaxLeases));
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

    public void AddWatchBytes(long bytes) => Interlocked.Add(ref _watchBytes, bytes);

    private static RpcException Refusal(string what) => new(new Status(StatusCode.ResourceExhausted, $"veche: too many {what}, or give every member more memory"));
}
