using System.Net;
using System.Net.Sockets;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Veche.Api;
using Veche.Hosting.Peers;
using Veche.Raft;

namespace Veche.Server.Tests;

/// <summary>Warnings about ordinary use would bury the real ones.</summary>
public sealed class QuietLogTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_clients_probes_a_rolling_restart_and_stop_log_no_warning(bool tls)
    {
        using var log = new RecordedLog();
        await using (BrokenCluster cluster = await BrokenCluster.StartAsync(tls, users: true, log))
        {
            await UseAsync(cluster);
            for (int member = 0; member < 3; member++)
            {
                int before = log.Lines.Count;
                await cluster.StopAsync(member);
                await UntilAsync(() => log.Lines.Skip(before).Any(static line => line.Text.Contains("is not reachable", StringComparison.Ordinal)));
                await cluster.RepairAsync();
            }
        }

        // A machine that is too busy for a member is no ordinary use.
        Assert.All(log.Warnings, static text => Assert.Matches("this member is unhealthy|^stalled for", text));
    }

    [Fact]
    public async Task Plain_text_at_a_TLS_port_is_still_a_warning()
    {
        using var log = new RecordedLog();
        await using BrokenCluster cluster = await BrokenCluster.StartAsync(tls: true, users: false, log);
        using var http = new HttpClient();
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync(new Uri($"http://{new Uri(cluster.Endpoint).Authority}/health")));
        await UntilAsync(() => log.Warnings.Any(static text => text.StartsWith("rejected connection on client endpoint", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_peer_that_stays_away_or_refuses_is_a_warning()
    {
        const long Second = 1_000_000_000;
        var outages = new PeerOutages();
        var peer = new MemberId(2);
        var away = new SocketException((int)SocketError.ConnectionRefused);
        Assert.Equal(
            [LogLevel.Information, null, LogLevel.Warning, null],
            ((long[])[0, 59, 60, 600]).Select(seconds => outages.LevelOf(peer, away, seconds * Second)).ToList());
        outages.End(peer);
        Assert.Equal(LogLevel.Information, outages.LevelOf(peer, away, 601 * Second));
        Assert.Equal(LogLevel.Warning, outages.LevelOf(peer, new System.Security.Authentication.AuthenticationException("expired"), 602 * Second));
    }

    private static async Task UseAsync(BrokenCluster cluster)
    {
        foreach (Version version in (Version[])[HttpVersion.Version11, HttpVersion.Version20])
        {
            foreach (string path in (string[])["/health", "/livez", "/readyz", "/metrics", "/version"])
            {
                using var http = new HttpClient(cluster.NewHandler())
                {
                    DefaultRequestVersion = version,
                    DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
                };
                await http.GetStringAsync(new Uri(cluster.Endpoint + path));
            }
        }

        using GrpcChannel channel = cluster.Connect(0);
        MemberListResponse list = await new Cluster.ClusterClient(channel).MemberListAsync(new MemberListRequest(), await cluster.LogInAsync(channel));

        // TCP health checks: Kubernetes closes the connection, HAProxy resets it.
        foreach (string url in list.Members.SelectMany(static member => member.ClientURLs.Concat(member.PeerURLs)))
        {
            foreach (bool resets in (bool[])[false, true])
            {
                using var probe = new Socket(SocketType.Stream, ProtocolType.Tcp) { LingerState = new LingerOption(resets, 0) };
                await probe.ConnectAsync(IPAddress.Loopback, new Uri(url).Port);
            }
        }
    }
}
