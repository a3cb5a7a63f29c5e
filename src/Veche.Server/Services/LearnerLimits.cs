using Grpc.Core;
using Grpc.Core.Interceptors;
using Veche.Api;
using Veche.Api.Members;
using Veche.Server.Auth;
using Veche.Server.Membership;

namespace Veche.Server.Services;

/// <summary>
/// What a learner does not serve: everything but its status, reads that may be old, snapshots, and the local login for these.
/// And for clients that ask for it: nothing without a leader.
/// </summary>
internal sealed class LearnerLimits(MemberContext member, MemberDirectory directory) : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        bool open = request is StatusRequest or RangeRequest { Serializable: true } or OverviewRequest or Api.Replication.StandbyStatusRequest
            || (request is AuthenticateRequest && LocalTokens.IsAskedFor(context))
            || !IsOfEtcd(context);
        if (!open)
        {
            Refuse(context.Asked("client-api-version"));
        }

        if (context.RequestHeaders.GetValue("hasleader") == "true" && member.Host.Status.Leader.IsNone)
        {
            throw Errors.NoLeader();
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
        // Every Go client opens a watch or a keep-alive elsewhere after Unavailable.
        Refuse(clientVersion: null);
        return continuation(requestStream, responseStream, context);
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
