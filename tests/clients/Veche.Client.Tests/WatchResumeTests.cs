namespace Veche.Client.Tests;

/// <summary>A watch whose member comes back, with the same history or with another.</summary>
public sealed class WatchResumeTests
{
    [Theory]
    [InlineData("the cluster id changed", "second", "k/a=1", "k/b=2", "k/c=3")]
    [InlineData("the revision went back from 3 to 2", "first", "k/a=1")]
    [InlineData("the change at revision 3 is no longer", "first", "k/a=1", "k/x=2", "k/c=3")]
    [InlineData("the change at revision 3 is no longer", "first", "k/a=1", "k/b=other", "k/c=3")]
    public async Task A_watch_ends_when_the_cluster_comes_back_with_another_history(string reason, string token, params string[] puts)
    {
        await using RestorableMember member = await RestorableMember.StartAsync("first", "k/a=1", "k/b=2");
        using VecheClient client = ClientOf(member);
        await using IAsyncEnumerator<WatchBatch> watch = Watch(client, new WatchOptions { FromRevision = 3 });
        Assert.Equal(["k/b"], await NextKeysAsync(watch));

        await member.RestoreAsync(token, puts);
        WatchHistoryChangedException changed = await Assert.ThrowsAsync<WatchHistoryChangedException>(() => NextKeysAsync(watch));
        Assert.Contains(reason, changed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watch_that_may_reread_gives_the_restored_keys_and_follows_their_changes()
    {
        await using RestorableMember member = await RestorableMember.StartAsync("first", "k/a=1", "k/b=2", "k/c=3");
        using VecheClient client = ClientOf(member);
        await using IAsyncEnumerator<WatchBatch> watch = Watch(client, new WatchOptions { FromRevision = 4, RereadWhenCompacted = true });
        Assert.Equal(["k/c"], await NextKeysAsync(watch));

        await member.RestoreAsync("first", "k/a=1");
        Assert.Equal(["k/a"], await NextKeysAsync(watch));
        Assert.True(watch.Current is { IsReread: true, IsHistoryChanged: true, Revision: 2 });
        await member.PutAsync("k/d=4");
        Assert.Equal(["k/d"], await NextKeysAsync(watch));
    }

    [Theory]
    [InlineData("k/a=2")]
    [InlineData("k/a")]
    public async Task A_restart_is_no_restore_and_the_watch_misses_and_repeats_nothing(string lastSeen)
    {
        await using RestorableMember member = await RestorableMember.StartAsync("first", "k/a=1", lastSeen);
        using VecheClient client = ClientOf(member);
        await using IAsyncEnumerator<WatchBatch> watch = Watch(client, new WatchOptions { FromRevision = 3 });
        Assert.Equal(["k/a"], await NextKeysAsync(watch));

        // The watch is not read meanwhile, so it resumes only after these writes.
        await member.RestartAsync();
        await member.PutAsync("k/b=1", "k/a=3");
        List<string> keys = [.. await NextKeysAsync(watch)];
        await member.PutAsync("k/end=1");
        while (keys[^1] != "k/end")
        {
            keys.AddRange(await NextKeysAsync(watch));
        }

        Assert.Equal(["k/b", "k/a", "k/end"], keys);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_watch_of_one_key_outlives_a_compaction_unless_the_key_has_changed(bool changes)
    {
        await using RestorableMember member = await RestorableMember.StartAsync("first", "k=1");
        using VecheClient client = ClientOf(member);
        var options = new WatchOptions { WantsCreated = true, WantsProgress = true, ProgressInterval = TimeSpan.FromMilliseconds(50) };
        await using IAsyncEnumerator<WatchBatch> watch = client.WatchAsync("k", options).GetAsyncEnumerator();
        Assert.Empty(await NextKeysAsync(watch));

        // The watch is not read meanwhile, so it resumes only after the compaction.
        await member.RestartAsync();
        await member.PutAsync(changes ? "k=2" : "a=1", "b=1", "c=1");
        await client.Maintenance.CompactAsync(5);
        if (changes)
        {
            await Assert.ThrowsAsync<WatchCompactedException>(() => NextKeysAsync(watch));
            return;
        }

        // The server reports progress only once its revision has reached the watch's start.
        Task<string[]> next = NextKeysAsync(watch);
        await UntilAsync(async () => await client.PutAsync("other", "1") is not null && next.IsCompleted);
        Assert.Empty(await next);
        Assert.True(watch.Current is { IsProgress: true, Revision: > 5 });
        await member.PutAsync("k=3");
        do
        {
            await NextKeysAsync(watch);
        }
        while (watch.Current.IsProgress);

        Assert.Equal("3", Assert.Single(watch.Current.Changes).Item.Value.ToString());
    }

    private static VecheClient ClientOf(RestorableMember member) => new(Clusters.ClientOptions(member.Endpoint));

    private static IAsyncEnumerator<WatchBatch> Watch(VecheClient client, WatchOptions options) =>
        client.WatchAsync(KeyRange.Prefix("k/"), options).GetAsyncEnumerator();

    private static async Task<string[]> NextKeysAsync(IAsyncEnumerator<WatchBatch> watch)
    {
        Assert.True(await watch.MoveNextAsync());
        return [.. watch.Current.Changes.Select(static change => change.Item.Key.ToString())];
    }
}
