using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Veche.Client;

namespace Veche.Extensions.Tests;

/// <summary>Of several applications one leads, and another when that one stops.</summary>
public sealed class ElectionTests(OneCluster one)
{
    [Fact]
    public async Task Another_application_leads_when_the_leader_stops()
    {
        Channel<(string Name, long Token)> leaders = Channel.CreateUnbounded<(string, long)>();
        var hosts = new Dictionary<string, IHost> { ["a"] = await StartAsync("a", leaders.Writer), ["b"] = await StartAsync("b", leaders.Writer) };
        (string Name, long Token) first = await NextAsync(leaders.Reader);
        Assert.Equal(first.Name, (await one.Cluster.Client.GetElectedAsync("election"))?.Value.ToString());
        Assert.False(leaders.Reader.TryRead(out _));
        await hosts[first.Name].StopAsync();
        (string Name, long Token) second = await NextAsync(leaders.Reader);
        Assert.NotEqual(first.Name, second.Name);
        Assert.True(second.Token > first.Token);
        await hosts[second.Name].StopAsync();
        Assert.Null(await one.Cluster.Client.GetElectedAsync("election"));
        foreach (IHost host in hosts.Values)
        {
            host.Dispose();
        }
    }

    [Fact]
    public async Task A_task_that_fails_leaves_the_lead_and_is_begun_again()
    {
        Channel<(string Name, long Token)> attempts = Channel.CreateUnbounded<(string, long)>();
        HostApplicationBuilder builder = Application();
        builder.Services.AddSingleton(attempts.Writer);
        builder.Services.AddVecheLeader<Failing>("failing", static options => options.Pause = TimeSpan.Zero);
        using IHost host = builder.Build();
        await host.StartAsync();
        Assert.True((await NextAsync(attempts.Reader)).Token < (await NextAsync(attempts.Reader)).Token);
        await host.StopAsync();
    }

    private static async Task<(string Name, long Token)> NextAsync(ChannelReader<(string Name, long Token)> leaders) =>
        await leaders.ReadAsync().AsTask();

    private async Task<IHost> StartAsync(string name, ChannelWriter<(string, long)> leaders)
    {
        HostApplicationBuilder builder = Application();
        builder.Services.AddSingleton(leaders);
        builder.Services.AddSingleton(name);
        builder.Services.AddVecheLeader<Leading>("election", options => options.Value = name);
        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private HostApplicationBuilder Application()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddVecheClient(settings => settings.Change(Clusters.WithoutDeadlines).Endpoints = [one.Cluster.Endpoints[0]]);
        return builder;
    }

    private sealed class Leading(string name, ChannelWriter<(string Name, long Token)> leaders) : ILeaderTask
    {
        public async Task LeadAsync(VecheLeadership leadership, CancellationToken cancellationToken)
        {
            await leaders.WriteAsync((name, leadership.FencingToken), cancellationToken);
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }

    private sealed class Failing(ChannelWriter<(string Name, long Token)> attempts) : ILeaderTask
    {
        public async Task LeadAsync(VecheLeadership leadership, CancellationToken cancellationToken)
        {
            await attempts.WriteAsync(("failing", leadership.FencingToken), cancellationToken);
            throw new InvalidOperationException("as it was meant to");
        }
    }
}
