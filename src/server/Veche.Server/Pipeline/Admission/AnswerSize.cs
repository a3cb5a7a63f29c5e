using Google.Protobuf.Collections;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Limits;
using Veche.Server.Reads;
using Veche.Store;

namespace Veche.Server.Admission;

/// <summary>Refuses a write whose answer would be too large. An answer that grows after this check is still sent, as a <see cref="LateAnswer"/>.</summary>
internal static class AnswerSize
{
    /// <exception cref="RpcException">The answer would be too large.</exception>
    public static Task RequireAsync(MemberContext member, ReadConfirmation confirmation, Command command, ServerCallContext context)
    {
        long keyValues = command.Txn is { } transaction ? MaxKeyValues(transaction) : command.DeleteRange is { } deletion ? MaxKeyValues(deletion) : 0;
        return keyValues > member.Store.MaxAnswerBytes / member.Budget.MaxRequestBytes && CallMemory.Of(context) is { } call
            ? MeasureAsync(member.Store, confirmation, command, call, context.CancellationToken)
            : Task.CompletedTask;
    }

    private static async Task MeasureAsync(
        KeyValueStore store, ReadConfirmation confirmation, Command command, CallMemory call, CancellationToken cancellationToken)
    {
        long? EstimateIfSmall() => store.EstimateAnswerBytes(command, call.Connection.Budget.MaxParallelResponseBytes);
        try
        {
            if (await call.Connection.Scans.RunAsync(EstimateIfSmall, cancellationToken).ConfigureAwait(false) is null)
            {
                // This member may be behind a deletion, or behind the first attempt of a retry.
                await confirmation.ConfirmAsync(cancellationToken).ConfigureAwait(false);
                call.Connection.RequireSpoolRoom();
                await call.MakeAsync(bytes: null, () => store.EstimateAnswerBytes(command), cancellationToken).ConfigureAwait(false);
                call.EndResponse();
            }
        }
        catch (StoreException exception)
        {
            throw Errors.Of(exception.Error);
        }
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
}
