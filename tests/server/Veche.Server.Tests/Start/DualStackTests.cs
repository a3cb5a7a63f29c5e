using System.Net;
using System.Net.Sockets;

namespace Veche.Server.Tests.Start;

public sealed class DualStackTests
{
    [Fact]
    public async Task Zero_address_accepts_both_families_for_clients_peers_and_metrics()
    {
        int[] ports = TestPorts.Free(3);
        Uri[][] urls = [.. ports.Select(static port => new[] { new Uri($"http://0.0.0.0:{port}") })];
        await using VecheServer server = await QuickServer.StartAsync(QuickServer.Options with
        {
            ListenClientUrls = urls[0], ListenPeerUrls = urls[1], ListenMetricsUrls = urls[2],
        });
        foreach (IPAddress address in (IPAddress[])[IPAddress.Loopback, IPAddress.IPv6Loopback])
        {
            foreach (int port in ports)
            {
                using var client = new TcpClient(address.AddressFamily);
                await client.ConnectAsync(address, port);
                Assert.True(client.Connected);
            }
        }
    }
}
