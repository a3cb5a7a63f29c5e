using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>Members come and go in one call, while commands go on.</summary>
public sealed class MembershipTests
{
    [Fact]
    public async Task A_dead_member_is_replaced_from_a_follower_and_is_told_when_it_returns()
    {
        await using var cluster = new Cluster<Tally>(3) { Options = static options => options with { SnapshotEntries = 20, TrailingEntries = 0 } };
        await cluster.StartAsync(1, 2, 3);
        await cluster[3].ProposeAsync(new Count(0));
        await cluster.CrashAsync(3);
        await cluster.StartAsync(4);
        IReplica<Tally> replica = cluster[3 - await cluster.LeaderAsync()];
        string address = cluster.AddressOf(4);
        Task replacing = replica.ReplaceMemberAsync(3, 4, address);
        long calls = 0;
        while (!replacing.IsCompleted)
        {
            Assert.Equal(++calls, await replica.ProposeAsync(new Count(1)));
        }

        await replacing;
        Assert.Equal((int[])[1, 2, 4], await cluster.VotersAsync(4));
        await replica.ReplaceMemberAsync(3, 4, address);

        // No member's settings name both 2 and 4.
        await cluster.CrashAsync(1, 2, 4);
        await cluster.StartAsync(2, 3, 4);
        Assert.Equal(calls + 1, await cluster[4].ProposeAsync(new Count(1)));
        await UntilAsync(() => cluster[3].Failure is not null);
        Assert.Equal(PeerVerdict.Removed, Assert.IsType<MemberExpelledException>(cluster[3].Failure).Verdict);
        Assert.Contains("removed from the cluster", (await cluster.HealthAsync(3)).Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_only_member_replaces_itself()
    {
        await using var cluster = new Cluster<Tally>(1);
        await cluster.StartAsync(1, 2);
        await cluster[1].ProposeAsync(new Count(5));
        await cluster[1].ReplaceMemberAsync(1, 2, cluster.AddressOf(2));
        Assert.Equal((int[])[2], await cluster.VotersAsync(2));
        Assert.Equal(6, await cluster[2].ProposeAsync(new Count(1)));
        await ManualHosts.AdvanceUntilAsync(cluster[1].Host, () => cluster[1].Failure is MemberExpelledException);
    }

    [Fact]
    public async Task A_new_member_is_unhealthy_and_no_voter_until_its_state_has_caught_up_though_the_leader_crashes()
    {
        using var mayApply = new ManualResetEventSlim();
        await using var cluster = new Cluster<Held>(3) { Services = (id, services) => services.AddSingleton<Action>(id == 4 ? mayApply.Wait : () => { }) };
        try
        {
            await cluster.StartAsync(1, 2, 3, 4);
            await cluster[1].ProposeAsync(new Count(5));
            Assert.Contains("AddMemberAsync", (await cluster.HealthAsync(4)).Description, StringComparison.Ordinal);
            int leader = await cluster.LeaderAsync();
            int caller = (leader % 3) + 1;
            Task adding = cluster[caller].AddMemberAsync(4, cluster.AddressOf(4));
            await AdvanceLeaderUntilAsync(
                cluster[leader].Host, () => cluster.Applications.Logged.Any(static line => line.Contains("has not caught up", StringComparison.Ordinal)));
            await UntilAsync(async () => (await cluster.HealthAsync(4)).Description == "The member has not caught up with the leader since its start.");
            await cluster.CrashAsync(leader);
            Assert.Equal(6, await cluster[caller].ProposeAsync(new Count(1)));
            Assert.Equal((int[])[1, 2, 3], await cluster.VotersAsync(caller));
            mayApply.Set();
            await adding;
        }
        finally
        {
            mayApply.Set();
        }

        await UntilAsync(async () => (await cluster.HealthAsync(4)).Status == HealthStatus.Healthy);
        Assert.Equal((int[])[1, 2, 3, 4], await cluster.VotersAsync(4));
        Assert.Equal(6, cluster[4].ReadLocal(static held => held.State));
    }

    [Fact]
    public async Task Unsafe_changes_are_refused_and_commands_go_on()
    {
        await using var cluster = new Cluster<Tally>(3);
        await cluster.StartAsync(1, 2);
        await cluster[1].ProposeAsync(new Count(1));
        Assert.Contains("no quorum", await RefusalAfterCheckAsync(cluster[1], cluster[2].RemoveMemberAsync(2)), StringComparison.Ordinal);
        Assert.Contains("not in the cluster", await RefusalAsync(() => cluster[2].RemoveMemberAsync(9)), StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => cluster[1].AddMemberAsync(4, "no port"));

        ConfigurationChange mistyped = ConfigurationChange.Of(ConfigurationOperation.AddVoter, new MemberId(44));
        Assert.Contains(
            "has no address", await RefusalAfterCheckAsync(cluster[1], cluster[1].Host.ChangeConfigurationAsync(mistyped)), StringComparison.Ordinal);
        ConfigurationChange absent = mistyped with { Addresses = new Dictionary<MemberId, string> { [new MemberId(44)] = cluster.AddressOf(4) } };
        Assert.Contains("no quorum", await RefusalAfterCheckAsync(cluster[1], cluster[1].Host.ChangeConfigurationAsync(absent)), StringComparison.Ordinal);
        Assert.Equal(2, await cluster[2].ProposeAsync(new Count(1)));
        Assert.Equal((int[])[1, 2, 3], await cluster.VotersAsync(1));
    }

    [Fact]
    public async Task A_member_that_does_not_answer_at_its_address_is_not_added()
    {
        await using var cluster = new Cluster<Tally>(1);
        await cluster.StartAsync(1, 3);
        await cluster[1].WaitForLeadershipAsync();
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();

        // Nothing listens at the first, another member at the second, and the third accepts and stays silent.
        foreach (string address in (string[])[cluster.AddressOf(2), cluster.AddressOf(3), $"{silent.LocalEndpoint}"])
        {
            Task adding = cluster[1].AddMemberAsync(2, address);
            await ManualHosts.AdvanceUntilAsync(cluster[1].Host, () => adding.IsCompleted);
            Assert.Equal(RefusalReason.Unreachable, (await Assert.ThrowsAsync<RefusedException>(() => adding)).Reason);
        }

        Assert.Single(cluster[1].Host.Status.Configuration.AllMembers);
    }

    [Fact]
    public async Task Wrong_ids_and_addresses_are_refused_before_the_first_change()
    {
        await using var cluster = new Cluster<Tally>(3);
        await cluster.StartAsync(1, 2, 3);
        await cluster[1].ProposeAsync(new Count(1));
        foreach (int id in (int[])[1, 2, 3])
        {
            string refusal = await RefusalAsync(() => cluster[1].AddMemberAsync((ulong)id, cluster.AddressOf(4)));
            Assert.Contains($"member {id} exists already, at {cluster.AddressOf(id)}", refusal, StringComparison.Ordinal);
        }

        await cluster[1].AddMemberAsync(2, cluster.AddressOf(2));
        await RefusalAsync(() => cluster[1].ReplaceMemberAsync(3, 2, cluster.AddressOf(4)));
        Assert.Contains("member 16 is not in the cluster", await RefusalAsync(() => cluster[1].RemoveMemberAsync(16)), StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => cluster[1].AddMemberAsync(4, $"http://{cluster.AddressOf(4)}"));
        Assert.Equal((int[])[1, 2, 3], await cluster.VotersAsync(1));
    }

    [Fact]
    public async Task A_removed_member_that_still_runs_is_not_added_again()
    {
        await using var cluster = new Cluster<Tally>(1);
        await cluster.StartAsync(1, 2);
        await cluster[1].AddMemberAsync(2, cluster.AddressOf(2));
        await cluster[1].RemoveMemberAsync(2);
        Assert.Contains("needs a new id", await RefusalAsync(() => cluster[1].AddMemberAsync(2, cluster.AddressOf(2))), StringComparison.Ordinal);
        await ManualHosts.AdvanceUntilAsync(cluster[2].Host, () => cluster[2].Failure is MemberExpelledException);
        Assert.DoesNotContain("two-histories", cluster[2].Failure!.Message, StringComparison.Ordinal);

        await cluster.CrashAsync(1);
        await cluster.StartAsync(1);
        await cluster[1].WaitForLeadershipAsync();
        Assert.Contains("needs a new id", await RefusalAsync(() => cluster[1].AddMemberAsync(2, cluster.AddressOf(2))), StringComparison.Ordinal);
        Assert.Single(cluster[1].Host.Status.Configuration.AllMembers);
        Assert.Null(cluster[1].Failure);
    }

    [Fact]
    public async Task A_member_of_another_cluster_is_refused_with_the_name_of_the_setting()
    {
        await using var cluster = new Cluster<Tally>(1);
        await cluster.StartAsync(1);
        cluster.Options = static options => options with { ClusterId = 43 };
        await cluster.StartAsync(2);
        await cluster[1].WaitForLeadershipAsync();
        Assert.Contains("whose ClusterId is 42", await RefusalAsync(() => cluster[1].AddMemberAsync(2, cluster.AddressOf(2))), StringComparison.Ordinal);
        Assert.Single(cluster[1].Host.Status.Configuration.AllMembers);
    }

    private static async Task<string> RefusalAsync(Func<Task> change) => (await Assert.ThrowsAsync<RefusedException>(change)).Message;

    private static async Task<string> RefusalAfterCheckAsync(IReplica<Tally> leader, Task change)
    {
        await AdvanceLeaderUntilAsync(leader.Host, () => change.IsCompleted);
        return await RefusalAsync(() => change);
    }

    /// <summary>The leader waits an election timeout for members that do not answer. The read shows it that it still has a majority.</summary>
    private static Task AdvanceLeaderUntilAsync(IReplicaHost leader, Func<bool> holds) => UntilAsync(async () =>
    {
        await leader.ReadBarrierAsync();
        await ManualHosts.AdvanceAsync(leader, TimeSpan.FromSeconds(1));
        return holds();
    });

    private sealed class Held : ImmutableStateMachine<long>
    {
        public Held(Action beforeApply)
            : base(0, TallyFormats.Default) => Handle("count", (Count count) =>
            {
                beforeApply();
                return State += count.Amount;
            });
    }
}
