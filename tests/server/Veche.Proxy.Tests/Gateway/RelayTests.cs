using System.Net;
using System.Net.Sockets;
using Veche.Proxy.Gateway;

namespace Veche.Proxy.Tests.Gateway;

public sealed class RelayTests
{
    [Fact]
    public async Task A_reset_by_the_member_reaches_the_client_as_a_reset_and_not_as_a_clean_end()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using Socket client = new(SocketType.Stream, ProtocolType.Tcp), toMember = new(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.LocalEndpoint);
        using Socket toClient = await listener.AcceptSocketAsync();
        await toMember.ConnectAsync(listener.LocalEndpoint);
        using Socket member = await listener.AcceptSocketAsync();
        Task relaying = Relay.RunAsync(toClient, toMember);

        member.Close(timeout: 0);
        await Assert.ThrowsAsync<SocketException>(() => client.ReceiveAsync(new byte[1]));
        await relaying;
    }
}
