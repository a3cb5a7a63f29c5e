using Grpc.Core;
using Veche.Api;
using Veche.Server.Reads;
using Veche.Server.Services;
using Veche.Store;
using Veche.Store.Standby;

namespace Veche.Server.Standby;

/// <summary>Refuses, before anything is proposed, what only a primary serves. The store refuses a write that passes just before a demotion.</summary>
internal sealed class StandbyGate(MemberContext member, ReadConfirmation confirmation)
{
    public Task<TResponse> RunAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, Func<TRequest, ServerCallContext, Task<TResponse>> continuation) =>
        request is RangeRequest || (member.Standby.IsPrimary && member.Store.Standby.Standbys.Count == 0)
            ? continuation(request, context)
            : GuardAsync(request, context, continuation);

    private static bool NeedsPrimary(object? request, ServerCallContext context) => request switch
    {
        PutRequest or DeleteRangeRequest or CompactionRequest => true,
        TxnRequest transaction => !RequestValidator.IsReadOnly(transaction),
        _ => context.Method.StartsWith("/etcdserverpb.Lease/", StringComparison.Ordinal) || context.Method.StartsWith("/v3", StringComparison.Ordinal),
    };

    private async Task<TResponse> GuardAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, Func<TRequest, ServerCallContext, Task<TResponse>> continuation)
    {
        try
        {
            bool passes = member.Standby.IsPrimary || !NeedsPrimary(request, context);
            return await (passes ? continuation(request, context) : RefuseAsync(request, context, continuation)).ConfigureAwait(false);
        }
        catch (RpcException refusal) when (refusal.Status.Detail == StandbyErrors.NotPrimary.Message && GoClient.IsCallerOf(context))
        {
            // The write had no effect, so a retry is safe.
            throw new RpcException(GoClient.TryElsewhere);
        }
    }

    private async Task<TResponse> RefuseAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, Func<TRequest, ServerCallContext, Task<TResponse>> continuation)
    {
        // This member may not have applied the promotion that its client has heard of.
        if (member.Store.Standby.Role != Api.Replication.ClusterRole.Primary && !member.Host.Status.Leader.IsNone)
        {
            await confirmation.TryConfirmAsync(TimeSpan.FromMilliseconds(member.Options.ElectionTimeoutMs), context.CancellationToken).ConfigureAwait(false);
        }

        return member.Standby.IsPrimary ? await continuation(request, context).ConfigureAwait(false) : throw Errors.Of(StandbyErrors.NotPrimary);
    }
}
