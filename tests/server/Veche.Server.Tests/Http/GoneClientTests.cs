using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;

namespace Veche.Server.Tests.Http;

/// <summary>Clients whose machine has lost its power: nothing comes from them any more, not even the end of their connections.</summary>
public sealed class GoneClientTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_client_that_fell_silent_loses_its_place_in_an_election()
    {
        await using VecheServer server = await QuickServer.StartAsync(
            QuickServer.Options with
            {
                GrpcKeepAliveInterval = TimeSpan.FromSeconds(1),
                GrpcKeepAliveTimeout = TimeSpan.FromSeconds(1),
            });
        using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        var name = ByteString.CopyFromUtf8("e");
        await new Election.ElectionClient(channel).CampaignAsync(new CampaignRequest { Name = name, Value = name });
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = new Watch.WatchClient(channel).Watch();
        await watch.RequestStream.WriteAsync(new WatchRequest
        {
            CreateRequest = new WatchCreateRequest { Key = name, RangeEnd = ByteString.CopyFromUtf8("f") }
        });
        Assert.True(await watch.ResponseStream.MoveNext(default));

        using var wire = new CutWire(new Uri(server.ClientAddresses[0]));
        using GrpcChannel gone = GrpcChannel.ForAddress(wire.Address);
        using AsyncUnaryCall<CampaignResponse> waiting = new Election.ElectionClient(gone).CampaignAsync(new CampaignRequest { Name = name, Value = name });
        Assert.Equal(Event.Types.EventType.Put, await NextAsync(watch));
        wire.Cut();
        Assert.Equal(Event.Types.EventType.Delete, await NextAsync(watch));
    }

    [Fact]
    public async Task The_system_asks_whether_the_machines_of_clients_are_still_there()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using Socket accepted = await listener.AcceptSocketAsync();
        Hosting.HostSockets.DetectGone(accepted, 15, 40_000);
        Assert.NotEqual(0, accepted.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(15, accepted.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
    }

    private static async Task<Event.Types.EventType> NextAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch)
    {
        Assert.True(await watch.ResponseStream.MoveNext(default));
        return Assert.Single(watch.ResponseStream.Current.Events).Type;
    }

    /// <summary>A way to a server that can be cut, so that each side hears nothing more of the other.</summary>
    private sealed class CutWire : IDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly CancellationTokenSource _cut = new();
        private readonly List<TcpClient> _ends = [];

        public CutWire(Uri server)
        {
            _listener.Start();
            Address = $"http://{_listener.LocalEndpoint}";
            _ = ConnectAsync(server);
        }

        public string Address { get; }

        public void Cut() => _cut.Cancel();

        public void Dispose()
        {
            _listener.Dispose();
            _ends.ForEach(static end => end.Dispose());
            _cut.Dispose();
        }

        private async Task ConnectAsync(Uri server)
        {
            TcpClient client = await _listener.AcceptTcpClientAsync(), behind = new();
            _ends.AddRange([client, behind]);
            await behind.ConnectAsync(server.Host, server.Port);
            _ = client.GetStream().CopyToAsync(behind.GetStream(), _cut.Token);
            _ = behind.GetStream().CopyToAsync(client.GetStream(), _cut.Token);
        }
    }
}
