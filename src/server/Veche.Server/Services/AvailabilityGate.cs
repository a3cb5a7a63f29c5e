using Grpc.Core;
using Veche.Api;
using Veche.Hosting;
using Veche.Server.Reads;
using Veche.Server.Semantics;
using Veche.Server.Standby;
using Veche.Store;

namespace Veche.Server.Services;

/// <summary>A slow or cut-off member sends a new call elsewhere, if its client retries. Every other call waits here.</summary>
internal sealed class AvailabilityGate(MemberContext member)
{
    private readonly RedirectedCalls _redirected = new();

    public Task<TResponse> RunAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, Func<TRequest, ServerCallContext, Task<TResponse>> continuation)
    {
        MemberStatus status = member.Host.Status;
        if (status.SendsClientsAway && NeedsCluster(request, context) && !member.IsWitness && !status.Configuration.IsLearner(member.Identity.Self)
            && LeaderWatch.RedirectOf(status, context) is { } redirect
            && (!GoClient.Retries(context) || (!AnswersInTime(status, context) && _redirected.TryRedirect(request!, context.Deadline, DateTime.UtcNow))))
        {
            throw redirect;
        }

        return status.Leader.IsNone || !member.RevisionsSkipped.IsCompleted ? AfterElectionAsync(request, context, continuation) : continuation(request, context);
    }

    private async Task<TResponse> AfterElectionAsync<TRequest, TResponse>(
        TRequest request, ServerCallContext context, Func<TRequest, ServerCallContext, Task<TResponse>> continuation)
    {
        await LeaderWatch.AwaitLeaderAsync(member, context).ConfigureAwait(false);
        if (!member.RevisionsSkipped.IsCompleted && NeedsCluster(request, context))
        {
            await member.RevisionsSkipped.WithinAsync(TimeSpan.FromMilliseconds(member.Options.RequestTimeoutMs), member.Clock.Time, context.CancellationToken)
                .ConfigureAwait(false);
            if (!member.RevisionsSkipped.IsCompleted)
            {
                throw Errors.NoLeader();
            }
        }

        return await continuation(request, context).ConfigureAwait(false);
    }

    /// <summary>A Go client does not say whether its retries are turned off. So a slow member keeps the calls that it can answer, as etcd does.</summary>
    private bool AnswersInTime(MemberStatus status, ServerCallContext context) =>
        status.SlowCallMs < Math.Min((context.Deadline - DateTime.UtcNow).TotalMilliseconds, member.Options.RequestTimeoutMs);

    private bool NeedsCluster(object? request, ServerCallContext context) => request switch
    {
        TxnRequest transaction when !RequestValidator.IsReadOnly(transaction) => true,
        RangeRequest or TxnRequest => ReadGate.ConcernOf(member, request, context).Level is ReadLevel.Linearizable or ReadLevel.Lease,
        AuthenticateRequest => !Auth.LocalTokens.IsAskedFor(context),
        PutRequest or DeleteRangeRequest or CompactionRequest or Api.V1.OpenSessionRequest => true,
        _ => context.Method.StartsWith("/etcdserverpb.Lease/", StringComparison.Ordinal) || context.Method.StartsWith("/v3", StringComparison.Ordinal),
    };
}
