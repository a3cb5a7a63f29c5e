// Accounts whose state is in SQLite, so that it need not fit into memory. docs/sqlite-state-machine.md explains it.
//     dotnet run -c Release --project samples/Veche.Samples.Ledger
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Mvc;
using Veche.Embedding;
using Veche.Samples.Ledger;

WebApplicationBuilder builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.Services.AddReplica<Ledger>(static settings => settings.Change(static options => options with { SnapshotEntries = 100 }));
builder.Services.AddHealthChecks().AddReplica();

// Without the setting OperatorKey, no request passes. A real service uses its own authentication.
byte[] operatorKey = Encoding.UTF8.GetBytes(builder.Configuration["OperatorKey"] ?? string.Empty);
builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireAssertion(request =>
    operatorKey.Length > 0 && request.Resource is HttpContext http
    && CryptographicOperations.FixedTimeEquals(operatorKey, Encoding.UTF8.GetBytes($"{http.Request.Headers["Operator-Key"]}"))));

WebApplication app = builder.Build();
app.MapHealthChecks("/health");
app.MapReplica<Ledger>("/replica", policy: "operators");
app.MapGet("/accounts/{name}", static async (IReplica<Ledger> replica, string name) => await replica.ReadAsync(ledger => ledger.BalanceOf(name)));
app.MapPost("/transfers", static async (IReplica<Ledger> replica, string from, string to, int amount, [FromHeader(Name = "Idempotency-Key")] Guid? key) =>
    await replica.ProposeAsync(new Transfer(from, to, amount), key ?? Guid.CreateVersion7()) is { } balance ? Results.Ok(balance) : Results.Conflict());
app.Run();
