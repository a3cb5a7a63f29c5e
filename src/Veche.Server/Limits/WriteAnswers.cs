using Google.Protobuf.Collections;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Auth;
using Veche.Server.ExactlyOnce;
using Veche.Server.Locks;
using Veche.Server.Reads;
using Veche.Store;

namespace Veche.Server.Limits;

/// <summary>Finds the memory for the answer to a write before it is proposed. Once it is committed, only its answer can be dropped.</summary>
internal sealed class WriteAnswers(MemberContext member, ReadConfirmation confirmation)
{
    /// <summary>So many key-values fit, however large they are.</summary>
    private long MaxUnchecked => member.Store.MaxAnswerBytes / member.Options.MaxRequestBytes;

    /// <summary>Waits until there is memory for the answer to a put, a transaction or a deletion.</summary>
    /// <exception cref="RpcException">The answer would be too large.</exception>
    public Task AdmitAsync(Command command, ServerCallContext context)
    {
        long keyValues = command switch
        {
            { Put: { } put } => put.PrevKv ? 1 : 0,
            { Txn: { } transaction } => MaxKeyValues(transaction),
            _ => MaxKeyValues(command.DeleteRange),
        };
        if (keyValues == 0 || context is DetachedCallContext || CallMemory.Of(context) is not { } call
            || (keyValues <= MaxUnchecked && call.TryAddUnmeasured(keyValues * member.Options.MaxRequestBytes)))
        {
            return Task.CompletedTask;
        }

        SessionTerms.Attach(command, context);
        command.Caller = context.Caller();
        return keyValues > MaxUnchecked ? ReserveAsync(command, call, context) : ReserveFewAsync(command, call, context);
    }

    private static Task ReserveUnlessSmallAsync(long bytes, CallMemory call, ServerCallContext context) =>
        bytes <= CallMemory.SmallResponseBytes || call.TryReserveResponse(bytes) ? Task.CompletedTask : call.ReserveResponseAsync(bytes, context.CancellationToken);

    private static bool ReadsRange(TxnRequest? request) => request is not null
        && request.Success.Concat(request.Failure).Any(static operation => operation.RequestRange is { RangeEnd.IsEmpty: false } || ReadsRange(operation.RequestTxn));

    private static long MaxKeyValues(TxnRequest request) => Math.Max(MaxKeyValues(request.Success), MaxKeyValues(request.Failure));

    private static long MaxKeyValues(DeleteRangeRequest request) => request switch
    {
        { PrevKv: false } => 0,
        { RangeEnd.IsEmpty: true } => 1,
        _ => int.MaxValue,
    };

    private static long MaxKeyValues(RepeatedField<RequestOp> operations)
    {
        long count = 0;
        for (int i = 0; i < operations.Count; i++)
        {
            count += operations[i] switch
            {
                { RequestRange.CountOnly: true } => 0,
                { RequestRange.RangeEnd.IsEmpty: true } or { RequestPut.PrevKv: true } => 1,
                { RequestRange.Limit: > 0 and < int.MaxValue and long limit } => limit,
                { RequestRange: not null } => int.MaxValue,
                { RequestDeleteRange: { } deletion } => MaxKeyValues(deletion),
                { RequestTxn: { } nested } => MaxKeyValues(nested),
                _ => 0,
            };
        }

        return count;
    }

    /// <summary>Such an answer always fits by itself. Many clients may race for one key, and those who lose get what the winner has put.</summary>
    private async Task ReserveFewAsync(Command command, CallMemory call, ServerCallContext context)
    {
        long maxBytes = member.Store.MaxAnswerBytes;
        long Estimate() => member.Store.EstimateAnswerBytes(command, maxBytes, countsBothBranches: true) ?? maxBytes;
        long bytes = ReadsRange(command.Txn) ? await call.Connection.Scans.RunAsync(Estimate, context.CancellationToken).ConfigureAwait(false) : Estimate();
        await ReserveUnlessSmallAsync(Math.Max(bytes, command.CalculateSize()), call, context).ConfigureAwait(false);
    }

    private async Task ReserveAsync(Command command, CallMemory call, ServerCallContext context)
    {
        long? EstimateIfSmall() => member.Store.EstimateAnswerBytes(command, call.Connection.Budget.MaxParallelResponseBytes);
        try
        {
            if (await call.Connection.Scans.RunAsync(EstimateIfSmall, context.CancellationToken).ConfigureAwait(false) is not { } bytes)
            {
                call.SetResponseBytes(await EstimateLargeAsync(command, call, context.CancellationToken).ConfigureAwait(false));
            }
            else
            {
                await ReserveUnlessSmallAsync(bytes, call, context).ConfigureAwait(false);
            }
        }
        catch (StoreException exception)
        {
            throw Errors.Of(exception.Error);
        }
    }

    private async Task<long> EstimateLargeAsync(Command command, CallMemory call, CancellationToken cancellationToken)
    {
        long Estimate() => member.Store.EstimateAnswerBytes(command)!.Value;
        try
        {
            return await call.MakeLargeAsync(Estimate, cancellationToken).ConfigureAwait(false);
        }
        catch (StoreException)
        {
            // This member may be behind a deletion, or behind the first attempt of a retry.
            call.EndTurn();
            await confirmation.ConfirmAsync(cancellationToken).ConfigureAwait(false);
            return await call.MakeLargeAsync(Estimate, cancellationToken).ConfigureAwait(false);
        }
    }
}
