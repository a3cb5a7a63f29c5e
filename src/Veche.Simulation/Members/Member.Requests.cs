using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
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
    private const int MaxRevocationsPerSweep = 50;

    private readonly RequestTable _requests;
    private readonly List<long> _expired = [];

    private void OnRequest(Operation operation)
    {
        _requests.DropExpired(LocalNow);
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

        operation.Caller = operation.Who?.RecognisedBy(_store!.Auth);
        switch (operation.Kind)
        {
            case OperationKind.Get or OperationKind.GetAll or OperationKind.ReadTransact:
            case OperationKind.Range when !operation.IsSerializable:
                long readId = _requests.Add(new RequestTable.PendingRead(operation, _world.Judge.Canon.CommittedIndex));
                Step(new ReplicaInput.Read(readId, AllowLease: _plan.LeaseClockDriftBoundMs is not null && _random.Chance(0.7)));
                break;
            case OperationKind.GetSerializable or OperationKind.Range:
                ServeAfter(operation);
                break;
            case OperationKind.LeaseKeepAlive:
                KeepAlive(operation);
                break;
            default:
                Propose(operation, InNameOfCaller(operation));
                break;
        }
    }

    private void OnCall(CallMessage call)
    {
        void Answer(long? ttl, string? denied) => _world.Delivery.Answer(this, call.From, new CallAnswer(ttl, call.Operation, denied));

        if (IsQuarantined)
        {
            Answer(null, null);
        }
        else
        {
            RenewFor(call.Operation, Answer);
        }
    }

    private void OnCallReply(CallAnswer answer)
    {
        if (IsQuarantined)
        {
            Refuse(answer.Operation, "in quarantine");
        }
        else if (answer.Ttl is { } ttl)
        {
            Renewed(answer.Operation, ttl);
        }
        else
        {
            Refuse(answer.Operation, answer.Denied ?? "not the leader");
        }
    }

    /// <summary>What a server does several times a second: leases that have run out, and a disk that may have room again.</summary>
    private void OnSweep()
    {
        if (!_log!.HasRoom && !PrepareNextSegment())
        {
            return;
        }

        _requests.DropExpired(LocalNow);
        SeeToQuarantine();
        if (!IsRunning)
        {
            return;
        }

        _world.PreferenceRules.Look(this);
        if (Peers is { } peers)
        {
            peers.Sweep();
            WriteCommitHint();
            _world.PeerRules.Check(this);
        }

        if (IsQuarantined)
        {
            // Which leases there are is part of the state that is not to be trusted.
            ScheduleSweep();
            return;
        }

        long term = _lessor!.TakeExpired(LocalNow, MaxRevocationsPerSweep, _expired);
        foreach (long lease in _expired)
        {
            _world.LeaseExpires(this, lease);
            Propose(null, new Command { LeaseRevoke = new LeaseRevokeRequest { ID = lease }, ExpiredInTerm = (ulong)term, Caller = Itself }.ToByteArray());
            if (!IsRunning)
            {
                break;
            }
        }

        _expired.Clear();
        if (IsRunning && _lessor!.TakeCheckpoint(LocalNow) is { } checkpoint)
        {
            _world.Count("leases recorded");
            Propose(null, new Command { LeaseCheckpoint = checkpoint, Caller = Itself }.ToByteArray(), result => Recorded(checkpoint, result));
        }

        ScheduleSweep();
    }

    private void ScheduleSweep()
    {
        if (IsRunning)
        {
            _world.After(this, EventKind.Sweep, SweepNs, 0, null);
        }
    }

    private void KeepAlive(Operation operation)
    {
        if (_lessor!.IsPrimary)
        {
            RenewFor(operation, (ttl, denied) => OnCallReply(new CallAnswer(ttl, operation, denied)));
        }
        else if (_world.Find(Core.Leader) is { } leader && leader != this)
        {
            _world.Delivery.Call(this, leader, new CallMessage(Number, operation.Lease, operation));
        }
        else
        {
            Refuse(operation, "no leader");
        }
    }

    private void Renewed(Operation operation, long ttl)
    {
        operation.Succeeded = ttl > 0;
        Reply(operation, Outcome.Done);
    }

    private void Propose(Operation? operation, ReadOnlyMemory<byte> command, Action<object?>? then = null)
    {
        Submission submission = Await(operation, command, then);
        if (_log is { HasRoom: false } && operation is not null)
        {
            _requests.Take(submission.Sequence);
            Refuse(operation, "no space");
            return;
        }

        Step(new ReplicaInput.Submit([submission]));
    }

    /// <summary>In the middle of a turn, so that it goes in with the next.</summary>
    private void ProposeOwn(ReadOnlyMemory<byte> command, Action<object?> then) => _requests.SubmitNext(Await(null, command, then));

    private Submission Await(Operation? operation, ReadOnlyMemory<byte> command, Action<object?>? then) =>
        _requests.Add(operation, command, LocalNow + (_plan.RequestTimeoutMs * 1_000_000L), _plan.AcknowledgementRules, then);

    private void Complete(long sequence, long index, object? result)
    {
        if (_requests.Take(sequence) is not { } waiter)
        {
            return;
        }

        waiter.Then?.Invoke(result);
        Expected expected = _world.Model.TakeAnswerAt(index);
        if (waiter.Operation is not { } operation)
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

    private void ServeReads(List<long> ready)
    {
        foreach (long readId in ready)
        {
            if (_requests.TakeRead(readId) is not { } read)
            {
                continue;
            }

            if (read.Then is { } then)
            {
                then();
                continue;
            }

            if (AppliedIndex < read.CommittedBefore)
            {
                throw new ViolationException(
                    "a linearizable read would not show what was committed before it",
                    $"{Id} serves {read.Operation} with {AppliedIndex} applied; {read.CommittedBefore} was committed when it was asked");
            }

            Serve(read.Operation!);
        }
    }

    /// <summary>From the state as it is here.</summary>
    private void Serve(Operation operation)
    {
        operation.JudgedAt = _store!.AppliedIndex;
        try
        {
            switch (operation.Request)
            {
                case RangeRequest range:
                    RangeResponse found = _store!.Range(range, operation.Caller);
                    operation.Response = found;
                    operation.Revision = found.Header.Revision;
                    Reply(operation, Outcome.Done);
                    break;
                case TxnRequest transaction:
                    TxnResponse response = _store!.ReadTransaction(transaction, operation.Caller);
                    operation.Response = response;
                    operation.Revision = response.Header.Revision;
                    Reply(operation, Outcome.Done);
                    break;
                default:
                    Answer(operation, _store!.Range((RangeRequest)operation.ReadRequest, operation.Caller));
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

    private void TakeRefused(List<RefusedSubmission> refusals)
    {
        foreach (RefusedSubmission refused in refusals)
        {
            if (_requests.Find(refused.Sequence) is not { } waiter)
            {
                continue;
            }

            if (refused.Reason == SubmissionRefusal.NotLeading && waiter.Submission.DeadlineNs > LocalNow)
            {
                // Provably not proposed, so it may be tried again, as long as somebody waits for it.
                _requests.SubmitNext(waiter.Submission);
                continue;
            }

            _requests.Take(refused.Sequence);
            waiter.Then?.Invoke(refused);
            if (waiter.Operation is { } operation)
            {
                Refuse(operation, refused.Reason.ToString());
            }
        }
    }

    protected override void AfterStep()
    {
        if (IsRunning && _requests.TakeNext() is { } submissions)
        {
            Step(new ReplicaInput.Submit(submissions));
        }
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
            _world.Delivery.Reply(this, operation, outcome);
        }
    }

    private void FailEverything()
    {
        _requests.Clear();
        DropWaitingForTokens();
    }
}
