using Grpc.Core;
using Veche.Replica;

namespace Veche.Server.Integrity;

/// <summary>Stands before every method that shows or needs the state: a member that cannot trust its own says so, and its clients go to another one.</summary>
internal sealed class QuarantineGate(StateGuard guard)
{
    /// <summary>What an operator needs in order to see what is the matter, and what is not about the data.</summary>
    private static readonly HashSet<string> Open =
    [
        "/etcdserverpb.Maintenance/Status",
        "/etcdserverpb.Maintenance/MoveLeader",
        "/veche.v1.Members/Overview",
    ];

    /// <summary>What was read before the state was found wrong must not leave after it.</summary>
    public async Task<TResponse> RunAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, Func<TRequest, ServerCallContext, Task<TResponse>> continuation)
    {
        try
        {
            ThrowUnlessOpen(context);
            TResponse response = await continuation(request, context).ConfigureAwait(false);
            ThrowUnlessOpen(context);
            return response;
        }
        catch (StateDamagedException)
        {
            // This call is the one that has found the damage.
            throw Errors.Quarantined();
        }
    }

    private void ThrowUnlessOpen(ServerCallContext context)
    {
        if (guard.Reason is not null && !context.Method.StartsWith("/grpc.", StringComparison.Ordinal) && !Open.Contains(context.Method))
        {
            throw Errors.Quarantined();
        }
    }
}
