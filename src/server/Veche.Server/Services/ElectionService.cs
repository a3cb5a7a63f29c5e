using Grpc.Core;
using Veche.Api;
using Veche.Server.Locks;

namespace Veche.Server.Services;

/// <summary>Leader election as a service. The texts of refusals are etcd's, and so is that they come as 'unknown'.</summary>
internal sealed class ElectionService(MemberContext member, Queue queue, KeyValueService keyValues) : Election.ElectionBase
{
    public override async Task<CampaignResponse> Campaign(CampaignRequest request, ServerCallContext context)
    {
        (Place place, ResponseHeader header) = await queue.AcquireAsync(request.Name, request.Lease, request.Value, context).ConfigureAwait(false);
        return new CampaignResponse
        {
            Header = header,
            Leader = new LeaderKey { Name = request.Name, Key = place.Key, Rev = place.CreateRevision, Lease = place.Lease }
        };
    }

    public override async Task<ProclaimResponse> Proclaim(ProclaimRequest request, ServerCallContext context)
    {
        LeaderKey leader = request.Leader ?? throw LeaderMissing();
        var transaction = new TxnRequest();
        transaction.Compare.Add(QueueKeys.CreatedAt(leader.Key, leader.Rev));
        transaction.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = leader.Key, Value = request.Value, Lease = leader.Lease } });
        TxnResponse response = await keyValues.Txn(transaction, context).ConfigureAwait(false);
        return response.Succeeded ? new ProclaimResponse { Header = response.Header } : throw Refused("election: not leader");
    }

    public override async Task<LeaderResponse> Leader(LeaderRequest request, ServerCallContext context)
    {
        (ResponseHeader header, KeyValue? first) = await queue.FirstAsync(request.Name, context).ConfigureAwait(false);
        return new LeaderResponse { Header = header, Kv = first ?? throw Refused("election: no leader") };
    }

    public override async Task Observe(LeaderRequest request, IServerStreamWriter<LeaderResponse> responseStream, ServerCallContext context)
    {
        long sent = 0;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, member.Stopping);
        try
        {
            while (true)
            {
                (ResponseHeader header, KeyValue? first) = await queue.FirstAsync(request.Name, context).ConfigureAwait(false);
                if (first is not null && first.ModRevision != sent)
                {
                    sent = first.ModRevision;
                    await responseStream.WriteAsync(new LeaderResponse { Header = header, Kv = first }, ended.Token).ConfigureAwait(false);
                }

                var change = new WatchCreateRequest
                {
                    Key = QueueKeys.PrefixOf(request.Name),
                    RangeEnd = QueueKeys.EndOf(request.Name),
                    StartRevision = header.Revision + 1,
                };
                await queue.NextEventAsync(change, ended.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            member.ThrowIfStopping();
            throw;
        }
    }

    public override async Task<ResignResponse> Resign(ResignRequest request, ServerCallContext context)
    {
        LeaderKey leader = request.Leader ?? throw LeaderMissing();
        return new ResignResponse { Header = await queue.ReleaseAsync(leader.Key, leader.Rev, context).ConfigureAwait(false) };
    }

    private static RpcException LeaderMissing() => Refused("\"leader\" field must be provided");

    private static RpcException Refused(string text) => new(new Status(StatusCode.Unknown, text));
}
