// One member for eng/check-database, eng/soak and eng/bench-vs-postgres. Store is pages, handlers, plain or postgres.
// It runs any SQL for any caller, so keep it in those scripts' private networks.
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Veche.Embedding;
using Veche.Embedding.EntityFrameworkCore.Bench;
using Veche.Embedding.Sqlite;
using Veche.Raft;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
string store = builder.Configuration["Store"] ?? throw new ArgumentException("Run eng/check-database.");
string connectionString = store == "pages" ? "Data Source=shop;Vfs=veche" : $"Data Source={builder.Configuration["Replica:DataDirectory"]}.db";
builder.Services.AddDbContextFactory<Shop>(options =>
    _ = store == "postgres" ? options.UseNpgsql(builder.Configuration["Postgres"]) : options.UseSqlite(connectionString));
builder.Services.AddAuthorizationBuilder().AddPolicy("all", static policy => policy.RequireAssertion(static _ => true));
if (builder.Configuration.GetValue<int?>("SnapshotEntries") is { } entries)
{
    builder.Services.Configure<ReplicaSettings>(settings =>
        settings.Change(options => options with { SnapshotEntries = entries, TrailingEntries = 10, LogSegmentBytes = 4 << 20, MinFreeDiskBytes = 16 << 20 }));
}

_ = store switch
{
    "pages" => builder.Services.AddReplicatedSqlite<Shop>("shop"),
    "handlers" => builder.Services.AddReplica<Handlers>(),
    _ => builder.Services,
};

WebApplication app = builder.Build();
var work = new Work(connectionString, app.Services.GetRequiredService<IDbContextFactory<Shop>>(), app.Services.GetService<IReplica<Handlers>>());
_ = store switch
{
    "pages" => app.MapReplica<ReplicatedSqlite>("/replica", "all"),
    "handlers" => app.MapReplica<Handlers>("/replica", "all"),
    _ => null,
};
app.Use(static async (http, next) =>
{
    try
    {
        await next(http);
    }
    catch (SqliteException error)
    {
        http.Response.StatusCode = error.SqliteExtendedErrorCode switch
        {
            TransactionFailedException.Code => StatusCodes.Status503ServiceUnavailable,
            CommitUnknownException.Code => StatusCodes.Status504GatewayTimeout,
            SQLitePCL.raw.SQLITE_FULL => StatusCodes.Status507InsufficientStorage,
            _ => StatusCodes.Status500InternalServerError,
        };
        await http.Response.WriteAsJsonAsync(error.Message);
    }
});
app.MapPost("/run", work.RunAsync);
app.MapPost("/load", work.LoadAsync);
app.MapPost("/lists", (string steps, bool usesEfCore) => work.RunListsAsync(JsonNode.Parse(steps)!.AsArray(), usesEfCore));
app.MapPost("/schema", () => Run($"PRAGMA journal_mode = WAL; {Shop.Schema}; CREATE TABLE IF NOT EXISTS Lists (Key INTEGER PRIMARY KEY, Value, Padding)"));
app.MapPost("/fill", work.FillAsync);
app.MapPost("/unsold", work.CountUnsoldAsync);
app.MapPost("/sql", (string sql) => Run(sql));
app.MapPost("/overflow", () => app.Services.GetRequiredService<IReplica<Handlers>>().ProposeAsync(new Descend(-1)));
app.MapPost("/transfer", (ulong to) => app.Services.GetRequiredService<IReplica<ReplicatedSqlite>>().Host.TransferLeadershipAsync(new MemberId(to)));
app.MapPost("/digest", async () =>
{
    using var hash = SHA256.Create();
    await using var file = new CryptoStream(Stream.Null, hash, CryptoStreamMode.Write);
    await app.Services.GetRequiredService<IReplica<ReplicatedSqlite>>().ExportDatabaseAsync(file);
    await file.FlushFinalBlockAsync();
    return Results.Json(hash.Hash);
});
app.Run();

IResult Run(string sql)
{
    using SqliteConnection connection = work.Open();
    return Results.Json(Shop.Run(connection, sql));
}
