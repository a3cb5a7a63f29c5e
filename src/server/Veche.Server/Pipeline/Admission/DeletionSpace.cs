using Google.Protobuf.Collections;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Log;
using Veche.Server.Limits;
using Veche.Server.Options;
using Veche.Store.Engine;

namespace Veche.Server.Admission;

/// <summary>A deletion that fits neither in memory nor on the volume is refused before it is proposed. A member that gets it all the same waits for space.</summary>
internal static class DeletionSpace
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    public static SpillLimits LimitsOf(MemoryBudget budget, ServerOptions options, ServerLog log, CancellationToken stopping)
    {
        // No puts come while the volume is nearly full, so a deletion may take the store's whole share.
        (long batch, long unflushed, long flushed) = (budget[Share.Batch], budget[Share.Unflushed], budget[Share.Flushed]);
        return new SpillLimits(batch + unflushed + flushed, Wait) { BatchBytes = batch, UnflushedBytes = unflushed, FlushedBytes = flushed };

        void Wait(int failures)
        {
            if (failures == 1)
            {
                log.DeletionWaits(options.DataDirectory);
            }

            if (stopping.WaitHandle.WaitOne(RetryPause))
            {
                throw new IOException($"a large write found no space in {options.DataDirectory}; it is applied after the next start");
            }
        }
    }

    /// <exception cref="RpcException">The command deletes too many keys.</exception>
    public static Task RequireAsync(MemberContext member, Command command, ServerCallContext context)
    {
        bool deletesMany = command is { LeaseRevoke: not null } or { DeleteRange.RangeEnd.IsEmpty: false } || DeletesRange(command.Txn);
        if (!deletesMany || !member.Store.IsDurable || member.Store.SpillLimits is not { } limits || member.Store.MaxDeletionBytes <= limits.MaxMemoryBytes)
        {
            return Task.CompletedTask;
        }

        long maxBytes = limits.MaxBatchBytes(Volume.FreeBytes(member.Options.DataDirectory));
        return member.Store.MaxDeletionBytes <= maxBytes ? Task.CompletedTask : MeasureAsync(member, command, maxBytes, context);
    }

    private static async Task MeasureAsync(MemberContext member, Command command, long maxBytes, ServerCallContext context)
    {
        if (await ScanQueue.RunAsync(context, () => member.Store.DeletesMoreThan(maxBytes, command), context.CancellationToken).ConfigureAwait(false))
        {
            throw new RpcException(new Status(
                StatusCode.ResourceExhausted,
                $"veche: deleting these keys at once needs more than the {maxBytes >> 20} MiB that this member's disk and memory can spare: "
                + "delete them in parts, and compact after each"));
        }
    }

    private static bool DeletesRange(TxnRequest? request) => request is not null && (DeletesRange(request.Success) || DeletesRange(request.Failure));

    private static bool DeletesRange(RepeatedField<RequestOp> operations)
    {
        for (int i = 0; i < operations.Count; i++)
        {
            if (operations[i].RequestDeleteRange is { RangeEnd.IsEmpty: false } || DeletesRange(operations[i].RequestTxn))
            {
                return true;
            }
        }

        return false;
    }
}
