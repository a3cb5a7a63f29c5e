using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Veche.Client;

namespace Veche.Orleans.Tests;

/// <summary>Two real silos that know of each other by a cluster of Veche alone.</summary>
[Trait("Category", "Slow")]
public sealed class SiloTests
{
    [Fact]
    public async Task A_grain_moves_to_the_other_silo_when_its_own_stops()
    {
        await using TestCluster cluster = await Clusters.StartAsync(3);
        using IHost first = Silo(cluster, "first");
        await first.StartAsync();
        IWhere grain = first.Services.GetRequiredService<IGrainFactory>().GetGrain<IWhere>(1);
        Assert.Equal("first", await grain.AskAsync());
        using IHost second = Silo(cluster, "second");
        await second.StartAsync();
        IWhere same = second.Services.GetRequiredService<IGrainFactory>().GetGrain<IWhere>(1);
        Assert.Equal("first", await same.AskAsync());

        // The cluster that knows who is there may itself lose its leader.
        await cluster.StopLeaderAsync();
        await first.StopAsync();
        Assert.Equal("second", await AskUntilAnsweredAsync(same));
        await second.StopAsync();
    }

    [Fact]
    public async Task Configuration_alone_may_choose_it()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        int[] ports = TestPorts.Free(2);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Orleans:Name"] = "configured",
            ["Orleans:Clustering:ProviderType"] = "Veche",
            ["Orleans:Clustering:ServiceKey"] = "store",
            ["Orleans:Reminders:ProviderType"] = "Veche",
            ["Orleans:Reminders:ServiceKey"] = "store",
            ["Orleans:GrainDirectory:Default:ProviderType"] = "Veche",
            ["Orleans:GrainDirectory:Default:ServiceKey"] = "store",
            ["Orleans:Endpoints:AdvertisedIPAddress"] = "127.0.0.1",
            ["Orleans:Endpoints:SiloPort"] = $"{ports[0]}",
            ["Orleans:Endpoints:GatewayPort"] = $"{ports[1]}",
        });
        builder.Services.AddKeyedVecheClient("store", settings => settings.Change(Clusters.WithoutDeadlines).Endpoints = [.. cluster.Endpoints]);
        builder.UseOrleans(WithoutDeadlines);
        using IHost silo = builder.Build();
        await silo.StartAsync();
        Assert.Equal("configured", await silo.Services.GetRequiredService<IGrainFactory>().GetGrain<IWhere>(1).AskAsync());
        Assert.IsType<VecheReminderTable>(silo.Services.GetRequiredService<IReminderTable>());
        Assert.Equal(2, (await cluster.Client.RangeAsync(KeyRange.Prefix("orleans-directory/"))).Count);
        Assert.Single((await silo.Services.GetRequiredService<IMembershipTable>().ReadAllAsync()).Members);
        await silo.StopAsync();
    }

    /// <summary>Orleans rejects a call that was on its way to a silo that stops, and leaves it to the caller to make it again.</summary>
    private static async Task<string> AskUntilAnsweredAsync(IWhere grain)
    {
        while (true)
        {
            try
            {
                return await grain.AskAsync();
            }
            catch (OrleansException)
            {
                continue;
            }
        }
    }

    /// <summary>No call times out, and no silo takes another for dead.</summary>
    private static void WithoutDeadlines(ISiloBuilder silo) => silo
        .Configure<SiloMessagingOptions>(static options => options.ResponseTimeout = options.SystemResponseTimeout = TimeSpan.FromHours(1))
        .Configure<ConnectionOptions>(static options => options.OpenConnectionTimeout = TimeSpan.FromHours(1))
        .Configure<ClusterMembershipOptions>(static options => options.NumMissedProbesLimit = 1000);

    /// <remarks>Orleans' own directory may start a grain twice while silos come and go; the one in the cluster does not.</remarks>
    private static IHost Silo(TestCluster cluster, string name)
    {
        int[] ports = TestPorts.Free(2);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddVecheClient(settings => settings.Change(Clusters.WithoutDeadlines).Endpoints = [.. cluster.Endpoints]);
        builder.UseOrleans(WithoutDeadlines).UseOrleans(silo => silo
            .UseVecheClustering()
            .UseVecheGrainDirectoryAsDefault()
            .Configure<SiloOptions>(options => options.SiloName = name)
            .ConfigureEndpoints(System.Net.IPAddress.Loopback, ports[0], ports[1]));
        return builder.Build();
    }
}

/// <summary>Says where it is.</summary>
public interface IWhere : IGrainWithIntegerKey
{
    Task<string> AskAsync();
}

internal sealed class Where(ILocalSiloDetails silo) : Grain, IWhere
{
    public Task<string> AskAsync() => Task.FromResult(silo.Name);
}
