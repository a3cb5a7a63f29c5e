using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Proxy.Gateway;
using Veche.Server.Options;

namespace Veche.Proxy.Tests.Gateway;

public sealed class TcpGatewayTests
{
    [Fact]
    public async Task Carries_both_ways_and_keeps_a_half_that_is_still_open()
    {
        using var server = new NamedServer("a", TestPorts.Free());
        await using TcpGateway gateway = await StartAsync(server.Address);
        using Socket client = await ConnectAsync(gateway);
        byte[] sent = new byte[3_000_000];
        Random.Shared.NextBytes(sent);
        Task sending = Task.Run(async () =>
        {
            for (int at = 0; at < sent.Length;)
            {
                at += await client.SendAsync(sent.AsMemory(at));
            }

            client.Shutdown(SocketShutdown.Send);
        });
        byte[] received = await ReadAllAsync(client);
        await sending;
        Assert.Equal([(byte)'a', .. sent, (byte)'.'], received);
    }

    [Fact]
    public async Task A_member_that_is_gone_is_left_alone_and_used_again_when_it_is_back()
    {
        var time = new ManualTime();
        int[] ports = TestPorts.Free(2);
        using var b = new NamedServer("b", ports[1]);
        await using TcpGateway gateway = await StartAsync($"127.0.0.1:{ports[0]},http://{b.Address}", time);
        for (int i = 0; i < 4; i++)
        {
            Assert.Equal("b", await AskNameAsync(gateway));
        }

        using var a = new NamedServer("a", ports[0]);
        Assert.Equal("b", await AskNameAsync(gateway));
        Assert.Equal("b", await AskNameAsync(gateway));
        time.Ring();
        HashSet<string> answered = [];
        while (answered.Count < 2)
        {
            answered.Add(await AskNameAsync(gateway));
        }
    }

    [Fact]
    public async Task When_all_were_gone_the_next_client_finds_the_first_that_is_back()
    {
        int port = TestPorts.Free();
        await using TcpGateway gateway = await StartAsync($"127.0.0.1:{port}", new ManualTime());
        Assert.Equal(string.Empty, await AskNameAsync(gateway));
        using var server = new NamedServer("back", port);
        Assert.Equal("b", await AskNameAsync(gateway));
    }

    [Fact]
    public async Task Refuses_to_be_its_own_member()
    {
        string own = $"127.0.0.1:{TestPorts.Free()}";
        var options = new GatewayOptions { Endpoints = [own], ListenAddress = own };
        OptionException refused = await Assert.ThrowsAsync<OptionException>(() => TcpGateway.StartAsync(options, NullLoggerFactory.Instance));
        Assert.Contains("own --listen-addr", refused.Message);
    }

    [Fact]
    public void Takes_flags_as_etcd_does_also_before_start()
    {
        var options = GatewayOptions.Parse(["--endpoints=http://a:1,b:2", "start", "--retry-delay", "1m30s", "--insecure-discovery"]);
        Assert.Equal(["http://a:1", "b:2"], options.Endpoints);
        Assert.Equal(TimeSpan.FromSeconds(90), options.RetryDelay);
        Assert.True(options.InsecureDiscovery);
        Assert.Equal(["start"], options.Words);
        Assert.Equal("127.0.0.1:23790", options.ListenAddress);
        Assert.Throws<OptionException>(() => GatewayOptions.Parse(["start", "--endpoint", "a:1"]));
    }

    [Fact]
    public void Members_of_a_lower_priority_come_first_and_those_set_aside_last()
    {
        Target far = new("far", 1) { Priority = 2 };
        Target near = new("near", 1) { Priority = 1, Weight = 5 };
        Target gone = new("gone", 1) { Priority = 1, Weight = 5, IsSetAside = true };
        Assert.Equal([near, far, gone], new Targets([far, gone, near], new Random(1)).Order());
    }

    private static Task<TcpGateway> StartAsync(string endpoints, TimeProvider? time = null) =>
        TcpGateway.StartAsync(new GatewayOptions { Endpoints = endpoints.Split(','), ListenAddress = "127.0.0.1:0" }, NullLoggerFactory.Instance, time);

    private static async Task<Socket> ConnectAsync(TcpGateway gateway)
    {
        var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync((IPEndPoint)gateway.ListenEndPoint);
        return client;
    }

    /// <summary>The first letter of its name; nothing when the connection was closed.</summary>
    private static async Task<string> AskNameAsync(TcpGateway gateway)
    {
        using Socket client = await ConnectAsync(gateway);
        byte[] name = new byte[1];
        return Encoding.ASCII.GetString(name, 0, await client.ReceiveAsync(name));
    }

    private static async Task<byte[]> ReadAllAsync(Socket client)
    {
        // Without a stream: there is none for a socket whose sending half is closed already.
        using var all = new MemoryStream();
        byte[] part = new byte[64 * 1024];
        while (await client.ReceiveAsync(part) is > 0 and int length)
        {
            all.Write(part, 0, length);
        }

        return all.ToArray();
    }
}
