using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>Members compare their states, and one that differs is repaired.</summary>
public sealed class AgreementTests : IAsyncDisposable
{
    private readonly Cluster<Bank> _cluster = new(3)
    {
        // A changed handler stands in for bad memory here, so it has to get past the start.
        Options = static options => options with { StateCheckInterval = TimeSpan.FromMilliseconds(50), VerifiesReplay = false },
    };

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Equal_states_agree_also_while_new_code_is_deployed()
    {
        await Bank.StartAsync(_cluster);
        new Release(HasBonus: true, Version: 2).Deploy(_cluster);
        await _cluster.RestartAsync(3);
        await _cluster[3].ProposeAsync(new DepositWithBonus(1));
        long applied = _cluster[3].Host.Status.AppliedIndex;
        await _cluster.AdvanceUntilAsync(() => Enumerable.Range(1, 3).All(id => Agreement(id).AgreedIndex > applied && !Agreement(id).IsPending));
        Assert.All([1, 2, 3], id => Assert.Equal(new AgreementStatus(), Agreement(id) with { AgreedIndex = 0 }));
        Assert.True((long)(await _cluster.HealthAsync(3)).Data["agreed"] > applied);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_that_replayed_with_a_changed_handler_is_repaired(bool leads)
    {
        await Bank.StartAsync(_cluster);
        new Release(UnguardedFee: 1).Deploy(_cluster);
        await _cluster.RestartAsync(3);
        await Bank.AssertBalanceAsync(_cluster, 99, 3);
        await UntilAsync(async () => (await _cluster.HealthAsync(3)).Description?.Contains("caught up", StringComparison.Ordinal) != true);
        Assert.Contains("not been compared", (await _cluster.HealthAsync(3)).Description, StringComparison.Ordinal);
        if (await _cluster.LeaderAsync() is var leader && leads != (leader == 3))
        {
            await _cluster[leader].Host.TransferLeadershipAsync(_cluster[leads ? 3 : 1].Host.Id);
        }

        await _cluster.AdvanceUntilAsync(() => Agreement(3).Repairs == 1);
        await Bank.AssertBalanceAsync(_cluster, 100, 1, 2, 3);
        Assert.Equal((0, 0), (Agreement(1).Repairs, Agreement(2).Repairs));
        Assert.Contains(_cluster.Applications.Logged, static line => line.StartsWith("Error: this member's state differs", StringComparison.Ordinal));
        Assert.False(File.Exists(Path.Combine(_cluster.DirectoryOf(3), StateAgreement.FileName)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_member_that_differs_serves_nothing_until_it_is_repaired_also_after_a_restart()
    {
        await Bank.StartAsync(_cluster);

        // It cannot load a state, and so stays as it is.
        using var loads = new ManualResetEventSlim();
        new Release(UnguardedFee: 1) { BeforeLoad = loads.Wait }.Deploy(_cluster);
        await _cluster.RestartAsync(3);
        try
        {
            await _cluster.AdvanceUntilAsync(() => Agreement(3).Differs is not null);
            await AssertServesNothingAsync(3);
            await _cluster.CrashAsync(1, 2);
        }
        finally
        {
            loads.Set();
        }

        await _cluster.CrashAsync(3);
        _cluster.BeforeStart = static replica => Task.Run(replica.ForceNewCluster);
        Assert.Contains("from another member", (await Assert.ThrowsAsync<HostStartException>(() => _cluster.StartAsync(3))).Message, StringComparison.Ordinal);

        _cluster.BeforeStart = static _ => Task.CompletedTask;
        new Release().Deploy(_cluster);
        await _cluster.StartAsync(3);
        await AssertServesNothingAsync(3);
        Assert.Equal(RefusalReason.StateDiffers, Assert.Throws<RefusedException>(() => _cluster[3].ReadLocal(static bank => bank.State)).Reason);

        await _cluster.StartAsync(1, 2);
        await UntilAsync(async () =>
        {
            // It asks again for a state by its own clock.
            await ManualHosts.AdvanceAsync(_cluster[3].Host, TimeSpan.FromMilliseconds(50));
            return Agreement(3).Repairs == 1;
        });
        await Bank.AssertBalanceAsync(_cluster, 100, 3);
    }

    [Fact]
    public async Task Without_a_majority_for_one_state_all_say_so_and_none_is_replaced()
    {
        await Bank.StartAsync(_cluster);
        foreach (int id in (int[])[2, 3])
        {
            new Release(UnguardedFee: id).Deploy(_cluster);
            await _cluster.RestartAsync(id);
        }

        await _cluster.AdvanceUntilAsync(() => Enumerable.Range(1, 3).All(id => Agreement(id).NoMajority is not null));
        Assert.Equal(HealthStatus.Unhealthy, (await _cluster.HealthAsync(1)).Status);
        Assert.Contains(_cluster.Applications.Logged, static line => line.StartsWith("Critical: members have different data", StringComparison.Ordinal));
        await Bank.AssertBalanceAsync(_cluster, 97, 3);

        // Member 1 then has a majority.
        new Release().Deploy(_cluster);
        await _cluster.RestartAsync(2);
        await _cluster.AdvanceUntilAsync(() => Agreement(3).Repairs == 1 && Agreement(1).NoMajority is null);
        await Bank.AssertBalanceAsync(_cluster, 100, 1, 2, 3);
    }

    [Fact]
    public async Task Results_are_compared_where_states_are_not()
    {
        _cluster.Options = static options =>
            options with { StateCheckInterval = TimeSpan.FromMilliseconds(50), VerifiesReplay = false, StateComparison = StateComparison.ResultsOnly };
        await Bank.StartAsync(_cluster);
        new Release(UnguardedFee: 1).Deploy(_cluster);
        await _cluster.RestartAsync(3);
        await _cluster.AdvanceUntilAsync(() => Agreement(3).Repairs == 1);
        await Bank.AssertBalanceAsync(_cluster, 100, 3);
    }

    private AgreementStatus Agreement(int id) => ((ReplicaHost)_cluster[id].Host).Agreement;

    private async Task AssertServesNothingAsync(int id)
    {
        foreach (Func<Task> call in (Func<Task>[])[
            async () => await _cluster[id].ReadAsync(static bank => bank.State),
            async () => await _cluster[id].ProposeAsync(new Deposit(1)),
            () => _cluster[id].ExportAsync(Stream.Null)])
        {
            Assert.Equal(RefusalReason.StateDiffers, (await Assert.ThrowsAsync<RefusedException>(call)).Reason);
        }

        Assert.Contains("differs from that of the majority", (await _cluster.HealthAsync(id)).Description, StringComparison.Ordinal);
    }
}
