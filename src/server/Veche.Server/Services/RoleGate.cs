using Grpc.Core;
using Veche.Api;
using Veche.Api.Members;
using Veche.Server.Auth;
using Veche.Server.Membership;

namespace Veche.Server.Services;

/// <summary>A witness serves its status and the member list. A learner serves its status, serializable reads, snapshots, and the local login for these.</summary>
internal sealed class RoleGate(MemberContext member, MemberDirectory directory)
{
    public bool Serves(object request, ServerCallContext context) => !(member.IsWitness || directory.IsLearner) || request switch
    {
        StatusRequest or OverviewRequest => true,
        MemberListRequest or DescribeRequest => !directory.IsLearner,
        RangeRequest range => !member.IsWitness && range.Serializable && context.Method == "/etcdserverpb.KV/Range",
        SnapshotRequest or Api.Replication.StandbyStatusRequest => !member.IsWitness,
        AuthenticateRequest => !member.IsWitness && LocalTokens.IsAskedFor(context),
        _ => context.Method.StartsWith("/grpc.", StringComparison.Ordinal),
    };

    /// <summary>Fails with the error after which the caller tries its next endpoint.</summary>
    public async Task<TResponse> RefuseAsync<TResponse>(object request, ServerCallContext context)
    {
        if (member.IsWitness)
        {
            throw new RpcException(MembershipErrors.WitnessMayNot);
        }

        // Every Go client opens a watch or a keep-alive elsewhere after Unavailable.
        var requests = request as IAsyncStreamReader<object>;
        string? api = requests is null ? context.Asked("client-api-version") : null;
        if (requests is not null && context.Method == "/etcdserverpb.Lease/LeaseKeepAlive" && GoClient.IsCallerOf(context))
        {
            // KeepAliveOnce gives up after any error text that it knows from etcd, and when the stream ends before it has sent its request.
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, member.Stopping);
            await ((Task)requests.MoveNext(ended.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new RpcException(GoClient.TryElsewhere);
        }

        // Before 3.4.32 the Go client retries no write after etcd's text for learners. From 3.6 on it expects another code.
        Status refusal = MembershipErrors.LearnerMayNot;
        throw new RpcException(api == "3.4" && request is not RangeRequest && GoClient.IsCallerOf(context) ? GoClient.TryElsewhere
            : Version.TryParse(api, out Version? version) && version >= new Version(3, 6) ? new Status(StatusCode.FailedPrecondition, refusal.Detail)
            : refusal);
    }
}
