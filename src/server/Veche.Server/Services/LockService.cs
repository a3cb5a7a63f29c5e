using Grpc.Core;
using Veche.Api;
using Veche.Server.Locks;

namespace Veche.Server.Services;

/// <summary>
/// Mutual exclusion as a service. Who holds a lock holds it as long as its lease lives: use the key's create revision to fence what it protects.
/// </summary>
internal sealed class LockService(Queue queue, KeyValueService keyValues) : Veche.Api.Lock.LockBase
{
    public override async Task<LockResponse> Lock(LockRequest request, ServerCallContext context)
    {
        (Place place, ResponseHeader header) = await queue.AcquireAsync(request.Name, request.Lease, value: null, context).ConfigureAwait(false);
        return new LockResponse { Header = header, Key = place.Key };
    }

    public override async Task<UnlockResponse> Unlock(UnlockRequest request, ServerCallContext context)
    {
        try
        {
            return new UnlockResponse { Header = await queue.ReleaseAsync(request.Key, createRevision: null, context).ConfigureAwait(false) };
        }
        catch (RpcException refusal) when (refusal.StatusCode == StatusCode.PermissionDenied)
        {
            // As in etcd, permission to write is enough. A caller that may not read the key cannot lock again either, so it needs no condition.
            DeleteRangeResponse deleted = await keyValues.DeleteRange(new DeleteRangeRequest { Key = request.Key }, context).ConfigureAwait(false);
            return new UnlockResponse { Header = deleted.Header };
        }
    }
}
