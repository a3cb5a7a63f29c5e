using Veche.Hosting;

namespace Veche.Embedding.Tests;

/// <summary>What a single member accepts before it starts, while it runs, and after it has stopped itself.</summary>
public sealed class ReplicaServiceTests : IAsyncDisposable
{
    private readonly ManualHosts _hosts = new();
    private readonly ReplicaService<Tally> _replica;

    public ReplicaServiceTests()
    {
        var settings = new ReplicaSettings { Id = 1, ClusterId = 42, InMemory = true, Members = { ["1"] = $"127.0.0.1:{TestPorts.Free()}" } };
        _replica = new(string.Empty, new Tally(), _hosts.Include(settings.ToOptions()) with { LogSegmentBytes = 1 << 16 }, loggers: null);
    }

    public async ValueTask DisposeAsync()
    {
        await _replica.DisposeAsync();
        await _hosts.DisposeAsync();
    }

    [Fact]
    public async Task A_key_counts_once_as_text_or_UUID_and_an_empty_one_or_one_from_the_future_is_refused()
    {
        await _replica.StartingAsync(default);
        await Assert.ThrowsAsync<ArgumentException>(async () => await _replica.ProposeAsync(new Count(1), Guid.CreateVersion7(DateTimeOffset.MaxValue)));
        await Assert.ThrowsAsync<ArgumentException>(async () => await _replica.ProposeAsync(new Count(1), string.Empty));
        Guid[] keys = [Guid.CreateVersion7(), Guid.NewGuid(), Guid.CreateVersion7(), Guid.NewGuid()];
        var random = new Random(1);
        Dictionary<Guid, long> firstResults = [];
        foreach (Guid key in random.GetItems(keys, 24))
        {
            firstResults.TryAdd(key, firstResults.Count + 1);
            long result = await (random.Next(2) == 0 ? _replica.ProposeAsync(new Count(1), key) : _replica.ProposeAsync(new Count(1), $"{key}"));
            Assert.Equal(firstResults[key], result);
        }
    }

    [Theory]
    [InlineData(PeerVerdict.Removed, true)]
    [InlineData(PeerVerdict.LostItsDisk, false)]
    public async Task It_leads_only_while_it_runs_and_shows_its_state_afterwards_unless_that_is_not_the_clusters(PeerVerdict verdict, bool showsState)
    {
        (bool, ulong, bool) Leading() => (_replica.IsLeader, _replica.Leader.Value, !_replica.LeadershipToken.IsCancellationRequested);
        Assert.Equal(((false, 0ul, false), false), (Leading(), _replica.HasCaughtUp));
        await _replica.StartingAsync(default);
        await _replica.ProposeAsync(new Count(1), await _replica.WaitForLeadershipAsync());
        Assert.Equal(((true, 1ul, true), true), (Leading(), _replica.HasCaughtUp));
        Assert.Equal((1, 1, false), _replica.Versions);
        Assert.Throws<InvalidOperationException>(_replica.ForceNewCluster);
        Assert.StartsWith("The member runs", (await Assert.ThrowsAsync<InvalidOperationException>(() => _replica.RestoreAsync(Stream.Null))).Message);

        ((ReplicaHost)_replica.Host).Expel(verdict);
        Assert.Equal((false, 0ul, false), Leading());
        Assert.Equal(showsState, Record.Exception(() => _replica.ReadLocal(static _ => 0)) is null);
        await Assert.ThrowsAsync<RefusedException>(() => _replica.WaitForLeadershipAsync());
        await Assert.ThrowsAsync<RefusedException>(() => _replica.RemoveMemberAsync(2));
        await Assert.ThrowsAsync<OperationCanceledException>(() => _replica.WaitForLeadershipAsync(new CancellationToken(canceled: true)));
    }
}
