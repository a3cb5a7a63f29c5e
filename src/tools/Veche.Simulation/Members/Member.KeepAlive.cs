using Veche.Api.Commands;
using Veche.Replica;
using Veche.Simulation.Clients;
using Veche.Store;
using Veche.Store.Leases;

namespace Veche.Simulation.Members;

/// <summary>Passes keep-alives to the <see cref="LeaseHost"/>, and judges what it does.</summary>
internal sealed partial class Member : ILeasingMember
{
    private LeaseHost? _leases;

    public LeaseHost Leases => _leases!;

    public void Expires(long lease) => _world.LeaseExpires(this, lease);

    /// <summary>A client asks only for a lease whose grant it was told of, and no lease is granted twice. So it is gone once it is revoked, and not before.</summary>
    public void Promises(long lease, long ttlSeconds)
    {
        if (ttlSeconds != 0)
        {
            return;
        }

        if (!IsStateWrong && _world.Model.Leases.Any(known => known.Id == lease))
        {
            throw new ViolationException("a lease was reported as gone that is there", $"{Id} at {Store.Applied}: lease {lease}");
        }

        _world.Count("leases reported as gone");
    }

    public StoreError? CheckKeep(Caller? caller, long lease)
    {
        StoreError? why;
        try
        {
            why = Store.CheckKeep(caller, lease);
        }
        catch (StateDamagedException exception) when (IsStateWrong)
        {
            return new StoreError(StoreErrorCode.DataLoss, exception.Message);
        }

        if (!IsStateWrong
            && _world.Model.Index == Store.AppliedIndex
            && _world.Model.WhyNotKept(caller, lease) is var expected
            && why?.Message != expected)
        {
            throw new ViolationException(
                why is null ? "a lease was kept alive for a user without permission" : "a lease was not kept alive, without reason",
                $"{Id} at {Store.Applied}: lease {lease}, for {caller}: {why?.Message}; it should be {expected}");
        }

        if (why is not null)
        {
            _world.Count("keep-alives refused without permission");
        }
        else if (caller is not null)
        {
            _world.Count("leases kept alive for users");
        }

        return why;
    }

    private void KeepAlive(Operation operation) => Leases.KeepAlive(operation.Lease, operation.Caller, step =>
    {
        if (!IsQuarantined && step is LeaseRenewalStep.Answer { TtlSeconds: { } ttlSeconds })
        {
            operation.Succeeded = ttlSeconds > 0;
            Reply(operation, Outcome.Done);
        }
        else
        {
            Refuse(operation, IsQuarantined ? "in quarantine" : (step as LeaseRenewalStep.Refuse)?.Error.Message ?? "no leader");
        }
    });
}
