using System.Security.Cryptography;
using System.Text;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Veche.Embedding;
using Veche.Embedding.Sqlite;
using VecheApp;

WebApplicationBuilder builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
if (args is ["--local-cluster"])
{
    return await LocalCluster.RunAsync(builder.Configuration.GetSection("Http"));
}

builder.Configuration["urls"] ??= builder.Configuration[$"Http:{builder.Configuration["Replica:Id"]}"];
builder.Services.AddReplicatedSqlite<ShopContext>("shop.db");
builder.Services.AddDbContext<ShopContext>(options => options.UseSqlite("Data Source=shop.db"));
builder.Services.Configure<ReplicaSettings>(settings => settings.DataDirectory ??= $"data/{settings.Id}");
builder.Services.AddOptions<ReplicaSettings>().Validate(
    settings => settings.Tls.CaFile is not null || builder.Environment.IsDevelopment(), "Set Replica:Tls, or any process could change the data.");
builder.Services.AddOptions<ReplicaSettings>().Validate(
    settings => settings.Archive is not null || settings.InMemory, "Set Replica:Archive, or nothing could be restored after a mistake.");
builder.Services.AddHealthChecks().AddReplica();
builder.Services.AddProblemDetails().AddExceptionHandler(errors =>
{
    errors.SuppressDiagnosticsCallback = handled => handled.HttpContext.Response.StatusCode < StatusCodes.Status500InternalServerError;
    errors.StatusCodeSelector = error => error.GetBaseException() switch
    {
        // Retry at any member. An order's number is unique, so a retry cannot place it twice.
        TransactionFailedException or CommitUnknownException => StatusCodes.Status503ServiceUnavailable,
        BadHttpRequestException => StatusCodes.Status400BadRequest,

        // A violated constraint, or a stale concurrency token.
        SqliteException { SqliteErrorCode: 19 } or DbUpdateConcurrencyException => StatusCodes.Status409Conflict,
        _ => StatusCodes.Status500InternalServerError,
    };
});

// Without the setting OperatorKey, no request passes.
byte[] operatorKey = Encoding.UTF8.GetBytes(builder.Configuration["OperatorKey"] ?? "");
builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireAssertion(request =>
    operatorKey.Length > 0 && request.Resource is HttpContext http
    && CryptographicOperations.FixedTimeEquals(operatorKey, Encoding.UTF8.GetBytes($"{http.Request.Headers["Operator-Key"]}"))));

await using WebApplication app = builder.Build();
IReplica<ReplicatedSqlite> replica = app.Services.GetRequiredService<IReplica<ReplicatedSqlite>>();

try
{
    // Fills an empty data directory, and exits.
    if (app.Configuration["Restore"] is { } backup)
    {
        await using FileStream file = File.OpenRead(backup);
        await replica.RestoreAsync(file);
        return 0;
    }

    if (app.Configuration["Import"] is { } database && !await replica.ImportDatabaseAsync(database))
    {
        app.Logger.LogWarning("this member did not import {File}: the database has tables already", database);
    }
}
catch (Exception error) when (error is IOException or InvalidDataException or InvalidOperationException or UnauthorizedAccessException)
{
    await Console.Error.WriteLineAsync(error.Message);
    return 1;
}

// Waits for a majority. The first member to get here migrates the database of all.
using (IServiceScope scope = app.Services.CreateScope())
{
    await scope.ServiceProvider.GetRequiredService<ShopContext>().Database.MigrateAsync();
}

app.UseExceptionHandler();
app.MapReplica<ReplicatedSqlite>("/replica", policy: "operators");

// A restart helps only a member that has stopped itself. One without a leader, or in a repair, is just not ready.
app.MapHealthChecks("/health");
app.MapGet("/alive", () => replica.Failure is null ? Results.Ok() : Results.StatusCode(StatusCodes.Status503ServiceUnavailable));

// A read sees every write that was acknowledged before it, at any member.
app.MapGet("/orders/{number}", async (ShopContext shop, string number) =>
    await shop.Orders.SingleOrDefaultAsync(order => order.Number == number) is { } found ? Results.Ok(found) : Results.NotFound());

app.MapPost("/orders", async (ShopContext shop, string number, long cents) =>
{
    Order order = shop.Add(new Order { Number = number, Cents = cents, PlacedAt = DateTimeOffset.UtcNow }).Entity;
    await shop.SaveChangesAsync();
    return new { order.Id };
});

await app.RunAsync();
return 0;
