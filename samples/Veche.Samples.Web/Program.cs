// A web application that runs any number of times and shares what it has to through a cluster.
// docs/client-integrations.md explains it; eng/check-packages runs it.
//     dotnet run --project samples/Veche.Samples.Web --Veche:Endpoints:0 http://127.0.0.1:2379
using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Distributed;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Veche.Client;
using Veche.DistributedLock;
using Veche.Extensions;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Services.AddVecheClient();
builder.Configuration.AddVeche("shop/settings/");
builder.Services.AddHealthChecks().AddVeche();
builder.Services.AddVecheLeader<Stocktaking>("shop/stocktaking");
builder.Services.AddVecheDistributedCache(static cache => cache.Prefix = "shop/cache/");
builder.Services.AddDataProtection().PersistKeysToVeche("shop/ring/");
builder.Services.AddSingleton<IDistributedLockProvider>(static services =>
    new VecheDistributedLockProvider(services.GetRequiredService<IVecheClient>(), "shop/locks/"));
builder.Services.AddOpenTelemetry()
    .WithTracing(static traces => traces.AddSource(VecheTelemetry.ActivitySourceName).AddConsoleExporter())
    .WithMetrics(static metrics => metrics.AddMeter(VecheTelemetry.MeterName).AddConsoleExporter());

WebApplication app = builder.Build();
app.MapHealthChecks("/health");

// A setting, as it is in the cluster now.
app.MapGet("/greeting", static (IConfiguration settings) => settings["Greeting"] ?? "no greeting");

// Who leads, whichever instance is asked.
app.MapGet("/leader", static async (IVecheClient veche) => (await veche.GetElectedAsync("shop/stocktaking"))?.Value.ToString() ?? "nobody");

// Sells one piece at a time, and none that is not there.
app.MapPost("/sell/{article}", static async (string article, IDistributedLockProvider locks, IVecheClient veche) =>
{
    await using var held = (VecheDistributedLockHandle)await locks.AcquireLockAsync(article, TimeSpan.FromSeconds(5));
    int left = int.Parse((await veche.GetAsync($"shop/stock/{article}"))?.Value.ToString() ?? "0", System.Globalization.CultureInfo.InvariantCulture);
    if (left == 0)
    {
        return Results.Conflict("sold out");
    }

    // Had this process stood still for so long that another one holds the lock now, nothing would be written.
    Transaction sale = new Transaction().When(held.IsHeld()).Then(Operation.Put($"shop/stock/{article}", $"{left - 1}"));
    return (await veche.CommitAsync(sale)).Succeeded ? Results.Ok(left - 1) : Results.Conflict("try again");
});

// Any instance reads what another one has protected, or cached.
app.MapGet("/cookie", static (IDataProtectionProvider protection) => protection.CreateProtector("cookie").Protect("yours"));
app.MapGet("/cookie/{cookie}", static (string cookie, IDataProtectionProvider protection) => protection.CreateProtector("cookie").Unprotect(cookie));
app.MapPut("/cache/{key}/{value}", static (string key, string value, IDistributedCache cache) => cache.SetStringAsync(key, value));
app.MapGet("/cache/{key}", static (string key, IDistributedCache cache) => cache.GetStringAsync(key));
app.Run();

/// <summary>What one instance does for all.</summary>
internal sealed class Stocktaking(IVecheClient veche, ILogger<Stocktaking> log) : ILeaderTask
{
    public async Task LeadAsync(VecheLeadership leadership, CancellationToken cancellationToken)
    {
        while (true)
        {
            long articles =
                (await veche.RangeAsync(KeyRange.Prefix("shop/stock/"), new RangeOptions { CountOnly = true }, cancellationToken: cancellationToken)).Count;
            log.LogInformation("There are {Articles} articles.", articles);
            await Task.Delay(TimeSpan.FromMinutes(1), cancellationToken);
        }
    }
}
