using Grpc.Core;
using Veche.Api;

namespace Veche.Server.Locks;

/// <summary>
/// A refused <c>Lock</c> or <c>Campaign</c> leaves no key, which would hold the lock. This runs outside the check of permissions, whose retries keep the place.
/// </summary>
internal sealed class QueueCleanup(Queue queue)
{
    public Task<TResponse> GuardAsync<TResponse>(object request, ServerCallContext context, Task<TResponse> call) =>
        request is LockRequest or CampaignRequest ? UndoIfFailedAsync(call, context) : call;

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
