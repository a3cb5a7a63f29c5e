using Microsoft.Extensions.Logging.Abstractions;
using Veche.Raft;
using Veche.Server.Options;
using Veche.Server.Start;

namespace Veche.Server.Tests.Start;

/// <summary>What holds when a start returns. With lease reads, even the only voter waits for an election timeout before it campaigns.</summary>
public sealed class ReadyAtStartTests
{
    private readonly ServerOptions _options = QuickServer.Options with { LeaseClockDriftMs = 10 };

    [Fact]
    public async Task The_start_returns_when_the_only_voter_leads_and_is_published()
    {
        await using VecheServer server = await VecheServer.StartAsync(QuickServer.Options, NullLoggerFactory.Instance);
        Assert.Equal((Role.Leader, true), (server.Status.Role, server.IsPublished));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_wait_ends_with_its_token_or_after_the_request_timeout(bool isCancelled)
    {
        using var cancel = new CancellationTokenSource();
        await using VecheServer server = await VecheServer.BeginAsync(_options, NullLoggerFactory.Instance, default);
        Task waiting = LoneVoter.WaitAsync(server.Host, server.Published, requestTimeoutMs: 50, cancel.Token);
        Assert.False(waiting.IsCompleted);
        _options.Advance(TimeSpan.FromMilliseconds(isCancelled ? 0 : 50));
        await (isCancelled ? cancel.CancelAsync() : Task.CompletedTask);
        await waiting;
        Assert.NotEqual(Role.Leader, server.Status.Role);
    }

    [Fact]
    public async Task A_test_cluster_of_one_starts_on_a_manual_clock()
    {
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions { Configure = static member => member with { LeaseClockDriftMs = 10 } });
        await cluster.Members[0].KillAsync();
        await cluster.Members[0].StartAsync();
        Assert.Equal(Role.Leader, cluster.Members[0].Server.Status.Role);
    }

    [Fact]
    public async Task The_members_of_a_test_cluster_know_each_others_client_urls()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { Members = 5, ManualTime = true });
        Assert.All(cluster.Members, member =>
            Assert.Equal(cluster.Endpoints.Order(), member.Server.Member.Store.Members.SelectMany(static known => known.ClientUrls).Order()));
    }
}
