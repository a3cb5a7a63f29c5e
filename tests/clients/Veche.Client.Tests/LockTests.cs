namespace Veche.Client.Tests;

/// <summary>Who is in a lock's queue, who may hold it, and how a holder learns that it no longer does.</summary>
public sealed class LockTests(OneCluster one) : IClassFixture<OneCluster>
{
    private readonly VecheClient _client = one.Client;

    [Fact]
    public async Task Nested_names_and_ordinary_keys_block_nothing()
    {
        await using VecheLease first = await LeaseAsync(), second = await LeaseAsync();
        await _client.PutAsync("orders/42", "plain");
        await _client.PutAsync("orders/43", "leased", first);
        await using VecheLock nested = await _client.LockAsync("orders/1", first);
        Assert.Null(await _client.GetElectedAsync("orders"));

        await using VecheLock outer = await _client.LockAsync("orders", second, TimeSpan.Zero);
        Assert.Equal(outer.Key, (await _client.GetElectedAsync("orders"))?.Key);
    }

    [Theory]
    [InlineData("hex", "x")]
    [InlineData("decimal", "d")]
    public async Task A_holder_of_another_client_is_found_behind_a_page_of_ordinary_keys(string name, string format)
    {
        await using VecheLease theirs = await LeaseAsync(), ours = await LeaseAsync();
        foreach (int[] numbers in Enumerable.Range(0, 600).Chunk(100))
        {
            await _client.CommitAsync(new Transaction().Then([.. numbers.Select(number => Operation.Put($"{name}/0{number}", "data"))]));
        }

        await _client.PutAsync($"{name}/{theirs.Id.ToString(format, System.Globalization.CultureInfo.InvariantCulture)}", string.Empty, theirs);
        await Assert.ThrowsAsync<TimeoutException>(() => _client.LockAsync(name, ours, TimeSpan.Zero));
    }

    [Theory]
    [InlineData("deleted")]
    [InlineData("detached")]
    [InlineData("revoked")]
    public async Task A_leader_learns_at_once_that_its_key_is_gone(string how)
    {
        await using VecheLease lease = await LeaseAsync();
        await using VecheLeadership leadership = await _client.CampaignAsync(how, "me", lease);
        await leadership.ProclaimAsync("still me");
        Assert.False(leadership.Lost.IsCancellationRequested);
        await (how switch
        {
            "deleted" => _client.DeleteAsync(KeyRange.Of(leadership.Key)),
            "detached" => _client.PutAsync(leadership.Key, "no lease"),
            _ => (Task)_client.Leases.RevokeAsync(lease.Id),
        });

        await UntilAsync(() => leadership.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_release_is_no_loss_but_disposing_the_lease_under_a_lock_is()
    {
        VecheLease lease = await LeaseAsync();
        VecheLock released = await _client.LockAsync("released", lease), held = await _client.LockAsync("held", lease);
        await released.DisposeAsync();
        ValueTask revoking = lease.DisposeAsync();
        Assert.True(held.Lost.IsCancellationRequested);
        await revoking;
        await lease.DisposeAsync();
        await released.DisposeAsync();
        Assert.False(released.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_lease_holds_a_name_once()
    {
        await using VecheLease lease = await LeaseAsync();
        VecheLock first = await _client.LockAsync("once", lease);
        await Assert.ThrowsAsync<InvalidOperationException>(() => _client.LockAsync("once", lease));
        Assert.True((await _client.CommitAsync(new Transaction().When(first.IsHeld()))).Succeeded);

        await first.DisposeAsync();
        await using VecheLock second = await _client.LockAsync("once", lease);
        Assert.True(second.FencingToken > first.FencingToken);
    }

    [Fact]
    public async Task A_cancelled_or_invalid_acquisition_leaves_no_key()
    {
        await using VecheLease holder = await LeaseAsync(), lease = await LeaseAsync();
        await using VecheLock held = await _client.LockAsync("cancelled", holder);
        using var cancel = new CancellationTokenSource();
        Task<VecheLock> waiting = _client.LockAsync("cancelled", lease, cancellationToken: cancel.Token);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => _client.LockAsync("cancelled", lease, TimeSpan.MaxValue));

        await UntilAsync(async () => (await _client.RangeAsync(KeyRange.Prefix("cancelled/"))).Count == 1);
    }

    [Fact]
    public async Task A_release_that_fails_is_retried_while_the_lease_lives()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        using var client = new VecheClient(Clusters.ClientOptions(cluster.Endpoints) with { RetryBudget = 0, BreakMinimumCalls = 1000 });
        using var other = new VecheClient(Clusters.ClientOptions(cluster.Endpoints));
        await using VecheLease lease = await client.GrantLeaseAsync(TimeSpan.FromHours(1));
        VecheLock held = await client.LockAsync("lock", lease);
        await cluster.Members[0].KillAsync();
        await held.DisposeAsync();
        await cluster.Members[0].StartAsync();

        await UntilAsync(async () => await other.GetAsync(held.Key) is null);
        Assert.NotNull(await other.Leases.GetAsync(lease.Id));
    }

    [Fact]
    public async Task A_semaphore_admits_the_next_waiter_when_any_holder_leaves()
    {
        await using VecheLease a = await LeaseAsync(), b = await LeaseAsync(), c = await LeaseAsync(), d = await LeaseAsync();
        VecheLock first = await _client.AcquireSemaphoreAsync("pool", 2, a), second = await _client.AcquireSemaphoreAsync("pool", 2, b, TimeSpan.Zero);
        await Assert.ThrowsAsync<TimeoutException>(() => _client.AcquireSemaphoreAsync("pool", 2, c, TimeSpan.Zero));
        Task<VecheLock> third = await QueuedAsync("pool", c, _client.AcquireSemaphoreAsync("pool", 2, c));
        Task<VecheLock> fourth = await QueuedAsync("pool", d, _client.AcquireSemaphoreAsync("pool", 2, d));

        await first.DisposeAsync();
        VecheLock admitted = await third;
        Assert.False(fourth.IsCompleted);
        await admitted.DisposeAsync();
        await fourth;
        Assert.False(second.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Readers_share_and_a_waiting_writer_holds_back_later_ones()
    {
        await using VecheLease a = await LeaseAsync(), b = await LeaseAsync(), c = await LeaseAsync(), d = await LeaseAsync();
        VecheLock first = await _client.LockSharedAsync("rw", a), second = await _client.LockSharedAsync("rw", b, TimeSpan.Zero);
        Task<VecheLock> writer = await QueuedAsync("rw", c, _client.LockAsync("rw", c));
        await second.DisposeAsync();
        await Assert.ThrowsAsync<TimeoutException>(() => _client.LockSharedAsync("rw", d, TimeSpan.Zero));
        Assert.False(writer.IsCompleted);

        await first.DisposeAsync();
        VecheLock writing = await writer;
        Task<VecheLock> reader = await QueuedAsync("rw", d, _client.LockSharedAsync("rw", d));
        Assert.False(reader.IsCompleted);
        await writing.DisposeAsync();
        await reader;
    }

    [Fact]
    public async Task An_observer_sees_every_leader_and_value_in_order()
    {
        await using VecheLease a = await LeaseAsync(), b = await LeaseAsync();
        await using IAsyncEnumerator<Item?> leaders = _client.ObserveElectionAsync("seen").GetAsyncEnumerator();
        Assert.True(await leaders.MoveNextAsync());
        Assert.Null(leaders.Current);

        VecheLeadership first = await _client.CampaignAsync("seen", "a", a);
        Task<VecheLeadership> second = await QueuedAsync("seen", b, _client.CampaignAsync("seen", "b", b));
        await _client.PutAsync("seen/1", "no contender");
        await first.ProclaimAsync("a2");
        await first.DisposeAsync();
        await (await second).DisposeAsync();
        foreach (string? expected in (string?[])["a", "a2", "b", null])
        {
            Assert.True(await leaders.MoveNextAsync());
            Assert.Equal(expected, leaders.Current?.Value.ToString());
        }
    }

    private Task<VecheLease> LeaseAsync() => _client.GrantLeaseAsync(TimeSpan.FromHours(1));

    private async Task<Task<T>> QueuedAsync<T>(string name, VecheLease lease, Task<T> acquisition)
    {
        await UntilAsync(async () => await _client.GetAsync($"{name}/{lease.Id:x}") is not null);
        return acquisition;
    }
}
