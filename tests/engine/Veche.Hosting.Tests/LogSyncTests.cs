using Veche.Raft;

namespace Veche.Hosting.Tests;

/// <summary>A member promises nothing before the system call that makes it durable has succeeded.</summary>
public sealed class LogSyncTests : IDisposable
{
    private readonly SyncedDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task What_is_acknowledged_survives_a_power_loss()
    {
        await using var cluster = new HostCluster(1, _directory.PathOf(""));
        cluster.Start(1);
        await cluster.ElectAsync();
        for (int i = 0; i < 5; i++)
        {
            await Task.WhenAll(Enumerable.Range(0, 1 << i).Select(_ => cluster[1].ProposeAsync(Adder.Add(1)).AsTask()));
            string segment = Path.GetFileName(Assert.Single(Directory.GetFiles(_directory.PathOf("1"), "*.log")));
            Assert.All([segment, "incarnation"], name => Assert.True(_directory.IsDurable($"1/{name}"), name));
        }
    }

    [Fact]
    public async Task A_command_is_not_committed_while_its_sync_lasts()
    {
        await using var cluster = new HostCluster(1, _directory.PathOf(""));
        cluster.Start(1);
        await cluster.ElectAsync();
        long before = cluster[1].Status.LastIndex;
        Task held = _directory.HoldAsync(IsSegment);
        Task<object?> answer = cluster[1].ProposeAsync(Adder.Add(1)).AsTask();
        try
        {
            await Task.WhenAny(held, answer);
            await cluster.SettleAsync(1);
            Assert.Equal((before, false), (cluster[1].Status.CommitIndex, answer.IsCompleted));
        }
        finally
        {
            _directory.Release();
        }

        Assert.Equal(1L, await answer);
    }

    [Fact]
    public async Task A_vote_is_not_given_while_its_sync_lasts()
    {
        await using var cluster = new HostCluster(3, _directory.PathOf(""));
        cluster.Start(1);
        cluster.Start(2);
        Task held = _directory.HoldAsync(static path => path.StartsWith("2/", StringComparison.Ordinal) && IsSegment(path));
        try
        {
            await cluster.CampaignAsync();
            await held;
            await cluster.SettleAsync(1);
            Assert.Equal(Role.Candidate, cluster[1].Status.Role);
        }
        finally
        {
            _directory.Release();
        }

        Assert.Equal(1L, await cluster[1].ProposeAsync(Adder.Add(1)));
    }

    /// <summary>Only one call fails. The next would succeed, without the data.</summary>
    [Theory]
    [InlineData(SyncedDirectory.IOError)]
    [InlineData(SyncedDirectory.NoSpace)]
    public async Task A_failed_sync_stops_the_member_and_acknowledges_nothing(int error)
    {
        await using var cluster = new HostCluster(1, _directory.PathOf(""));
        var state = new Adder();
        cluster.Start(1, state);
        await cluster.ElectAsync();
        await cluster[1].ProposeAsync(Adder.Add(1));
        int calls = 0;
        _directory.Fail(path => IsSegment(path) && ++calls == 1, error);
        await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await cluster[1].ProposeAsync(Adder.Add(10)));
        Assert.Contains("fdatasync failed", cluster[1].Failure?.Message, StringComparison.Ordinal);
        Assert.Equal(1, state.Total);
        await Assert.ThrowsAsync<RefusedException>(async () => await cluster[1].ProposeAsync(Adder.Add(100)));
        await Assert.ThrowsAsync<RefusedException>(async () => await cluster[1].ReadBarrierAsync());

        await cluster.StopAsync(1);
        cluster.Start(1);
        await cluster.ElectAsync();
        Assert.Contains(await cluster[1].ProposeAsync(Adder.Add(0)), (object[])[1L, 11L]);
    }

    private static bool IsSegment(string path) => path.EndsWith(".log", StringComparison.Ordinal);
}
