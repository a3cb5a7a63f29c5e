using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Replica;
using Veche.Simulation.Clients;
using Veche.Store;
using Veche.Store.Leases;

namespace Veche.Simulation.Members;

/// <summary>Keep-alives, which the leader answers. <see cref="LeaseRenewal"/> decides, as on a server; here it is carried out and judged.</summary>
internal sealed partial class Member
{
    /// <summary>Leases that it has renewed since it began to lead.</summary>
    private readonly HashSet<long> _renewed = [];

    /// <summary>Renews a lease in the name of who asks, when this member leads.</summary>
    /// <param name="operation">What a client asked, here or at another member.</param>
    /// <param name="then">Gets the time to live in seconds, 0 when there is no such lease, null when this member cannot say; and why the
    /// caller may not, or null.</param>
    private void RenewFor(Operation operation, Action<long?, string?> then) =>
        GoOn(new LeaseRenewal(_lessor!, Store, operation.Lease, () => WhyNotKept(operation)), operation, isInTurn: false, then);

    private void GoOn(LeaseRenewal renewal, Operation operation, bool isInTurn, Action<long?, string?> then)
    {
        bool wasRenewed = renewal.IsRenewed;
        LeaseRenewalStep step = renewal.Next(LocalNow, Core.Role == Raft.Role.Leader ? Core.Term : null);
        if (renewal.IsRenewed && !wasRenewed)
        {
            _renewed.Add(operation.Lease);
        }

        switch (step)
        {
            case LeaseRenewalStep.Confirm confirm:
                Confirm(confirm, isInTurn, () => GoOn(renewal, operation, isInTurn: true, then));
                break;

            case LeaseRenewalStep.Promise:
                GoOn(renewal, operation, isInTurn, then);
                break;

            case LeaseRenewalStep.Record record:
                _world.Count("leases recorded before a promise");
                Host.Propose(new Command { LeaseCheckpoint = record.Checkpoint, Caller = Itself }.ToByteArray(), result =>
                    End(renewal.Recorded(Recorded(record.Checkpoint, result)), operation, then));
                break;

            default:
                End(step, operation, then);
                break;
        }
    }

    /// <summary>What became of a checkpoint: true when it counts. One that was refused is not in the log, and never will be.</summary>
    private bool Recorded(LeaseCheckpoint checkpoint, object? result)
    {
        if (result is RefusedSubmission)
        {
            _lessor!.Withdraw(checkpoint);
            _world.Count("records of leases refused");
        }

        return result is LeaseCheckpoint;
    }

    private void End(LeaseRenewalStep step, Operation operation, Action<long?, string?> then)
    {
        if (step is LeaseRenewalStep.Refuse refuse)
        {
            then(null, refuse.Error.Message);
            return;
        }

        long? ttl = ((LeaseRenewalStep.Answer)step).TtlSeconds;
        if (ttl == 0)
        {
            CheckGone(operation);
        }

        then(ttl, null);
    }

    /// <summary>
    /// A client asks only for a lease whose grant it was told of, and no lease is granted twice. So it is gone once it is revoked, and not before.
    /// </summary>
    private void CheckGone(Operation operation)
    {
        if (!IsStateWrong && _world.Model.Leases.Any(lease => lease.Id == operation.Lease))
        {
            throw new ViolationException("a lease was reported as gone that is there", $"{Id} at {Store.Applied}: {operation}");
        }

        _world.Count("leases reported as gone");
    }

    /// <summary>A read barrier. In the middle of a turn it begins right behind that.</summary>
    private void Confirm(LeaseRenewalStep.Confirm step, bool isInTurn, Action then)
    {
        if (!isInTurn)
        {
            Step(new ReplicaInput.Read(Host.AddRead(then), MaxEntriesBehind: step.MaxEntriesBehind));
            return;
        }

        int incarnation = Incarnation;
        _world.Later(1_000, () =>
        {
            if (State == MemberState.Up && Incarnation == incarnation)
            {
                Confirm(step, isInTurn: false, then);
            }
        });
    }

    private StoreError? WhyNotKept(Operation operation)
    {
        StoreError? why;
        try
        {
            why = Store.CheckKeep(operation.Caller, operation.Lease);
        }
        catch (StateDamagedException exception) when (IsStateWrong)
        {
            return new StoreError(StoreErrorCode.DataLoss, exception.Message);
        }

        if (!IsStateWrong
            && _world.Model.Index == Store.AppliedIndex
            && _world.Model.WhyNotKept(operation.Caller, operation.Lease) is var expected
            && why?.Message != expected)
        {
            throw new ViolationException(
                why is null ? "a lease was kept alive for a user without permission" : "a lease was not kept alive, without reason",
                $"{Id} at {Store.Applied}: {operation}, for {operation.Caller}: {why?.Message}; it should be {expected}");
        }

        if (why is not null)
        {
            _world.Count("keep-alives refused without permission");
        }
        else if (operation.Caller is not null)
        {
            _world.Count("leases kept alive for users");
        }

        return why;
    }
}
