using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Veche.Client;

namespace Veche.Extensions.Tests;

/// <summary>The distributed cache of ASP.NET in a cluster.</summary>
public sealed class CacheTests(OneCluster one)
{
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(20);
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);

    [Fact]
    public async Task Values_are_shared_and_removed()
    {
        await using ServiceProvider first = Application("shared/");
        await using ServiceProvider second = Application("shared/");
        IDistributedCache cache = first.GetRequiredService<IDistributedCache>();
        Assert.Null(await cache.GetAsync("k"));
        await cache.SetStringAsync("k", "v");
        Assert.Equal("v", second.GetRequiredService<IDistributedCache>().GetString("k"));
        cache.Set("empty", []);
        Assert.Empty(cache.Get("empty")!);
        await cache.RemoveAsync("k");
        Assert.Null(second.GetRequiredService<IDistributedCache>().Get("k"));
    }

    [Fact]
    public async Task Values_end_when_their_time_is_up()
    {
        await using ServiceProvider application = Application("times/");
        IDistributedCache cache = application.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync("absolute", "1", new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(2) });
        await cache.SetStringAsync("sliding", "2", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromMinutes(2) });
        await cache.SetStringAsync(
            "both",
            "3",
            new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromMinutes(2), AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(3) });
        Assert.Equal("1 2 3", await ReadAsync(cache));
        _time.Advance(TimeSpan.FromSeconds(90));
        Assert.Equal("1 2 3", await ReadAsync(cache));
        _time.Advance(TimeSpan.FromSeconds(80));
        Assert.Equal("- 2 3", await ReadAsync(cache));
        _time.Advance(TimeSpan.FromSeconds(20));
        Assert.Equal("- 2 -", await ReadAsync(cache));
        _time.Advance(TimeSpan.FromSeconds(130));
        Assert.Equal("- - -", await ReadAsync(cache));
    }

    /// <summary>What nobody reads any more must not stay in the cluster, and many values must not make many leases.</summary>
    [Fact]
    public async Task Values_that_expire_at_about_the_same_time_share_a_lease()
    {
        await using ServiceProvider application = Application("leased/");
        IDistributedCache cache = application.GetRequiredService<IDistributedCache>();
        for (int i = 0; i < 20; i++)
        {
            await cache.SetAsync($"{i}", Encoding.UTF8.GetBytes("v"), new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = Window });
        }

        long[] leases = [.. (await one.Cluster.Client.RangeAsync(KeyRange.Prefix("leased/"))).Items.Select(static item => item.Lease)];
        Assert.Equal(20, leases.Length);
        Assert.NotEqual(0, Assert.Single(leases.Distinct()));
    }

    [Fact]
    public async Task A_read_or_refresh_at_any_instance_restarts_the_whole_window()
    {
        await using ServiceProvider first = Application("whole/"), second = Application("whole/");
        IDistributedCache writer = first.GetRequiredService<IDistributedCache>(), reader = second.GetRequiredService<IDistributedCache>();
        await writer.SetStringAsync("k", "v");
        _time.Advance(TimeSpan.FromMinutes(1));
        await reader.RefreshAsync("k");
        _time.Advance(Window - TimeSpan.FromSeconds(1));
        Assert.Equal("v", await writer.GetStringAsync("k"));
        _time.Advance(Window);
        Assert.Null(await reader.GetStringAsync("k"));
    }

    [Fact]
    public async Task A_read_keeps_the_lease_of_its_entry_alive_and_writes_nothing()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        await using ServiceProvider application = Application("", cluster.Client);
        IDistributedCache cache = application.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync("k", "old");
        await cache.SetStringAsync("k", "v");
        Item entry = (await cluster.Client.GetAsync("k"))!;
        Assert.Equal([entry.Lease], await cluster.Client.Leases.ListAsync());
        Assert.Equal(Window, (await cluster.Client.Leases.GetAsync(entry.Lease))!.TimeToLive);

        int keepAlives = 0;
        using var parent = new Activity("test");
        parent.Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == VecheTelemetry.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = span => Interlocked.Add(ref keepAlives, span.TraceId == parent.TraceId && span.DisplayName == "lease keep-alive" ? 1 : 0),
        };
        ActivitySource.AddActivityListener(listener);
        for (int i = 0; i < 10; i++)
        {
            _time.Advance(TimeSpan.FromMinutes(3));
            Assert.Equal("v", await cache.GetStringAsync("k"));
        }

        Assert.Equal((10, entry.ModRevision), (keepAlives, (await cluster.Client.RangeAsync("k")).Info.Revision));
    }

    [Fact]
    public async Task Entries_of_this_release_and_the_first_are_read_while_the_store_is_full()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        await using ServiceProvider application = Application("", cluster.Client);
        IDistributedCache cache = application.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync("new", "1");
        await cluster.Client.PutAsync("old", EntryOfFirstRelease("2"));
        await cluster.Client.Maintenance.RaiseAlarmAsync(new MemberAlarm((await cluster.Client.Members.ListAsync())[0].Id, AlarmKind.NoSpace));
        await Assert.ThrowsAsync<VecheRefusedException>(() => cache.SetStringAsync("more", "3"));

        _time.Advance(Window / 2);
        await cache.RefreshAsync("old");
        Assert.Equal(("1", "2"), (await cache.GetStringAsync("new"), await cache.GetStringAsync("old")));
        _time.Advance(Window * 0.75);
        Assert.Equal(("1", null), (await cache.GetStringAsync("new"), await cache.GetStringAsync("old")));
    }

    [Fact]
    public async Task An_entry_of_the_first_release_is_written_once_more_and_then_slides()
    {
        await using ServiceProvider application = Application("first/");
        IDistributedCache cache = application.GetRequiredService<IDistributedCache>();
        await one.Cluster.Client.PutAsync("first/k", EntryOfFirstRelease("v"));
        for (int i = 0; i < 3; i++)
        {
            _time.Advance(Window * 0.75);
            Assert.Equal("v", await cache.GetStringAsync("k"));
        }

        Assert.Equal(2, (await one.Cluster.Client.GetAsync("first/k"))!.Version);
    }

    [Fact]
    public async Task Entries_slide_with_a_client_that_has_only_the_first_interface()
    {
        await using ServiceProvider application = Application("earlier/", new EarlierClient(one.Cluster.Client));
        IDistributedCache cache = application.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync("k", "v");
        foreach ((double windows, string? expected) in ((double, string?)[])[(0.75, "v"), (0.75, "v"), (1, null)])
        {
            _time.Advance(Window * windows);
            Assert.Equal(expected, await cache.GetStringAsync("k"));
        }
    }

    [Fact]
    public async Task Extreme_expirations_work()
    {
        await using ServiceProvider application = Application("extreme/");
        IDistributedCache cache = application.GetRequiredService<IDistributedCache>();
        TimeSpan[] times = [TimeSpan.MaxValue, TimeSpan.FromDays(300 * 365), TimeSpan.FromDays(99 * 365)];
        DistributedCacheEntryOptions[] lasting =
        [
            new() { AbsoluteExpiration = DateTimeOffset.MaxValue },
            new() { AbsoluteExpiration = DateTimeOffset.MaxValue, SlidingExpiration = Window },
            new() { AbsoluteExpirationRelativeToNow = Window, SlidingExpiration = TimeSpan.MaxValue },
            .. times.Select(static time => new DistributedCacheEntryOptions { SlidingExpiration = time }),
            .. times.Select(static time => new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = time }),
        ];
        foreach (DistributedCacheEntryOptions options in lasting)
        {
            await cache.SetStringAsync("k", "v", options);
            _time.Advance(Window / 2);
            Assert.Equal("v", await cache.GetStringAsync("k"));
        }

        await one.Cluster.Client.PutAsync("extreme/k", (byte[])[1, .. Enumerable.Repeat((byte)0x7F, 30)]);
        Assert.Null(await cache.GetAsync("k"));
    }

    /// <summary>Format 1, the end of the window, the window, no absolute expiration, and the value.</summary>
    private byte[] EntryOfFirstRelease(string value) =>
    [
        1, .. BitConverter.GetBytes((_time.GetUtcNow() + Window).ToUnixTimeMilliseconds()), .. BitConverter.GetBytes((long)Window.TotalMilliseconds),
        .. new byte[8], .. Encoding.UTF8.GetBytes(value),
    ];

    private static async Task<string> ReadAsync(IDistributedCache cache) =>
        $"{await cache.GetStringAsync("absolute") ?? "-"} {await cache.GetStringAsync("sliding") ?? "-"} {await cache.GetStringAsync("both") ?? "-"}";

    private ServiceProvider Application(string prefix, IVecheClient? client = null) => new ServiceCollection()
        .AddSingleton(client ?? one.Cluster.Client)
        .AddVecheDistributedCache(options =>
        {
            options.Prefix = prefix;
            options.TimeProvider = _time;
        })
        .BuildServiceProvider();
}
