using System.Diagnostics;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Server.Admission;
using Veche.Server.Auth;
using Veche.Server.Direct;
using Veche.Server.ExactlyOnce;
using Veche.Server.Locks;
using Veche.Server.Reads;
using Veche.Server.Semantics;
using Veche.Store;
using Veche.Store.Writing;

namespace Veche.Server.Writes;

/// <summary>The one path of every command to the replica: its concern, the <see cref="WriteChecks"/>, the proposal, and its outcome as an answer.</summary>
internal sealed class Proposals
{
    private readonly MemberContext _member;
    private readonly WriteGate _concerns;
    private readonly WriteChecks _checks;

    public Proposals(MemberContext member, WriteGate concerns, WriteAdmission admission, ReadConfirmation confirmation) =>
        (_member, _concerns, _checks) = (member, concerns, new WriteChecks(member, admission, confirmation, this));

    /// <summary>Has one of the member's own commands committed and applied, and returns its answer.</summary>
    /// <exception cref="RpcException">It was refused, or its outcome is unknown.</exception>
    /// <exception cref="OperationCanceledException">It was dropped: it had no effect and will have none.</exception>
    public ValueTask<TResponse> ProposeAsync<TResponse>(Command command, CancellationToken cancellationToken)
        where TResponse : class => ProposeAsync<TResponse>(command, call: null, cancellationToken);

    /// <summary>The same for a client. Its permissions are checked where the command is applied.</summary>
    public ValueTask<TResponse> ProposeAsync<TResponse>(Command command, ServerCallContext context)
        where TResponse : class
    {
        SessionTerms.Attach(command, context);
        command.Caller = context.Caller();
        return ProposeAsync<TResponse>(command, context, context.CancellationToken);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<TResponse> ProposeAsync<TResponse>(Command command, ServerCallContext? call, CancellationToken cancellationToken)
        where TResponse : class
    {
        // A lock's cleanup waits for the commit alone: a write concern that cannot be reached would keep it retrying.
        Write? write = call is null or DetachedCallContext ? null : _concerns.Begin(command, call);
        WriteConcern concern = write?.Concern ?? WriteConcern.Majority;
        bool isWide = concern.Level is WriteLevel.Members or > WriteLevel.Majority;
        AdmittedWrite admitted = await _checks.AdmitAsync(command, call, isWide, cancellationToken).ConfigureAwait(false);
        long started = Stopwatch.GetTimestamp();
        object? result = null;
        try
        {
            // A command that has left this member is awaited even if its client is gone: it still takes memory, and a lock's cleanup must know the outcome.
            // All that follows a direct call is a send that does not wait. gRPC's calls go on in Kestrel, and locks with further requests.
            bool isBrief = call is DirectCall && call.Method.StartsWith("/etcdserverpb.", StringComparison.Ordinal);
            result = await (write is null
                ? _member.Host.ProposeForClientAsync(command.ToBuffer(), isBrief, cancellationToken)
                : _concerns.AwaitAsync(command, write, cancellationToken)).ConfigureAwait(false);
            _concerns.Metrics.Ended(concern, WriteOutcome.Success, Stopwatch.GetElapsedTime(started));
            return result is StoreError error ? throw Errors.Of(error) : (TResponse)result!;
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or RuleNotReachedException)
        {
            _concerns.Metrics.Ended(concern, exception is RefusedException ? WriteOutcome.Refused : WriteOutcome.Unknown, Stopwatch.GetElapsedTime(started));
            write?.SayFailed(exception);
            throw ErrorOf(command, exception);
        }
        finally
        {
            _member.Meters.Requests.ProposalEnded(command, result is not null, started);
            _checks.End(admitted, result is not null, write?.Settled);
        }
    }

    private RpcException ErrorOf(Command command, Exception exception) => exception switch
    {
        RefusedException { Reason: RefusalReason.TooBusy } => _checks.Overloaded(),
        RuleNotReachedException { Outcome.Result: StoreError refused } => Errors.Of(refused),
        RuleNotReachedException => Errors.TimedOut(),

        // The session knows more of the request than its place in the log does.
        OutcomeUnknownException { Command: not null } when command.SessionId != 0 => new RpcException(
            Errors.TimedOut().Status, new Metadata { { MetadataNames.Outcome, OutcomeToken.Of(command.SessionId, command.SessionSequence).ToString() } }),
        _ => Errors.Of(exception),
    };
}
