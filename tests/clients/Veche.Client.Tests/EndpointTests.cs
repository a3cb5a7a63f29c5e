using Veche.Client.Transport;

namespace Veche.Client.Tests;

public sealed class EndpointTests
{
    /// <summary>etcd closes a connection that pings without a call under way (<c>too_many_pings</c>).</summary>
    [Fact]
    public void A_connection_is_pinged_only_while_calls_are_under_way()
    {
        using SocketsHttpHandler handler = Endpoint.NewHandler(new VecheClientOptions { Endpoints = ["http://127.0.0.1:1"] });
        Assert.Equal(HttpKeepAlivePingPolicy.WithActiveRequests, handler.KeepAlivePingPolicy);
    }
}
