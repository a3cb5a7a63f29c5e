namespace Veche.Client.Tests;

/// <summary>What is said beside requests and replies.</summary>
public sealed class MetadataTests
{
    private static readonly CallSettings Session = new() { ReadConcern = ReadConcern.Session };

    [Fact]
    public async Task Every_response_has_the_token_that_the_member_would_send()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        VecheClient client = cluster.Client;
        async Task<string?> MembersTokenAsync()
        {
            using var other = new VecheClient(client.Options);
            return (await other.RangeAsync("a", null, Session)).Info.Token;
        }

        VecheLease lease = await client.GrantLeaseAsync(Never);
        PutResult put = await client.PutAsync("a", "1", lease);
        Assert.NotNull(put.Info.Token);
        Assert.Equal(await MembersTokenAsync(), put.Info.Token);
        await lease.DisposeAsync();
        Assert.Equal(await MembersTokenAsync(), client.LastToken);

        using var watcher = new VecheClient(client.Options);
        await watcher.WatchAsync("a", new WatchOptions { FromRevision = put.Info.Revision + 1 }).FirstAsync();
        Assert.Equal(client.LastToken, watcher.LastToken);
    }

    [Fact]
    public async Task A_session_read_warns_when_the_last_write_has_no_revision()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        await cluster.Client.PutAsync("a", "1", settings: new CallSettings { WriteConcern = WriteConcern.None });
        Assert.Contains("before its commit", (await cluster.Client.RangeAsync("a", null, Session)).Info.Warning, StringComparison.Ordinal);

        await cluster.Client.PutAsync("a", "2");
        ReplyInfo read = (await cluster.Client.RangeAsync("a", null, Session)).Info;
        Assert.Null(read.Warning);
    }

    [Fact]
    public async Task An_idempotent_transaction_that_misses_its_concern_has_an_unknown_outcome()
    {
        await using TestCluster cluster = await Clusters.StartAsync(3);
        TestMember leader = await cluster.LeaderAsync();
        cluster.Members.First(member => member != leader).CutOff();
        using var client = new VecheClient(Clusters.ClientOptions(leader.Endpoint));
        var all = new CallSettings { WriteConcern = WriteConcern.All, WriteTimeout = TimeSpan.FromSeconds(1) };

        Task<TransactionResult> write = client.CommitAsync(new Transaction { IsIdempotent = true }.Then(Operation.Put("a", "1")), all);
        await UntilAsync(async () => await client.GetAsync("a") is not null);
        await Assert.ThrowsAsync<VecheOutcomeUnknownException>(() => leader.TimeOutAsync(write));
        Assert.Equal(1, (await client.GetAsync("a"))!.Version);
    }

    [Fact]
    public async Task Who_asks_for_nothing_says_nothing()
    {
        await using FakeMember member = await FakeMember.StartAsync();
        await using var client = new VecheClient(Clusters.ClientOptions(member.Address));
        await client.PutAsync("a", "1");
        Assert.DoesNotContain(member.Calls[0].Keys, static name => name.StartsWith("veche-", StringComparison.Ordinal));
    }

    [Fact]
    public void Settings_that_make_no_sense_are_refused()
    {
        Assert.Throws<ArgumentException>(static () => new VecheClient());
        Assert.Throws<ArgumentException>(static () => new VecheClient("127.0.0.1:2379"));
        Assert.Throws<ArgumentException>(static () => ReadConcern.Bounded());
        Assert.ThrowsAny<ArgumentException>(static () => WriteConcern.Any(3, "m1", "m2"));
        Assert.ThrowsAny<ArgumentException>(static () => WriteConcern.Members(0));
    }
}
