using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Veche.Embedding;
using Veche.Embedding.Sqlite;
using Veche.Hosting;
using VecheApp;

WebApplicationBuilder builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
if (args is ["--local-cluster"])
{
    return await LocalCluster.RunAsync(builder.Configuration.GetSection("Http"));
}

builder.Configuration["urls"] ??= builder.Configuration[$"Http:{builder.Configuration["Replica:Id"]}"];
builder.Services.AddReplica<ShopMachine>(settings => settings.DataDirectory ??= $"data/{settings.Id}");
builder.Services.AddOptions<ReplicaSettings>().Validate(
    settings => settings.Tls.CaFile is not null || builder.Environment.IsDevelopment(), "Set Replica:Tls, or any process could change the data.");
builder.Services.AddOptions<BackupSettings>().BindConfiguration("Backup").ValidateDataAnnotations().ValidateOnStart();
builder.Services.AddHostedService<Backups>();
builder.Services.AddHealthChecks().AddReplica();
builder.Services.AddProblemDetails().AddExceptionHandler(errors =>
{
    errors.SuppressDiagnosticsCallback = handled => handled.HttpContext.Response.StatusCode < StatusCodes.Status500InternalServerError;
    errors.StatusCodeSelector = error => error switch
    {
        RefusedException or OutcomeUnknownException => StatusCodes.Status503ServiceUnavailable, // Retry with the same key, at any member.
        RequestExpiredException or ArgumentException or BadHttpRequestException => StatusCodes.Status400BadRequest,

        // A violated constraint, or the retry of a command that has failed.
        CommandFailedException when error.GetBaseException() is SqliteException { SqliteErrorCode: 19 } or CommandFailedException => StatusCodes.Status409Conflict,
        _ => StatusCodes.Status500InternalServerError,
    };
});

// Without the setting OperatorKey, no request passes.
byte[] operatorKey = Encoding.UTF8.GetBytes(builder.Configuration["OperatorKey"] ?? "");
builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireAssertion(request =>
    operatorKey.Length > 0 && request.Resource is HttpContext http
    && CryptographicOperations.FixedTimeEquals(operatorKey, Encoding.UTF8.GetBytes($"{http.Request.Headers["Operator-Key"]}"))));

await using WebApplication app = builder.Build();
IReplica<ShopMachine> replica = app.Services.GetRequiredService<IReplica<ShopMachine>>();

// Each of these fills an empty data directory, and exits.
if (app.Configuration["Restore"] is { } backup)
{
    await using FileStream file = File.OpenRead(backup);
    await replica.RestoreAsync(file);
    return 0;
}

if (app.Configuration["Import"] is { } database)
{
    await replica.ImportDatabaseAsync(database);
    return 0;
}

// EF Core builds its model at its first use. In a handler, all commands would wait for that.
using (ShopContext context = new ShopContextFactory().CreateDbContext([]))
{
    _ = context.Orders.ToQueryString();
}

app.UseExceptionHandler();
app.MapReplica<ShopMachine>("/replica", policy: "operators");

// A restart helps only a member that has stopped itself. One without a leader, or in a repair, is just not ready.
app.MapHealthChecks("/health");
app.MapGet("/alive", () => replica.Failure is null ? Results.Ok() : Results.StatusCode(StatusCodes.Status503ServiceUnavailable));

// A read sees every write that was acknowledged before it, at any member.
app.MapGet("/orders/{number}", async (string number) =>
    await replica.ReadAsync(shop => shop.Find(number)) is { } order ? Results.Ok(order) : Results.NotFound());

// A request that is sent again under its key gets its first result. With a version 7 UUID as the key, not even a very late retry is applied twice.
app.MapPost("/orders", async (string number, long cents, [FromHeader(Name = "Idempotency-Key")] string key) =>
    new { Id = await replica.ProposeAsync(new PlaceOrder(number, cents), key) });

try
{
    await app.RunAsync();
    return 0;
}
catch (HostStartException)
{
    // The host has logged why, as when this build would misread the member's data.
    return 1;
}
