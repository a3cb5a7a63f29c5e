using Grpc.Core;
using Grpc.Core.Interceptors;
using Veche.Api;
using Veche.Api.Members;
using Veche.Server.Auth;
using Veche.Server.Membership;

namespace Veche.Server.Services;

/// <summary>
/// What a learner does not serve: everything but its status, reads that may be old, snapshots, and the local login for these.
/// </summary>
internal sealed class LearnerLimits(MemberContext member, MemberDirectory directory) : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        bool open = request is StatusRequest or RangeRequest { Serializable: true } or OverviewRequest or Api.Replication.StandbyStatusRequest
            || (request is AuthenticateRequest && LocalTokens.IsAskedFor(context))
            || !IsOfEtcd(context);
        if (!open && directory.IsLearner)
        {
            if (request is not RangeRequest && context.Asked("client-api-version") == "3.4" && GoClient.IsCallerOf(context))
            {
                // Before 3.4.32 it does not retry a write after etcd's text for learners.
                throw new RpcException(GoClient.TryElsewhere);
            }

            Refuse(context.Asked("client-api-version"));
        }

        return continuation(request, context);
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        if (request is not SnapshotRequest && IsOfEtcd(context))
        {
            Refuse(context.Asked("client-api-version"));
        }

        return continuation(request, responseStream, context);
    }

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        if (context.Method == "/etcdserverpb.Lease/LeaseKeepAlive" && directory.IsLearner && GoClient.IsCallerOf(context))
        {
            return RefuseKeepAliveAsync(requestStream, context);
        }

        // Every Go client opens a watch or a keep-alive elsewhere after Unavailable.
        Refuse(clientVersion: null);
        return continuation(requestStream, responseStream, context);
    }

    /// <summary>Go's KeepAliveOnce gives up after any error text that it knows from etcd, and when the stream ends before it has sent its request.</summary>
    private async Task RefuseKeepAliveAsync<TRequest>(IAsyncStreamReader<TRequest> requests, ServerCallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, member.Stopping);

        // The answer is the same when the wait ends without a request.
        Task waiting = requests.MoveNext(ended.Token);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        throw new RpcException(GoClient.TryElsewhere);
    }

    private static bool IsOfEtcd(ServerCallContext context) => !context.Method.StartsWith("/grpc.", StringComparison.Ordinal);

    /// <summary>etcd 3.6 changed the code, and the Go client tries its next endpoint only after the code of its own version.</summary>
    private void Refuse(string? clientVersion)
    {
        if (directory.IsLearner)
        {
            Status refusal = MembershipErrors.LearnerMayNot;
            bool isNewer = Version.TryParse(clientVersion, out Version? version) && version >= new Version(3, 6);
            throw new RpcException(isNewer ? new Status(StatusCode.FailedPrecondition, refusal.Detail) : refusal);
        }
    }
}
