using Veche.Api;
using Veche.Api.V1;
using Veche.Replica;
using Veche.Simulation.Clients;
using Veche.Simulation.Verdicts;
using Veche.Store;

namespace Veche.Simulation.Members;

/// <summary>What clients ask of a member: writes into the log, reads when they may be served, leases by whoever leads.</summary>
internal sealed partial class Member
{
    private const long SweepNs = 200_000_000;

    public void OnRequest(Operation operation)
    {
        if (IsWitness)
        {
            Refuse(operation, "a witness");
            return;
        }

        if (IsQuarantined)
        {
            Refuse(operation, "in quarantine");
            return;
        }

        if (Core.Configuration is { AllMembers.Count: > 0 } members && !members.Contains(Id))
        {
            _world.Count("requests to removed members");
        }

        operation.Caller = operation.Who?.RecognisedBy(Store.Auth);
        switch (operation.Kind)
        {
            case OperationKind.Get or OperationKind.GetAll or OperationKind.GetSerializable or OperationKind.Range or OperationKind.ReadTransact:
                Read(operation);
                break;
            case OperationKind.LeaseKeepAlive:
                KeepAlive(operation);
                break;
            default:
                Propose(operation, InNameOfCaller(operation));
                break;
        }
    }

    /// <summary>What a server does several times a second: checks of its state and of its peers.</summary>
    private void OnSweep()
    {
        SeeToQuarantine();
        if (!IsRunning)
        {
            return;
        }

        _world.PreferenceRules.Look(this);
        if (Peers is { } peers)
        {
            peers.Sweep();
            Host.WriteCommitHint();
            _world.PeerRules.Check(this);
        }

        ScheduleSweep();
    }

    private void ScheduleSweep()
    {
        if (IsRunning)
        {
            Host.After(SweepNs, OnSweep, EventKind.Sweep);
        }
    }

    private void Propose(Operation? operation, ReadOnlyMemory<byte> command, Action<object?>? then = null)
    {
        if (operation is not null && !Host.HasRoom && !Store.MayUseReserve(command))
        {
            Refuse(operation, "no space");
            return;
        }

        ProposeWithConcern(command, Ended, operation);

        void Ended(object? result)
        {
            then?.Invoke(result);
            if (operation is not null && result is RefusedSubmission refused)
            {
                Refuse(operation, refused.Reason.ToString());
            }
        }
    }

    /// <summary>The client gets its answer now, whatever the concern, so that the model judges it. The <see cref="AcknowledgementJudge"/> judges the concern.</summary>
    public override object? ResultFor(SimulatedCaller caller, long index, object? result)
    {
        caller.Tell(result);
        Complete(caller, index, result);
        return result;
    }

    private void Complete(SimulatedCaller caller, long index, object? result)
    {
        Expected expected = _world.Model.TakeAnswerAt(index);
        if (caller.Operation is not Operation operation)
        {
            CheckOwn(index, result, expected);
            return;
        }

        if (IsStateWrong)
        {
            Reply(operation, Outcome.Done);
            return;
        }

        (long revision, bool succeeded, string? refusal) = result switch
        {
            PutResponse put => (put.Header.Revision, true, null),
            DeleteRangeResponse delete => (delete.Header.Revision, delete.Deleted > 0, null),
            TxnResponse txn => (txn.Header.Revision, txn.Succeeded, null),
            CompactionResponse compaction => (compaction.Header.Revision, true, null),
            LeaseGrantResponse grant => (grant.Header.Revision, true, null),
            OpenSessionResponse open => (open.Header.Revision, true, null),
            LeaseRevokeResponse revoke => (revoke.Header.Revision, true, (string?)null),
            StoreError error => (expected.Revision, false, error.Message),
            _ => (-1L, false, $"an answer of type {result?.GetType().Name}"),
        };
        if (refusal is null && expected.Answer is { } whole && !whole.Equals(result))
        {
            throw new ViolationException("an answer is not what the model says", $"{Id}, index {index}, {operation}: answered {result}; expected {whole}");
        }

        if (revision != expected.Revision || succeeded != expected.Succeeded || refusal != expected.Refusal)
        {
            throw new ViolationException(
                "an answer is not what the model says",
                $"{Id}, index {index}, {operation}: answered revision {revision}, {succeeded}, {refusal}; expected {expected}");
        }

        CountWrite(operation, refusal);
        if (expected.LeavesNumberFree && operation.SessionSequence > 0)
        {
            // One copy was refused and left its number free; another may be done, or have been.
            if (operation.Decided == Outcome.Done)
            {
                _world.Count("retries refused after the write was done");
            }

            Refuse(operation, refusal!);
            return;
        }

        operation.Revision = expected.Revision;
        operation.MadeRevision = expected.MadeRevision;
        operation.Succeeded = succeeded;
        operation.Refusal = refusal;
        operation.Decided = refusal is null ? Outcome.Done : Outcome.Refused;
        Reply(operation, refusal is null ? Outcome.Done : Outcome.Refused);
    }

    /// <summary>From the state as it is here.</summary>
    private void Serve(Operation operation)
    {
        operation.JudgedAt = _world.Judge.Canon.NumberOf(Store.AppliedIndex);
        try
        {
            switch (operation.Request)
            {
                case RangeRequest range:
                    RangeResponse found = Store.Range(range, operation.Caller);
                    operation.Response = found;
                    operation.Revision = found.Header.Revision;
                    Reply(operation, Outcome.Done);
                    break;
                case TxnRequest transaction:
                    TxnResponse response = Store.ReadTransaction(transaction, operation.Caller);
                    operation.Response = response;
                    operation.Revision = response.Header.Revision;
                    Reply(operation, Outcome.Done);
                    break;
                default:
                    Answer(operation, Store.Range((RangeRequest)operation.ReadRequest, operation.Caller));
                    break;
            }
        }
        catch (StoreException exception)
        {
            Refuse(operation, exception.Message);
        }
        catch (StateDamagedException exception) when (IsStateWrong)
        {
            Refuse(operation, exception.Message);
        }
    }

    private void Answer(Operation operation, RangeResponse response)
    {
        operation.Revision = response.Header.Revision;
        if (operation.Kind == OperationKind.GetAll)
        {
            long[] values = new long[_world.Keys];
            foreach (KeyValue kv in response.Kvs)
            {
                values[KeyNames.NumberOf(kv.Key)] = ValueBytes.Read(kv.Value);
            }

            operation.ReadAll = values;
        }
        else if (response.Kvs.Count > 0)
        {
            operation.Read = ValueBytes.Read(response.Kvs[0].Value);
            operation.ReadModRevision = response.Kvs[0].ModRevision;
        }

        Reply(operation, Outcome.Done);
    }

    private void Refuse(Operation operation, string reason)
    {
        operation.Refusal = reason;
        Reply(operation, Outcome.Refused);
    }

    private void Reply(Operation operation, Outcome outcome)
    {
        if (outcome == Outcome.Done)
        {
            _world.StateRules.Shows(this, _quarantine!.Vote.State);
        }

        // What a wrong state makes of a request, before anybody could know, says nothing of the others: its connection breaks.
        if (!IsStateWrong)
        {
            _world.Reply(this, operation, outcome);
        }
    }

    private void FailEverything()
    {
        Host.FailRequests();
        DropWaitingForTokens();
    }
}
