using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Server.Options;

namespace Veche.Server.Tests;

/// <summary>Tests that start the members of a <see cref="TestCluster"/> one by one, by name, on real files, and choose each one's --initial-cluster.</summary>
public abstract class SocketClusterTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = Clusters.Create(
        new TestClusterOptions { Members = 5, FirstNumber = 0, OnDisk = true, ElectionTimeout = TimeSpan.FromSeconds(1) });

    /// <summary>Each member has a directory of its own in it, by its name.</summary>
    protected string DataDirectory => _cluster.Directory;

    /// <summary>Those that run, by name.</summary>
    protected IReadOnlyDictionary<string, VecheServer> Servers =>
        _cluster.Members.Where(static member => member.IsRunning).ToDictionary(static member => member.Name, static member => member.Server);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return _cluster.DisposeAsync();
    }

    /// <summary>Names and peer addresses of so many members: m0, m1 and so on.</summary>
    protected (string Name, Uri Url)[] Places(int count) => [.. _cluster.Members.Take(count).Select(static member => (member.Name, new Uri(member.PeerUrl)))];

    /// <summary>What all members of these tests have beside. Default nothing.</summary>
    protected virtual ServerOptions Usual(ServerOptions options) => options;

    /// <summary>Where a member logs. Default nowhere.</summary>
    protected virtual ILoggerFactory LoggersOf(string name) => NullLoggerFactory.Instance;

    protected TestMember Member(string name) => _cluster.Members.Single(member => member.Name == name);

    protected Task<VecheServer> StartAsync(string name, (string Name, Uri Url)[] cluster, Func<ServerOptions, ServerOptions>? more = null)
    {
        Uri peer = cluster.First(member => member.Name == name).Url;
        more ??= static options => options;
        Member(name).Loggers = LoggersOf(name);
        return Member(name).StartAsync(options => more(Usual(options with { ListenPeerUrls = [peer], AdvertisePeerUrls = [peer], InitialCluster = cluster })));
    }

    protected Task StopAsync(string name) => _cluster.StopAsync(Member(name));

    /// <summary>Who leads. Leadership may just be on its way to another member, and is waited for.</summary>
    protected async Task<string> LeaderAsync() => (await _cluster.LeaderAsync()).Name;

    protected GrpcChannel ChannelTo(string name) => Member(name).Connect();
}
