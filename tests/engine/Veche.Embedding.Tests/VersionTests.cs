using Veche.Hosting;

namespace Veche.Embedding.Tests;

/// <summary>New code is deployed one member at a time.</summary>
public sealed class VersionTests : IAsyncDisposable
{
    private readonly Cluster<Bank> _cluster = new(3);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_new_property_and_a_new_command_are_refused_until_all_members_have_them()
    {
        await Bank.StartAsync(_cluster);
        new Release(HasBonus: true).Deploy(_cluster);
        await _cluster.RestartAsync(1, 2);

        await AssertNotActiveAsync("'deposit.Bonus'", "member 3 lacks", _cluster[2].ProposeAsync(new DepositWithBonus(100, Bonus: 50)));
        await AssertNotActiveAsync("'withdraw'", "member 3 lacks", _cluster[1].ProposeAsync(new Withdraw(1)));
        Assert.Equal(200, await _cluster[1].ProposeAsync(new DepositWithBonus(100)));
        await Bank.AssertBalanceAsync(_cluster, 200, 1, 2, 3);

        await _cluster.CrashAsync(3);
        await AssertNotActiveAsync("'withdraw'", "member 3 does not answer", _cluster[1].ProposeAsync(new Withdraw(1)));

        await _cluster.StartAsync(3);
        await _cluster.ConnectedAsync();
        await _cluster[1].ProposeAsync(new DepositWithBonus(100, Bonus: 50));
        await _cluster[2].ProposeAsync(new Withdraw(1));
        await Bank.AssertBalanceAsync(_cluster, 349, 1, 2, 3);
    }

    [Fact]
    public async Task A_new_rule_takes_effect_at_one_position_whichever_snapshot_a_member_replays_from()
    {
        _cluster.Options = static options => options with { SnapshotEntries = 2 + (3 * (long)options.Id.Value) };
        await Bank.StartAsync(_cluster);
        new Release(Version: 2).Deploy(_cluster);
        foreach (int id in (int[])[1, 2, 3])
        {
            for (int i = 0; i < 3; i++)
            {
                await _cluster[id].ProposeAsync(new Deposit(100));
            }

            await _cluster.RestartAsync(id);
        }

        await _cluster.AdvanceUntilAsync(() => _cluster[1].ReadLocal(static bank => bank.ActiveVersion) == 2);
        await Bank.AssertBalanceAsync(_cluster, 1000, 1, 2, 3);
        for (int i = 0; i < 12; i++)
        {
            await _cluster[1].ProposeAsync(new Deposit(11));
        }

        await _cluster.RestartAsync(1, 2, 3);
        await _cluster[3].ProposeAsync(new Deposit(11));
        await Bank.AssertBalanceAsync(_cluster, 1130, 1, 2, 3);
    }

    [Fact]
    public async Task A_new_cluster_begins_with_the_newest_rules_before_its_last_member_has_started()
    {
        new Release(Version: 2).Deploy(_cluster);
        await _cluster.StartAsync(1, 2);
        await _cluster.ConnectedAsync();
        Assert.Equal(99, await _cluster[2].ProposeAsync(new Deposit(100)));
    }

    [Fact]
    public async Task A_held_activation_waits_for_its_call_and_for_all_members()
    {
        _cluster.Options = static options => options with { HoldsActivation = true };
        await Bank.StartAsync(_cluster);
        new Release(HasBonus: true).Deploy(_cluster);
        await _cluster.RestartAsync(2, 3);
        Assert.Contains("member 1 lacks", (await Assert.ThrowsAsync<RefusedException>(() => _cluster[2].ActivateAsync())).Message, StringComparison.Ordinal);

        await _cluster.RestartAsync(1);
        await AssertNotActiveAsync("'withdraw'", "HoldsActivation", _cluster[1].ProposeAsync(new Withdraw(1)));
        await _cluster[2].ActivateAsync();
        Assert.Equal(99, await _cluster[3].ProposeAsync(new Withdraw(1)));
    }

    [Fact]
    public async Task A_new_member_without_the_old_rules_takes_a_state_in_place_of_the_log()
    {
        await Bank.StartAsync(_cluster);
        new Release(Version: 2).Deploy(_cluster);
        await _cluster.RestartAsync(1, 2, 3);
        await _cluster[1].ActivateAsync();

        new Release(Version: 2) { Oldest = 2 }.Deploy(_cluster);
        await _cluster.StartAsync(4);
        Task added = _cluster[1].AddMemberAsync(4, _cluster.AddressOf(4));
        await UntilAsync(async () =>
        {
            // It asks again for a state by its own clock.
            await ManualHosts.AdvanceAsync(_cluster[4].Host, TimeSpan.FromMilliseconds(50));
            return added.IsCompleted;
        });
        await added;
        await Bank.AssertBalanceAsync(_cluster, 100, 4);
    }

    [Theory]
    [InlineData(true, 1, "lacks deposit.Bonus, withdraw")]
    [InlineData(false, 2, "lacks version 2")]
    public async Task Old_code_stops_after_the_activation_and_new_code_takes_over_again(bool hasBonus, int version, string reason)
    {
        await Bank.StartAsync(_cluster);
        var release = new Release(hasBonus, version);
        release.Deploy(_cluster);
        await _cluster.RestartAsync(1, 2, 3);
        long balance = hasBonus ? await _cluster[3].ProposeAsync(new Withdraw(1)) : await _cluster[3].ProposeAsync(new Deposit(0));
        Assert.Equal(99, balance);

        new Release().Deploy(_cluster);
        await _cluster.CrashAsync(3);
        Assert.Contains(reason, (await Assert.ThrowsAsync<HostStartException>(() => _cluster.StartAsync(3))).Message, StringComparison.Ordinal);

        release.Deploy(_cluster);
        await _cluster.StartAsync(3);
        await Bank.AssertBalanceAsync(_cluster, 99, 3);
    }

    [Fact]
    public async Task Any_string_or_UUID_is_an_idempotency_key_across_members_and_snapshots()
    {
        _cluster.Options = static options => options with { SnapshotEntries = 1 };
        await Bank.StartAsync(_cluster);
        (Guid random, Guid timed) = (Guid.NewGuid(), Guid.CreateVersion7());
        string[] keys = ["order 17", "\ud800", "\ud801", new string('é', 100_000), $"{random}", $"{timed}"];
        foreach (string key in keys)
        {
            await _cluster[1].ProposeAsync(new Deposit(1), key);
        }

        await _cluster.RestartAsync(2);
        foreach ((int index, string key) in keys.Index())
        {
            Assert.Equal(101 + index, await _cluster[2].ProposeAsync(new Deposit(1), key));
        }

        Assert.Equal((105, 106), (await _cluster[3].ProposeAsync(new Deposit(1), random), await _cluster[3].ProposeAsync(new Deposit(1), timed)));
        await Assert.ThrowsAsync<ArgumentException>(async () => await _cluster[1].ProposeAsync(new Deposit(1), string.Empty));
        await Bank.AssertBalanceAsync(_cluster, 106, 1, 2, 3);
    }

    private static async Task AssertNotActiveAsync(string name, string obstacle, ValueTask<long> proposal)
    {
        RefusedException refused = await Assert.ThrowsAsync<RefusedException>(proposal.AsTask);
        Assert.Equal(RefusalReason.NotActive, refused.Reason);
        Assert.Contains(name, refused.Message, StringComparison.Ordinal);
        Assert.Contains(obstacle, refused.Message, StringComparison.Ordinal);
    }
}
