// An inventory that three processes share without a database. docs/testing-state-machines.md shows how to run it.
using Microsoft.AspNetCore.Mvc;
using Shop;
using Veche.Embedding;
using Veche.Hosting;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Services.AddReplica<Inventory>();
builder.Services.AddHealthChecks().AddReplica();
builder.Services.AddLeaderJob<Inventory>(async (replica, leadership, leading) =>
{
    using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
    while (await timer.WaitForNextTickAsync(leading))
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        if (replica.ReadLocal(inventory => inventory.State).Holds.Exists(hold => hold.Until <= now))
        {
            await replica.ProposeAsync(new ReleaseExpired(now), leadership, leading);
        }
    }
});
builder.Services.AddProblemDetails().AddExceptionHandler(errors => errors.StatusCodeSelector = error => error switch
{
    RefusedException or OutcomeUnknownException => StatusCodes.Status503ServiceUnavailable, // Retry with the same key, at any member.
    RequestExpiredException or ArgumentException or BadHttpRequestException => StatusCodes.Status400BadRequest,
    _ => StatusCodes.Status500InternalServerError,
});

WebApplication app = builder.Build();
IReplica<Inventory> replica = app.Services.GetRequiredService<IReplica<Inventory>>();
app.UseExceptionHandler();
app.MapHealthChecks("/health");
app.MapGet("/leader", () => replica.Leader.Value);
app.MapGet("/stock", () => replica.ReadAsync(inventory => inventory.State));

// A request that is sent again under its key gets its first result.
app.MapPost("/stock/{sku}", async (string sku, int count, [FromHeader(Name = "Idempotency-Key")] string key) =>
    await replica.ProposeAsync(new Restock(sku, count), key) ? Results.NoContent() : Results.BadRequest());
app.MapPost("/holds/{sku}", async (string sku, int count, int seconds, [FromHeader(Name = "Idempotency-Key")] string key) =>
    await replica.ProposeAsync(new Reserve(sku, count, DateTimeOffset.UtcNow.AddSeconds(seconds)), key) is { } hold
        ? Results.Ok(hold)
        : Results.Conflict());

// For operators. A real service puts these behind its authorization.
app.MapPut("/members/{id}", (ulong id, string address, ulong? replaces) =>
    replaces is { } old ? replica.ReplaceMemberAsync(old, id, address) : replica.AddMemberAsync(id, address));
app.MapGet("/backup", (CancellationToken aborted) => Results.Stream(body => replica.ExportAsync(body, aborted)));
if (app.Configuration["Restore"] is { } path)
{
    await using FileStream backup = File.OpenRead(path);
    Console.WriteLine($"restored through entry {await replica.RestoreAsync(backup)}");
    return;
}

if (app.Configuration.GetValue<bool>("ForceNewCluster"))
{
    replica.ForceNewCluster();
}

app.Run();
