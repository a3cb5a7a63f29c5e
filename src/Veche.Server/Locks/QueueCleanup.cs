using Grpc.Core;
using Grpc.Core.Interceptors;
using Veche.Api;

namespace Veche.Server.Locks;

/// <summary>
/// A refused <c>Lock</c> or <c>Campaign</c> leaves no key, which would hold the lock. This runs outside the check of permissions, whose retries keep the place.
/// </summary>
internal sealed class QueueCleanup(Queue queue) : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        request is LockRequest or CampaignRequest ? UndoIfFailedAsync(continuation(request, context), context) : continuation(request, context);

    private async Task<TResponse> UndoIfFailedAsync<TResponse>(Task<TResponse> call, ServerCallContext context)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (RpcException)
        {
            await queue.UndoAsync(context).ConfigureAwait(false);
            throw;
        }
    }
}
