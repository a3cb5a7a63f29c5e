using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

internal sealed record Deposit(long Amount) : ICommand<long>;

/// <summary>The same command in a later release.</summary>
internal sealed record DepositWithBonus(long Amount, long Bonus = 0) : ICommand<long>;

internal sealed record Withdraw(long Amount) : ICommand<long>;

[JsonSerializable(typeof(Deposit)), JsonSerializable(typeof(DepositWithBonus)), JsonSerializable(typeof(Withdraw))]
internal sealed partial class BankFormats : JsonSerializerContext;

/// <summary>Which code a member runs.</summary>
/// <param name="HasBonus">It has a new property and a new command.</param>
/// <param name="Version">From 2 on, a deposit costs 1.</param>
/// <param name="UnguardedFee">What a deposit costs whatever the active version.</param>
internal sealed record Release(bool HasBonus = false, int Version = 1, long UnguardedFee = 0)
{
    /// <summary>From 2 on, the rule of version 1 is gone.</summary>
    public int Oldest { get; init; } = 1;

    public Action? BeforeLoad { get; init; }

    public void Deploy(Cluster<Bank> cluster) => cluster.Services = (_, services) => services.AddSingleton(this);
}

internal class Bank : ImmutableStateMachine<long>
{
    private readonly Release _release;

    public Bank(Release release)
        : base(0, BankFormats.Default)
    {
        _release = release;
        if (release.HasBonus)
        {
            Handle("deposit", (DepositWithBonus deposit) => Add(deposit.Amount + deposit.Bonus));
            Handle("withdraw", (Withdraw withdraw) => State -= withdraw.Amount);
        }
        else
        {
            Handle("deposit", (Deposit deposit) => Add(deposit.Amount));
        }
    }

    public override int CodeVersion => _release.Version;

    public override int OldestCodeVersion => _release.Oldest;

    public override void Restore(Stream image, LogPosition applied)
    {
        _release.BeforeLoad?.Invoke();
        base.Restore(image, applied);
    }

    /// <summary>Three members of the first release, which have agreed on it and have 100 deposited.</summary>
    public static async Task StartAsync(Cluster<Bank> cluster)
    {
        new Release().Deploy(cluster);
        await cluster.StartAsync(1, 2, 3);
        await cluster.ConnectedAsync();
        if (await cluster.LeaderAsync() is not 1 and int leader)
        {
            // Tests restart the others. An election would advance the clocks, and so start a comparison of states.
            await cluster[leader].Host.TransferLeadershipAsync(cluster[1].Host.Id);
        }

        await cluster[1].ProposeAsync(new Deposit(100));
    }

    public static async Task AssertBalanceAsync(Cluster<Bank> cluster, long expected, params int[] ids)
    {
        foreach (int id in ids)
        {
            Assert.Equal((id, expected), (id, await cluster[id].ReadAsync(static bank => bank.State)));
        }
    }

    private long Add(long amount) => State += amount - _release.UnguardedFee - (Math.Max(ActiveVersion, _release.Oldest) >= 2 ? 1 : 0);
}
