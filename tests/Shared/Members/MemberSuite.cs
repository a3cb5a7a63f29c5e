using Veche.Hosting;
using Veche.Raft;

namespace Veche.Tests;

/// <summary>
/// Membership, identity and repair, for the server and for <c>AddReplica</c> alike. Each test begins with the voters 1, 2 and 3, of which 1 leads, and the
/// replicated value 7. Member 4 is a spare.
/// </summary>
/// <typeparam name="TRefusal">How the product refuses a call.</typeparam>
public abstract class MemberSuite<TRefusal> : IAsyncLifetime
    where TRefusal : Exception
{
    /// <summary>The product's words for a change that would cost the quorum, and for an unknown member.</summary>
    protected abstract (string NoQuorum, string NotFound) Texts { get; }

    public async ValueTask InitializeAsync()
    {
        await StartAsync(1, 2, 3);
        await WriteAsync(1, 7);
        await AssertVotersAsync(1, 2, 3);
        await UntilAsync(() => Enumerable.Range(1, 3).All(from => Enumerable.Range(1, 3).All(to => from == to || Host(from).IsConnected(Host(to).Id))));
        if (Enumerable.Range(2, 2).Select(Host).FirstOrDefault(static host => host.Status.Role == Role.Leader) is { } other)
        {
            await other.TransferLeadershipAsync(Host(1).Id);
        }

        // The server's strict check counts a member as healthy after five seconds.
        for (int second = 0; second < 5; second++)
        {
            await LetASecondPassAsync(1);
        }
    }

    public abstract ValueTask DisposeAsync();

    [Fact]
    public async Task A_member_that_is_added_through_a_follower_votes_and_is_found_after_all_restart()
    {
        await AddSpareAsync(at: 2);
        await AssertVotersAsync(1, 2, 3, 4);
        await KillAsync(1, 2, 3, 4);
        await StartAsync(2, 3, 4);
        Assert.Equal(7, await ReadAsync(4));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public async Task A_leader_a_follower_and_a_dead_member_are_replaced(int old, bool isDead)
    {
        MemberId id = Host(old).Id;
        await (isDead ? LoseAsync(old) : Task.CompletedTask);
        await ReplaceWithSpareAsync(at: 2, id);
        await AssertVotersAsync([.. Enumerable.Range(1, 4).Except([old])]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removed_member_stops_also_if_it_was_down_meanwhile(bool wasDown)
    {
        MemberId id = Host(3).Id;
        await (wasDown ? LoseAsync(3) : Task.CompletedTask);
        await RemoveAsync(at: 2, id);
        await AssertVotersAsync(1, 2);
        await (wasDown ? StartAsync(3) : Task.CompletedTask);
        await UntilAsync(async () =>
        {
            await LetASecondPassAsync(1);
            await AdvanceAsync(3, TimeSpan.FromSeconds(1));
            return Host(3).Failure is not null;
        });
        Assert.Equal(PeerVerdict.Removed, Assert.IsType<MemberExpelledException>(Host(3).Failure).Verdict);
    }

    [Fact]
    public async Task A_removal_that_would_cost_the_quorum_is_refused()
    {
        await LoseAsync(3);
        await AssertCostsTheQuorumAsync(RemoveAsync(at: 2, Host(2).Id));
    }

    [Fact]
    public async Task A_commit_quorum_that_needs_a_dead_member_is_refused()
    {
        await LoseAsync(3);
        await AssertCostsTheQuorumAsync(SetQuorumsAsync(at: 1, new QuorumSizes(2, 3)));
    }

    [Fact]
    public async Task An_unknown_member_is_neither_removed_nor_replaced()
    {
        foreach (Func<int, MemberId, Task> change in new[] { RemoveAsync, ReplaceWithSpareAsync })
        {
            Assert.Contains(Texts.NotFound, (await Assert.ThrowsAsync<TRefusal>(() => change(2, new MemberId(77)))).Message, StringComparison.Ordinal);
        }

        await AssertVotersAsync(1, 2, 3);
    }

    [Fact]
    public async Task An_emptied_member_gets_no_vote_although_it_starts_first_and_is_replaced()
    {
        MemberId id = Host(3).Id;
        await KillAsync(1, 2, 3);
        Directory.Delete(DirectoryOf(3), recursive: true);
        await StartAsync(3, 2);
        await UntilAsync(() => Host(3).Failure is not null || Host(3).IsConnected(Host(2).Id));
        Assert.Equal(PeerVerdict.LostItsDisk, Assert.IsType<MemberExpelledException>(Host(3).Failure).Verdict);
        Assert.True(Host(2).Status.Leader.IsNone);

        await KillAsync(3);
        await StartAsync(1);
        Assert.Equal((7, 7), (await ReadAsync(1), await ReadAsync(2)));
        await ReplaceWithSpareAsync(at: 2, id);
        await AssertVotersAsync(1, 2, 4);
    }

    [Fact]
    public async Task A_member_whose_state_differs_takes_that_of_the_majority()
    {
        await RestartWithOtherValueAsync(3);
        await UntilAsync(async () =>
        {
            await LetASecondPassAsync(1);
            return RepairsOf(3) > 0;
        });
        await AssertVotersAsync(1, 2, 3);
        Assert.Equal((0, 0), (RepairsOf(1), RepairsOf(2)));
    }

    protected abstract ReplicaHost Host(int member);

    protected abstract string DirectoryOf(int member);

    protected abstract long RepairsOf(int member);

    protected abstract Task StartAsync(params int[] members);

    protected abstract Task KillAsync(params int[] members);

    protected abstract Task RestartWithOtherValueAsync(int member);

    protected abstract Task AdvanceAsync(int member, TimeSpan time);

    protected abstract Task WriteAsync(int at, long value);

    protected abstract Task<long> ReadAsync(int at);

    protected abstract Task AddSpareAsync(int at);

    protected abstract Task ReplaceWithSpareAsync(int at, MemberId old);

    protected abstract Task RemoveAsync(int at, MemberId member);

    protected abstract Task SetQuorumsAsync(int at, QuorumSizes sizes);

    /// <summary>The read shows the leader that it still has a majority.</summary>
    protected async Task LetASecondPassAsync(int leader)
    {
        await Host(leader).ReadBarrierAsync();
        await AdvanceAsync(leader, TimeSpan.FromSeconds(1));
    }

    private async Task LoseAsync(int follower)
    {
        MemberId id = Host(follower).Id;
        await KillAsync(follower);
        await UntilAsync(() => !Host(1).IsConnected(id) && !Host(2).IsConnected(id));
    }

    private async Task AssertCostsTheQuorumAsync(Task change)
    {
        Configuration before = Host(1).Status.Configuration;
        await UntilAsync(async () =>
        {
            await LetASecondPassAsync(1);
            return change.IsCompleted;
        });
        Assert.Contains(Texts.NoQuorum, (await Assert.ThrowsAsync<TRefusal>(() => change)).Message, StringComparison.Ordinal);
        await WriteAsync(2, 8);
        Assert.Equal((8, before), (await ReadAsync(1), Host(1).Status.Configuration));
    }

    private async Task AssertVotersAsync(params int[] members)
    {
        foreach (int member in members)
        {
            Assert.Equal(7, await ReadAsync(member));
            Assert.Equal(members.Select(voter => Host(voter).Id).Order(), Host(member).Status.Configuration.Voters);
            Assert.Empty(Host(member).Status.Configuration.Learners);
        }
    }
}
