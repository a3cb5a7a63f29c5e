using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Veche.Cli.Tests.Client;
using Veche.Embedding;
using Veche.Embedding.Sqlite;
using Veche.Hosting;

namespace Veche.Cli.Tests.Embedded;

/// <summary>A lone member with a replicated database and routes for operators.</summary>
internal sealed class ShopApplication : IAsyncDisposable
{
    private WebApplication _app = null!;
    private int _running;

    public string Home { get; } = Directory.CreateTempSubdirectory("veche-shop-").FullName;

    public string Url => $"{_app.Urls.Single()}/replica";

    /// <summary>Requests that have not ended at the member.</summary>
    public int Running => Volatile.Read(ref _running);

    public IReplica<ReplicatedSqlite> Replica => _app.Services.GetRequiredService<IReplica<ReplicatedSqlite>>();

    public static async Task<ShopApplication> StartAsync(string? archive = null, string? backup = null)
    {
        var shop = new ShopApplication();
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Configuration.Sources.Clear();
        builder.Configuration.AddInMemoryCollection();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddReplicatedSqlite(Path.Combine(shop.Home, "shop.db")).Configure<ReplicaSettings>(settings =>
        {
            (settings.Id, settings.ClusterId, settings.DataDirectory) = (1, backup is null ? 1u : 2u, Path.Combine(shop.Home, "data"));
            (settings.Archive, settings.ArchiveInterval, settings.RequestTimeout) = (archive, TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1));
            (settings.ElectionTimeout, settings.StateCheckInterval) = (TimeSpan.FromMinutes(10), TimeSpan.Zero);
            settings.Members["1"] = "127.0.0.1:1";
            settings.Change(static options => options with { Listen = [new(System.Net.IPAddress.Loopback, 0)], LogSegmentBytes = 1 << 20 });
        });
        builder.Services.Configure<ReplicatedSqliteOptions>(static options => options.WaitTimeout = TimeSpan.FromHours(1));
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", static policy =>
            policy.RequireAssertion(static request => ((HttpContext)request.Resource!).Request.Headers["Key"] == "secret"));
        shop._app = builder.Build();
        shop._app.Use(async (http, next) =>
        {
            Interlocked.Increment(ref shop._running);
            await next(http).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Decrement(ref shop._running);
        });
        shop._app.MapReplica<ReplicatedSqlite>("/replica", "operators");
        shop._app.MapPatch("/proxy/sql", static () => Results.StatusCode(503));
        shop._app.MapMethods("/cut/sql", ["PUT", "PATCH"], static () => Results.Text("{\"columns\":[\"a\"]}\n[1]\n", "application/x-ndjson"));
        if (backup is not null)
        {
            await using FileStream file = File.OpenRead(backup);
            await shop.Replica.RestoreAsync(file);
        }

        await shop._app.StartAsync();
        ((ReplicaHost)shop.Replica.Host).Campaign();
        await shop.Replica.WaitForLeadershipAsync();
        return shop;
    }

    public Task<Ended> SqlAsync(string script, params string[] more) => Run.CommandAsync(["sql", Url, script, "-H", "Key: secret", .. more]);

    public async Task WriteAsync(string script) => Assert.StartsWith("committed", (await SqlAsync(script, "--write")).Error, StringComparison.Ordinal);

    public Task<Ended> StatusAsync(params string[] more) => Run.CommandAsync(["status", Url, "--timeout", "1h", "-H", "Key: secret", .. more]);

    public Task ArchivedAsync() => UntilAsync(async () =>
        JsonNode.Parse((await StatusAsync("-o", "json")).Output)!["status"]! is var status && (long)status["archive"]!["through"]! >= (long)status["applied"]!);

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        Directory.Delete(Home, recursive: true);
    }
}
