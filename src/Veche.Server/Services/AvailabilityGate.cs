using Grpc.Core;
using Grpc.Core.Interceptors;
using Veche.Api;
using Veche.Hosting;
using Veche.Replica.Health;
using Veche.Server.Reads;
using Veche.Server.Semantics;
using Veche.Store;

namespace Veche.Server.Services;

/// <summary>
/// Sends calls that need the cluster to another member, before they have an effect. A slow member still serves the clients that know no other. Status, stale
/// reads and repairs always pass.
/// </summary>
internal sealed class AvailabilityGate(MemberContext member) : Interceptor
{
    /// <summary>Null while this member serves: a client that came back during one outage may find another member in the next.</summary>
    private ReturningClients? _returning;

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        MemberStatus status = member.Host.Status;
        if (status.Availability == Availability.Serving)
        {
            _returning = null;
        }
        else if (NeedsCluster(request, context) && !member.IsWitness && !status.Configuration.IsLearner(member.Identity.Self))
        {
            if (GoClient.Retries(context) && !(_returning ??= new()).KeepsReturning(context.Peer, request, context.Deadline, member.Clock.NowNs))
            {
                throw new RpcException(GoClient.TryElsewhere);
            }

            if (!status.CanServe || context.Asked(MetadataNames.CanFailOver) is not null)
            {
                throw Errors.AskAnother(status);
            }
        }

        return continuation(request, context);
    }

    private bool NeedsCluster(object request, ServerCallContext context) => request switch
    {
        TxnRequest transaction when !RequestValidator.IsReadOnly(transaction) => true,

        // Any other read is refused only when it turns out to need the leader.
        RangeRequest or TxnRequest => ReadGate.ConcernOf(member, request, context).Level is ReadLevel.Linearizable or ReadLevel.Lease,
        AuthenticateRequest => !Auth.LocalTokens.IsAskedFor(context),
        PutRequest or DeleteRangeRequest or CompactionRequest or Api.V1.OpenSessionRequest => true,
        _ => context.Method.StartsWith("/etcdserverpb.Lease/", StringComparison.Ordinal) || context.Method.StartsWith("/v3", StringComparison.Ordinal),
    };
}
