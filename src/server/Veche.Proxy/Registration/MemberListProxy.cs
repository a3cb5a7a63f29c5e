using Grpc.Core;
using Veche.Api;

namespace Veche.Proxy.Registration;

/// <summary>
/// Tells clients where proxies are instead of members, so that a client that goes by the member list stays with proxies. Other calls about members are
/// passed on.
/// </summary>
internal sealed class MemberListProxy(Registrar registrar, GrpcProxyOptions options) : Cluster.ClusterBase
{
    public override async Task<MemberListResponse> MemberList(MemberListRequest request, ServerCallContext context)
    {
        var response = new MemberListResponse { Header = new ResponseHeader() };
        if (options.ResolverPrefix is not null)
        {
            try
            {
                response.Members.AddRange(await registrar.ListAsync(context.CancellationToken).ConfigureAwait(false));
            }
            catch (RpcException) when (!context.CancellationToken.IsCancellationRequested)
            {
                // A client that looks for somebody to talk to is told of this proxy at least.
            }
        }

        if (response.Members.Count == 0)
        {
            response.Members.Add(new Member { Name = Environment.MachineName, ClientURLs = { options.AdvertiseClientUrl } });
        }

        return response;
    }
}
