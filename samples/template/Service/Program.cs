using System.Collections.Immutable;
using Microsoft.AspNetCore.Mvc;
using Veche.Embedding;
using Veche.Hosting;
using VecheApp;

WebApplicationBuilder builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
if (args is ["--local-cluster"])
{
    return await LocalCluster.RunAsync(builder.Configuration.GetSection("Http"));
}

// --Replica:Id chooses the member. --urls and --Replica:DataDirectory override what follows from it.
builder.Configuration["urls"] ??= builder.Configuration[$"Http:{builder.Configuration["Replica:Id"]}"];
builder.Services.AddReplica<BankMachine>(settings => settings.DataDirectory ??= $"data/{settings.Id}");
builder.Services.AddHealthChecks().AddReplica();
builder.Services.AddProblemDetails().AddExceptionHandler(errors => errors.StatusCodeSelector = error => error switch
{
    RefusedException or OutcomeUnknownException => StatusCodes.Status503ServiceUnavailable, // Retry with the same key, at any member.
    RequestExpiredException or ArgumentException or BadHttpRequestException => StatusCodes.Status400BadRequest,
    CommandFailedException => StatusCodes.Status422UnprocessableEntity, // It had no effect, and a retry fails too.
    _ => StatusCodes.Status500InternalServerError,
});

WebApplication app = builder.Build();
IReplica<BankMachine> replica = app.Services.GetRequiredService<IReplica<BankMachine>>();
app.UseExceptionHandler();
app.MapHealthChecks("/health");
app.MapGet("/status", () => new { Leader = replica.Leader.Value, Version = replica.ReadLocal(bank => bank.ActiveVersion), Pid = Environment.ProcessId });

// A read sees every write that was acknowledged before it, at any member.
app.MapGet("/accounts", async () => (await replica.ReadAsync(bank => bank.State)).Balances.ToImmutableSortedDictionary(StringComparer.Ordinal));

// A request that is sent again under its key gets its first result.
app.MapPost("/accounts/{account}/deposits", async (string account, long amount, [FromHeader(Name = "Idempotency-Key")] string key) =>
    new { Accepted = await replica.ProposeAsync(new Deposit(account, amount), key) });
app.MapPost("/transfers", async (string from, string to, long amount, [FromHeader(Name = "Idempotency-Key")] string key) =>
    new { Accepted = await replica.ProposeAsync(new Transfer(from, to, amount), key) });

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
