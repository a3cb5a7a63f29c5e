// One member of the ledger that eng/bench-sqlite takes through faults.
using System.Net;
using Veche.Embedding;
using Veche.Embedding.Sqlite.Bench;
using Veche.Hosting;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);

// The log is cut at each snapshot, so that a new member has to take the database.
builder.Services.AddReplica<Bank>(static settings => settings.Change(static options => options with { TrailingEntries = 100 }));
builder.Services.AddAuthorizationBuilder().AddPolicy("local", static policy =>
    policy.RequireAssertion(static request => request.Resource is HttpContext { Connection.RemoteIpAddress: { } caller } && IPAddress.IsLoopback(caller)));
builder.Services.AddProblemDetails().AddExceptionHandler(static errors => errors.StatusCodeSelector = static error => error switch
{
    RefusedException or OutcomeUnknownException => StatusCodes.Status503ServiceUnavailable,
    CommandFailedException => StatusCodes.Status422UnprocessableEntity,
    _ => StatusCodes.Status500InternalServerError,
});

WebApplication app = builder.Build();
IReplica<Bank> replica = app.Services.GetRequiredService<IReplica<Bank>>();
app.UseExceptionHandler();
app.MapReplica<Bank>("/replica", "local");
app.MapPost("/accounts", (long first, long last) => replica.ProposeAsync(new Open(first, last), $"open {first}"));
app.MapPost("/transfers", (long from, long to, long amount, string key) => replica.ProposeAsync(new Transfer(from, to, amount), key));
app.MapPost("/load", (int callers, double seconds, int failingPercent) => Load.RunAsync(replica, callers, seconds, failingPercent));
app.MapGet("/audit", () => replica.ReadAsync(static bank => bank.Audit()));
app.Run();
