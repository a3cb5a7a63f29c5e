using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Veche.Client;
using Veche.Samples.Silo;

namespace Veche.Orleans.Tests;

/// <summary>A silo in a process of its own, which is killed. It is the sample that docs/client-integrations.md shows.</summary>
[Trait("Category", "Slow")]
public sealed class SiloDeathTests
{
    private const int Alarms = 12;

    [Fact]
    public async Task Reminders_of_a_killed_silo_fire_on_and_its_grains_are_found_elsewhere()
    {
        await using TestCluster cluster = await Clusters.StartAsync(3);
        string[] names = [.. Enumerable.Range(0, Alarms).Select(static i => $"alarm{i}")];
        using Process first = StartSample(cluster, "first", names);
        try
        {
            await UntilAllRingOnAsync("first", cluster, 1);
            using IHost second = Silo(cluster, "second");
            await second.StartAsync();

            // The directory in the cluster says where each grain is, so the new silo finds them instead of making them again.
            IGrainFactory grains = second.Services.GetRequiredService<IGrainFactory>();
            foreach (string name in names)
            {
                Assert.Equal("first", await grains.GetGrain<IAlarm>(name).SetAsync(TimeSpan.FromSeconds(1)));
            }

            long revision = (await cluster.Client.PutAsync("killed", "first")).Info.Revision;
            first.Kill();
            await UntilAllRingOnAsync("second", cluster, revision);
            Assert.Equal("second", await grains.GetGrain<IAlarm>(names[0]).SetAsync(TimeSpan.FromSeconds(1)));
            await second.StopAsync();
        }
        finally
        {
            first.Kill();
            await first.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static async Task UntilAllRingOnAsync(string silo, TestCluster cluster, long revision)
    {
        var ringing = new HashSet<string>();
        await foreach (WatchBatch batch in cluster.Client.WatchAsync(
            KeyRange.Prefix("alarms/"), new WatchOptions { FromRevision = revision }))
        {
            ringing.UnionWith(batch.Changes.Where(change => change.Item.Value.ToString() == silo).Select(static change => change.Item.Key.ToString()));
            if (ringing.Count == Alarms)
            {
                return;
            }
        }
    }

    private static Process StartSample(TestCluster cluster, string name, string[] alarms)
    {
        int[] ports = TestPorts.Free(2);

        // With the libraries that are here: the tests'.
        string tests = Path.ChangeExtension(typeof(SiloDeathTests).Assembly.Location, null);
        var start = new ProcessStartInfo("dotnet", [
            "exec", "--runtimeconfig", $"{tests}.runtimeconfig.json", "--depsfile", $"{tests}.deps.json", typeof(IAlarm).Assembly.Location,
            "--Orleans:Name", name,
            "--Orleans:Endpoints:AdvertisedIPAddress", "127.0.0.1",
            "--Orleans:Endpoints:SiloPort", $"{ports[0]}",
            "--Orleans:Endpoints:GatewayPort", $"{ports[1]}",
            "--Alarms", string.Join(',', alarms),
            "--Every", "00:00:01",
            "--Logging:LogLevel:Default", "None",
            .. cluster.Endpoints.SelectMany(static (endpoint, i) => new[] { $"--Veche:Endpoints:{i}", endpoint })]);
        return Process.Start(start)!;
    }

    private static IHost Silo(TestCluster cluster, string name)
    {
        int[] ports = TestPorts.Free(2);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddVecheClient(settings => settings.Change(Clusters.WithoutDeadlines).Endpoints = [.. cluster.Endpoints]);
        builder.UseOrleans(silo => silo
            .UseVecheClustering()
            .UseVecheReminderService()
            .UseVecheGrainDirectoryAsDefault()
            .Configure<SiloOptions>(options => options.SiloName = name)
            .Configure<ReminderOptions>(static options => options.MinimumReminderPeriod = TimeSpan.FromSeconds(1))
            .Configure<ClusterMembershipOptions>(static options => (options.ProbeTimeout, options.NumMissedProbesLimit) = (TimeSpan.FromSeconds(1), 2))
            .ConfigureEndpoints(System.Net.IPAddress.Loopback, ports[0], ports[1]));
        return builder.Build();
    }
}
