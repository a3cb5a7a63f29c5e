using System.Diagnostics;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Replica;
using Veche.Server.Admission;
using Veche.Server.Auth;
using Veche.Server.Direct;
using Veche.Server.ExactlyOnce;
using Veche.Server.Locks;
using Veche.Server.Semantics;
using Veche.Store;
using Veche.Store.Writing;

namespace Veche.Server.Writes;

/// <summary>The way of every command to the replica, past all that may refuse it here.</summary>
internal sealed class Proposals
{
    /// <summary>With more entries committed and not applied yet, and for longer than the delay bound, new ones are refused. etcd's number.</summary>
    private const long MaxUnappliedEntries = 5000;

    /// <summary>The same for a lease revocation with the feature gate PriorityRequest. etcd's bound.</summary>
    private const long MaxUnappliedEntriesWithPriority = 2 * MaxUnappliedEntries;

    private readonly MemberContext _member;
    private readonly IReplicaHost _host;
    private readonly WriteGate _writes;
    private readonly WriteAdmission _admission;
    private readonly QuotaGuard _quota;
    private readonly ApplyLag _lag;
    private readonly ClientShares _shares = new();

    /// <param name="member">Whose data has the quota.</param>
    /// <param name="host">Takes the commands.</param>
    /// <param name="writes">Knows what a write waits for.</param>
    /// <param name="admission">Refuses writes of clients that would wait too long, or crowd out others.</param>
    public Proposals(MemberContext member, IReplicaHost host, WriteGate writes, WriteAdmission admission)
    {
        _member = member;
        _host = host;
        _writes = writes;
        _admission = admission;
        _quota = new QuotaGuard(member, this);
        _lag = new ApplyLag(member.Options.WriteDelayBoundMs);
    }

    /// <summary>Has a command committed and applied, and returns its answer with the whole header.</summary>
    /// <exception cref="RpcException">It was refused, or nobody knows whether it will happen.</exception>
    /// <exception cref="OperationCanceledException">It was dropped: it had no effect and will have none.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<TResponse> ProposeAsync<TResponse>(
        Command command, CancellationToken cancellationToken, Write? write = null, AdmissionTicket ticket = default, ServerCallContext? call = null)
        where TResponse : class
    {
        bool isCompleted = false;
        long heldBytes = 0;
        Limits.WriteMemory memory = write?.Concern.Level is WriteLevel.Members or > WriteLevel.Majority ? _member.WideWriteMemory : _member.WriteMemory;
        try
        {
            if (call is not DetachedCallContext && IsTooFarBehindFor(command))
            {
                throw Errors.TooManyRequests();
            }

            _member.StateMemory.Admit(command);
            long bytes = call is null or DetachedCallContext ? 0 : command.CalculateSize();
            await memory.TakeAsync(bytes, cancellationToken).ConfigureAwait(false);
            heldBytes = bytes;
            await _quota.CheckAsync(command, cancellationToken).ConfigureAwait(false);

            // A command that has left this member is awaited even if its client is gone: it still takes memory, and a lock's cleanup must know the outcome.
            cancellationToken.ThrowIfCancellationRequested();
            object? result;
            if (write is not null)
            {
                result = await _writes.ProposeAsync<TResponse>(command, write, cancellationToken).ConfigureAwait(false);
            }
            else
            {
                long started = Stopwatch.GetTimestamp();
                try
                {
                    CommandBuffer buffer = command.ToBuffer();

                    // All that follows a direct call is a send that does not wait. gRPC's calls go on in Kestrel, and locks with further requests.
                    result = await _host.ProposeForClientAsync(buffer, isBrief: call is DirectCall, cancellationToken).ConfigureAwait(false);
                    isCompleted = true;
                }
                catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException)
                {
                    _writes.Metrics.Ended(
                        WriteConcern.Majority, exception is RefusedException ? WriteOutcome.Refused : WriteOutcome.Unknown, Stopwatch.GetElapsedTime(started));
                    throw Errors.Of(exception);
                }
                finally
                {
                    _member.Meters.Requests.ProposalEnded(command, isCompleted, started);
                }

                _writes.Metrics.Ended(WriteConcern.Majority, WriteOutcome.Success, Stopwatch.GetElapsedTime(started));
            }

            isCompleted = true;
            return result as TResponse ?? throw Errors.Of((StoreError)result!);
        }
        catch (RpcException exception) when (exception.Status.Detail == Errors.TooManyRequestsText)
        {
            _admission.CountRefusalForBacklog();
            throw;
        }
        finally
        {
            _ = memory.ReleaseAsync(heldBytes, write?.Settled ?? Task.CompletedTask);
            ticket.End(isCompleted);
        }
    }

    /// <summary>The same in the name of whoever makes a call: what they may is judged where the command is applied.</summary>
    /// <exception cref="RpcException">It was refused, or nobody knows whether it will happen.</exception>
    public ValueTask<TResponse> ProposeAsync<TResponse>(Command command, ServerCallContext context)
        where TResponse : class
    {
        SessionTerms.Attach(command, context);
        command.Caller = context.Caller();
        Write? write = _writes.Begin(command, context);
        AdmissionTicket ticket = Admit(command, context);
        return command.SessionId == 0
            ? ProposeAsync<TResponse>(command, context.CancellationToken, write, ticket, context)
            : ProposeInSessionAsync<TResponse>(command, write, ticket, context);
    }

    private bool IsTooFarBehindFor(Command command)
    {
        MemberStatus status = _host.Status;
        bool hasPriority = command.BodyCase == Command.BodyOneofCase.LeaseRevoke && _member.Options.PriorityRequest;
        return status.CommitIndex - status.AppliedIndex > (hasPriority ? MaxUnappliedEntriesWithPriority : MaxUnappliedEntries)
            && _lag.IsOverBound(status.CommitIndex, status.AppliedIndex, Environment.TickCount64);
    }

    /// <summary>
    /// Only changes of keys are limited. Leases, users and members are rare, and the cleanup after a disconnected client must always get through.
    /// </summary>
    private AdmissionTicket Admit(Command command, ServerCallContext context)
    {
        if (command.BodyCase is not (Command.BodyOneofCase.Put or Command.BodyOneofCase.DeleteRange or Command.BodyOneofCase.Txn)
            || context is DetachedCallContext)
        {
            return default;
        }

        ClientShare client = _shares.Of(command.Caller, context);
        long nowMs = Environment.TickCount64;
        return _admission.TryEnter(client, nowMs) ? new AdmissionTicket(_admission, client, nowMs) : throw Errors.TooManyRequests();
    }

    private async ValueTask<TResponse> ProposeInSessionAsync<TResponse>(Command command, Write? write, AdmissionTicket ticket, ServerCallContext context)
        where TResponse : class
    {
        try
        {
            return await ProposeAsync<TResponse>(command, context.CancellationToken, write, ticket, context).ConfigureAwait(false);
        }
        catch (RpcException exception) when (exception.Trailers.GetValue(MetadataNames.Outcome) is not null)
        {
            // The session knows more of the request than its place in the log does.
            throw new RpcException(
                exception.Status, new Metadata { { MetadataNames.Outcome, OutcomeToken.Of(command.SessionId, command.SessionSequence).ToString() } });
        }
    }
}
