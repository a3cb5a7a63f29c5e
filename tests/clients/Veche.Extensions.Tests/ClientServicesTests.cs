using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Veche.Client;

namespace Veche.Extensions.Tests;

/// <summary>Clients as services of an application, and what is said about their health.</summary>
public sealed class ClientServicesTests(OneCluster one)
{
    [Fact]
    public async Task Clients_have_their_settings_from_configuration()
    {
        HostApplicationBuilder builder = Application(new()
        {
            ["Veche:Endpoints:0"] = one.Cluster.Endpoints[0],
            ["Veche:Timeout"] = "07:00:00",
            ["Veche:orders:Endpoints:0"] = one.Cluster.Endpoints[0],
        });
        builder.Services.AddVecheClient(static settings => settings.Change(static options =>
            Clusters.WithoutDeadlines(options) with { Timeout = options.Timeout, MaxRetryDelay = TimeSpan.FromSeconds(3) }));
        builder.Services.AddKeyedVecheClient("orders", static settings => settings.Change(Clusters.WithoutDeadlines));
        using IHost host = builder.Build();
        await host.StartAsync();
        VecheClient client = host.Services.GetRequiredService<VecheClient>();
        Assert.Equal((TimeSpan.FromHours(7), TimeSpan.FromSeconds(3)), (client.Options.Timeout, client.Options.MaxRetryDelay));
        Assert.Same(client, host.Services.GetRequiredService<IVecheClient>());
        IVecheClient orders = host.Services.GetRequiredKeyedService<IVecheClient>("orders");
        Assert.NotSame(client, orders);
        await client.PutAsync("services/k", "v");
        Assert.Equal("v", (await orders.GetAsync("services/k"))?.Value.ToString());
        await host.StopAsync();
    }

    [Theory]
    [InlineData(null, "The Veche client cannot be used as it is set: Endpoints is empty", "configuration section Veche ")]
    [InlineData("orders", "The Veche client 'orders' cannot be used as it is set: Endpoints is empty", "configuration section Veche:orders ")]
    public async Task An_application_with_settings_that_make_no_sense_does_not_start_and_says_why(string? name, string what, string where)
    {
        HostApplicationBuilder builder = Application([]);
        _ = name is null ? builder.Services.AddVecheClient() : builder.Services.AddKeyedVecheClient(name);
        using IHost host = builder.Build();
        OptionsValidationException refused = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
        Assert.Contains(what, refused.Message, StringComparison.Ordinal);
        Assert.Contains(where, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Health_is_that_of_the_cluster()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddVecheClient(settings =>
            settings.Change(static options => Clusters.WithoutDeadlines(options) with { RetryBudget = 0 }).Endpoints = [cluster.Endpoints[0]]);
        services.AddHealthChecks().AddVeche(tags: ["ready"]);
        await using ServiceProvider provider = services.BuildServiceProvider();
        HealthCheckService health = provider.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);
        await cluster.Members[0].StopAsync();
        HealthReportEntry gone = (await health.CheckHealthAsync(static check => check.Tags.Contains("ready"))).Entries["veche"];
        Assert.Equal(HealthStatus.Unhealthy, gone.Status);
        Assert.Contains(cluster.Endpoints[0], gone.Description, StringComparison.Ordinal);
    }

    private static HostApplicationBuilder Application(Dictionary<string, string?> settings)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(settings);
        return builder;
    }
}
