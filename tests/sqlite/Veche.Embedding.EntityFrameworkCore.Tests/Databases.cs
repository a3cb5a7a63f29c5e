using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Veche.Embedding.Sqlite;
using Veche.Embedding.Tests;
using Veche.Hosting;
using Veche.Pages;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>Applications with a replicated database, on real files and sockets, whose clocks stand still.</summary>
internal sealed class Databases : IAsyncDisposable
{
    private readonly ConcurrentDictionary<int, string> _names = [];
    private readonly ConcurrentBag<string> _paths = [];
    private volatile int _cutOff;

    public Databases(int size = 3)
    {
        Cluster = new Cluster<ReplicatedSqlite>(size)
        {
            Options = options => Options(options with { Hears = other => (int)other.Value != _cutOff && (int)options.Id.Value != _cutOff }),
            Services = (id, services) =>
            {
                _paths.Add(_names[id] = $"shop-{Guid.NewGuid():N}");
                services.AddDbContext<ShopContext>(options => options.UseSqlite(ConnectionString(id)).AddInterceptors(Interceptors));
                services.AddIdentityCore<Microsoft.AspNetCore.Identity.IdentityUser>().AddEntityFrameworkStores<ShopContext>();
                services.AddReplicatedSqlite<ShopContext>(_names[id]);
                Services(id, services);
            },
        };
    }

    public Cluster<ReplicatedSqlite> Cluster { get; }

    public Func<ReplicaHostOptions, ReplicaHostOptions> Options { get; init; } = static options => options;

    public Action<int, IServiceCollection> Services { get; set; } = static (_, _) => { };

    public List<IInterceptor> Interceptors { get; } = [];

    public static async Task<Databases> StartAsync(int size = 3, string schema = "CREATE TABLE t (v)")
    {
        var databases = new Databases(size);
        await databases.Cluster.StartAsync([.. Enumerable.Range(1, size)]);
        await databases.RunAsync(1, schema);
        await databases.Cluster.ConnectedAsync();
        return databases;
    }

    public string NameOf(int id) => _names[id];

    public string ConnectionString(int id) => $"Data Source={_names[id]};Vfs=veche";

    public ReplicaHost HostOf(int id) => (ReplicaHost)Cluster[id].Host;

    public PageState StateOf(int id) => DatabaseRegistration.Of(Cluster[id]).Member.Store.State;

    public string FileOf(int id, string name) => Path.Combine(Cluster.DirectoryOf(id), "state", name);

    public SqliteConnection Open(int id, string more = "") => Sql.Open(ConnectionString(id) + more);

    public IServiceProvider Scope(int id) => Cluster.ServicesOf(id).CreateScope().ServiceProvider;

    public ShopContext Context(int id) => Scope(id).GetRequiredService<ShopContext>();

    public Task<string> RunAsync(int id, string sql, string more = "") => Sql.OnThread(() =>
    {
        using SqliteConnection connection = Open(id, more);
        return connection.Run(sql);
    });

    public async Task<(int Leader, int Follower, int Other)> RolesAsync()
    {
        int leader = await Cluster.LeaderAsync();
        return (leader, (leader % 3) + 1, ((leader + 1) % 3) + 1);
    }

    /// <summary>Leaves the turn with a member, which keeps it from its second write on.</summary>
    public Task TakeTurnAsync(int id) => RunAsync(id, "BEGIN IMMEDIATE; COMMIT; BEGIN IMMEDIATE; COMMIT");

    /// <summary>A leader does not notice that while its clock stands still. A follower may.</summary>
    public void CutOff(int id)
    {
        _cutOff = id;
        List<ReplicaHost> others = [.. _names.Keys.Where(other => other != id).Select(HostOf)];
        others.ForEach(other => HostOf(id).Disconnect(other.Id));
        others.ForEach(other => other.Disconnect(HostOf(id).Id));
    }

    /// <summary>Waits until a leader that is cut off has an entry that it cannot commit. In a cluster of two it stays the leader.</summary>
    public Task SentAsync(int id) => UntilAsync(() => HostOf(id).Status.LastIndex > StateOf(id).Applied.Index);

    public void Heal() => _cutOff = 0;

    /// <summary>Lets a member's time pass in small steps until a call there has ended, so that it revokes a silent holder's turn.</summary>
    public async Task RevokeAsync(int id, Task call)
    {
        await UntilAsync(async () =>
        {
            // Only while a holder is awaited, so that a slow machine reaches no deadline.
            bool waits = StateOf(id).Writers is [var holder, _, ..] && holder.Member != HostOf(id).Id;
            await ManualHosts.AdvanceAsync(HostOf(id), TimeSpan.FromMilliseconds(waits ? 50 : 0));
            return call.IsCompleted;
        });
        await call;
    }

    /// <summary>Lets a member's time pass until a call there has ended.</summary>
    public Task TimeOutAsync(int id, Task call) => UntilAsync(async () =>
    {
        await ManualHosts.AdvanceAsync(HostOf(id), TimeSpan.FromSeconds(call.IsCompleted ? 0 : 31));
        return call.IsCompleted;
    }).ContinueWith(_ => call, TaskScheduler.Default).Unwrap();

    /// <summary>Lets a member's time pass while it has the turn. Its writer looks at the clock before and after.</summary>
    public async Task SpendAsync(int id, TimeSpan time)
    {
        WriteRunner writes = DatabaseRegistration.Of(Cluster[id]).Member.Writes;
        writes.Advance();
        await ManualHosts.AdvanceAsync(HostOf(id), time);
        writes.Advance();
    }

    public async Task<byte[]> ExportAsync(int id)
    {
        using var file = new MemoryStream();
        await Cluster[id].ExportDatabaseAsync(file);
        return file.ToArray();
    }

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        _paths.ToList().ForEach(LocalPath.Unblock);
    }
}
