using Google.Protobuf.Collections;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Auth;
using Veche.Server.ExactlyOnce;
using Veche.Server.Reads;
using Veche.Store;

namespace Veche.Server.Limits;

/// <summary>Refuses a write whose answer would be too large, before it is proposed. Once it is committed, only its answer can be dropped.</summary>
internal sealed class WriteAnswers(MemberContext member, ReadConfirmation confirmation)
{
    /// <summary>A smaller answer does not wait for memory.</summary>
    private const int MinReservedBytes = 256 << 10;

    /// <summary>So many key-values fit, however large they are.</summary>
    private long MaxUnchecked => member.Store.MaxAnswerBytes / member.Options.MaxRequestBytes;

    /// <summary>Waits until there is memory for the answer to a transaction or a deletion.</summary>
    /// <exception cref="RpcException">The answer would be too large.</exception>
    public Task AdmitAsync(Command command, ServerCallContext context)
    {
        long keyValues = command.Txn is { } transaction ? MaxKeyValues(transaction) : MaxKeyValues(command.DeleteRange);
        return keyValues > MaxUnchecked && CallMemory.Of(context) is { } call ? ReserveAsync(command, call, context) : Task.CompletedTask;
    }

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

    private async Task ReserveAsync(Command command, CallMemory call, ServerCallContext context)
    {
        SessionTerms.Attach(command, context);
        command.Caller = context.Caller();
        long? EstimateIfSmall() => member.Store.EstimateAnswerBytes(command, call.Connection.Limits.MaxParallelResponseBytes);
        try
        {
            if (await call.Connection.Scans.RunAsync(EstimateIfSmall, context.CancellationToken).ConfigureAwait(false) is not { } bytes)
            {
                call.SetResponseBytes(await EstimateLargeAsync(command, call, context.CancellationToken).ConfigureAwait(false));
            }
            else if (bytes >= MinReservedBytes)
            {
                await call.ReserveResponseAsync(bytes, context.CancellationToken).ConfigureAwait(false);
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
