// A job queue that three processes share without a database. docs/embedding.md explains it.
//     dotnet run -c Release --project samples/Veche.Samples.Jobs
using Microsoft.AspNetCore.Mvc;
using Veche.Embedding;
using Veche.Hosting;
using Veche.Samples.Jobs;

if (!args.Any(static arg => arg.StartsWith("--Replica:Id", StringComparison.Ordinal)))
{
    await ThreeMembers.RunAsync(args);
    return;
}

WebApplicationBuilder builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.WebHost.UseUrls(builder.Configuration[$"Http:{builder.Configuration["Replica:Id"]}"]!);
builder.Services.AddReplica<JobQueue>(static settings => settings.DataDirectory = Path.Combine(settings.DataDirectory!, $"{settings.Id}"));
builder.Services.AddHealthChecks().AddReplica();
builder.Services.AddLeaderJob<JobQueue>(static async (replica, leadership, cancellationToken) =>
{
    using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5));
    while (await timer.WaitForNextTickAsync(cancellationToken))
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        if (replica.ReadLocal(static queue => queue.State).Jobs.Exists(job => job.Until <= now))
        {
            await replica.ProposeAsync(new ReleaseOverdue(now), leadership, cancellationToken);
        }
    }
});

WebApplication app = builder.Build();
app.Use(static async (context, next) =>
{
    try
    {
        await next(context);
    }
    catch (RefusedException refused)
    {
        // Nothing has happened: the client may try again, here or at another member.
        await Results.Problem(refused.Message, statusCode: StatusCodes.Status503ServiceUnavailable).ExecuteAsync(context);
    }
    catch (OutcomeUnknownException unknown)
    {
        // It may have happened: the client retries with the same Idempotency-Key.
        await Results.Problem(unknown.Message, statusCode: StatusCodes.Status504GatewayTimeout).ExecuteAsync(context);
    }
    catch (Exception invalid) when (invalid is ArgumentException or RequestExpiredException)
    {
        await Results.Problem(invalid.Message, statusCode: StatusCodes.Status422UnprocessableEntity).ExecuteAsync(context);
    }
});

app.MapHealthChecks("/health");
app.MapGet("/member", static (IReplica<JobQueue> replica) =>
    new { Id = replica.Host.Id.Value, Leader = replica.Leader.Value, Process = Environment.ProcessId });
app.MapGet("/jobs", static async (IReplica<JobQueue> replica) => await replica.ReadAsync(static queue => queue.State.Jobs));
app.MapGet("/jobs/count", static (IReplica<JobQueue> replica, CancellationToken cancellationToken) =>
    TypedResults.ServerSentEvents(replica.WatchAsync(static queue => queue.State.Jobs.Count, cancellationToken)));
app.MapPost("/jobs", static async (IReplica<JobQueue> replica, string work, [FromHeader(Name = "Idempotency-Key")] Guid? key) =>
    await replica.ProposeAsync(new AddJob(work), key ?? Guid.CreateVersion7()));
app.MapPost("/jobs/take", static async (IReplica<JobQueue> replica, string worker) =>
    await replica.ProposeAsync(new TakeJob(worker, DateTimeOffset.UtcNow)) is { } job ? Results.Ok(job) : Results.NoContent());
app.MapDelete("/jobs/{id}", static async (IReplica<JobQueue> replica, long id, string worker) =>
    await replica.ProposeAsync(new FinishJob(id, worker)) ? Results.NoContent() : Results.NotFound());

// A real service lets only its operators call these.
app.MapPut("/members/{id}", static (IReplica<JobQueue> replica, ulong id, string address, ulong? replaces) =>
    replaces is { } old ? replica.ReplaceMemberAsync(old, id, address) : replica.AddMemberAsync(id, address));
app.MapDelete("/members/{id}", static (IReplica<JobQueue> replica, ulong id) => replica.RemoveMemberAsync(id));
app.Run();
