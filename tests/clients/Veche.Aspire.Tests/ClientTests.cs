using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Veche.Client;
using Veche.Extensions;

namespace Veche.Aspire.Tests;

/// <summary>An application that was given a connection string, as Aspire gives it.</summary>
public sealed class ClientTests
{
    [Fact]
    public async Task A_connection_string_brings_a_client_with_health_traces_and_metrics()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        HostApplicationBuilder builder = Application("veche", string.Join(',', cluster.Endpoints));
        builder.AddVecheClient("veche", static aspire => aspire.ConfigureClient = WithoutDeadlines);
        using var seen = new Seen();
        seen.Watch(builder.Services);
        using IHost app = builder.Build();
        await app.StartAsync();
        await app.Services.GetRequiredService<IVecheClient>().PutAsync("k", "v");
        HealthReport health = await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(("Veche", HealthStatus.Healthy), (Assert.Single(health.Entries).Key, health.Status));
        app.Services.GetRequiredService<MeterProvider>().ForceFlush();
        Assert.Contains("put", seen.Spans);
        Assert.Contains("db.client.operation.duration", seen.Metrics);
        await app.StopAsync();
    }

    [Fact]
    public async Task What_is_switched_off_is_off()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        HostApplicationBuilder builder = Application("orders", string.Join(',', cluster.Endpoints));
        builder.Configuration["Aspire:Veche:orders:DisableTracing"] = "true";
        builder.Configuration["Aspire:Veche:orders:DisableHealthChecks"] = "true";
        builder.AddKeyedVecheClient("orders", static settings => (settings.DisableMetrics, settings.ConfigureClient) = (true, WithoutDeadlines));
        using var seen = new Seen();
        seen.Watch(builder.Services);
        using IHost app = builder.Build();
        await app.StartAsync();
        await app.Services.GetRequiredKeyedService<IVecheClient>("orders").PutAsync("k", "v");
        app.Services.GetRequiredService<MeterProvider>().ForceFlush();
        Assert.Null(app.Services.GetService<HealthCheckService>());
        Assert.Empty(seen.Spans);
        Assert.Empty(seen.Metrics);
        await app.StopAsync();
    }

    [Theory]
    [InlineData("http://a:1, http://b:2", "http://a:1 http://b:2", null, null)]
    [InlineData("Endpoints=http://a:1,http://b:2;User=shop;Password='a;b=c'", "http://a:1 http://b:2", "shop", "a;b=c")]
    public void A_connection_string_may_name_a_user(string connectionString, string endpoints, string? user, string? password)
    {
        HostApplicationBuilder builder = Application("veche", connectionString);
        Extensions.VecheClientSettings? settings = null;
        builder.AddVecheClient("veche", aspire => aspire.ConfigureClient = client => settings = client);
        using IHost app = builder.Build();
        app.Services.GetRequiredService<IVecheClient>();
        Assert.Equal((endpoints, user, password), (string.Join(' ', settings!.Endpoints), settings.User, settings.Password));
    }

    [Theory]
    [InlineData(null, "'veche' is missing")]
    [InlineData("Endpoints=http://a:1;Pass=secret", "has 'pass'")]
    [InlineData("Endpoints=http://a:1;secret", "cannot be read")]
    [InlineData("a:1", "http://")]
    public async Task An_application_does_not_start_without_a_connection_string_that_it_can_read(string? connectionString, string reason)
    {
        HostApplicationBuilder builder = Application("veche", connectionString);
        builder.AddVecheClient("veche");
        using IHost app = builder.Build();
        Exception refusal = await Assert.ThrowsAnyAsync<Exception>(() => app.StartAsync());
        Assert.Contains(reason, refusal.Message);
        Assert.DoesNotContain("secret", refusal.ToString());
    }

    private static void WithoutDeadlines(VecheClientSettings client) => client.Change(Clusters.WithoutDeadlines);

    private static HostApplicationBuilder Application(string name, string? connectionString)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection([new($"ConnectionStrings:{name}", connectionString)]);
        return builder;
    }

    /// <summary>What OpenTelemetry was given.</summary>
    private sealed class Seen : BaseExporter<Metric>
    {
        public ConcurrentBag<string> Spans { get; } = [];

        public ConcurrentBag<string> Metrics { get; } = [];

        public void Watch(IServiceCollection services) => services.AddOpenTelemetry()
            .WithTracing(traces => traces.AddProcessor(new Spanned(Spans)))
            .WithMetrics(metrics => metrics.AddReader(new BaseExportingMetricReader(this)));

        public override ExportResult Export(in Batch<Metric> batch)
        {
            foreach (Metric metric in batch)
            {
                Metrics.Add(metric.Name);
            }

            return ExportResult.Success;
        }

        private sealed class Spanned(ConcurrentBag<string> names) : BaseProcessor<Activity>
        {
            public override void OnEnd(Activity data) => names.Add(data.DisplayName);
        }
    }
}
