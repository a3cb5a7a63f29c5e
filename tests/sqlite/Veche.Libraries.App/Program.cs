// A web application on common libraries. It knows one path of a SQLite file, and Veche only where it is registered and in OnlyOnce.
using Hangfire;
using Hangfire.Storage.SQLite;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Identity;
using Microsoft.EntityFrameworkCore;
using Veche.Embedding;
using Veche.Embedding.Sqlite;
using Veche.Libraries.App;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
string path = builder.Configuration["Database"] ?? "shop.db";
builder.Services.AddDbContext<Accounts>(options => options.UseSqlite($"Data Source={path}").UseSeeding(static (context, _) => Accounts.Seed(context)));
if (!builder.Configuration.GetValue<bool>("IsPlain"))
{
    builder.Services.AddReplicatedSqlite<Accounts>(path).AddHealthChecks().AddReplica();
}

builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToDbContext<Accounts>();
builder.Services.AddIdentityApiEndpoints<IdentityUser>().AddEntityFrameworkStores<Accounts>();
builder.Services.AddAuthorization().AddHealthChecks();
builder.Services.AddSingleton(new Counters(path));
if (builder.Configuration.GetValue<bool>("RunsJobs"))
{
    builder.Services.AddHangfire(hangfire => hangfire.UseSQLiteStorage(path, new SQLiteStorageOptions { QueuePollInterval = TimeSpan.FromMilliseconds(200) }));
    builder.Services.AddHangfireServer(static server => server.WorkerCount = 2);
}

int release = builder.Configuration.GetValue<int>("Release");
if (release > 0)
{
    OnlyOnce.AddScheduler(builder.Services, $"Data Source={path}", builder.Configuration.GetValue<int>("Replica:Id"));
}

await using WebApplication app = builder.Build();
using (IServiceScope scope = app.Services.CreateScope())
{
    scope.ServiceProvider.GetRequiredService<Accounts>().Database.EnsureCreated();
}

if (release > 0)
{
    IReplica<ReplicatedSqlite> replica = app.Services.GetRequiredService<IReplica<ReplicatedSqlite>>();
    await OnlyOnce.MigrateAsync(replica, $"Data Source={path}", release);
    OnlyOnce.Map(app, replica, $"Data Source={path}");
}

app.MapHealthChecks("/health");
app.MapIdentityApi<IdentityUser>();
app.MapGet("/me", static (HttpContext http) => http.User.Identity!.Name).RequireAuthorization();
app.MapGet("/users", static (Accounts accounts) => accounts.Users.CountAsync());
app.MapGet("/keys", static (Accounts accounts) => accounts.DataProtectionKeys.CountAsync());
app.MapPost("/migrate", static (Counters counters) => counters.Migrate());
app.MapPost("/count/{library}/{id}", static (Counters counters, string library, string id, HttpContext http) => counters.Count(library, id, http.RequestServices));
app.MapGet("/counted", static (Counters counters) => counters.Read());
await app.RunAsync();
