using System.Text.Json.Serialization;
using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>The migration that the manual shows.</summary>
public sealed partial class ReleaseTests
{
    [Fact]
    public async Task The_manuals_migration_keeps_the_balance_and_cannot_be_left_out()
    {
        var first = Start(new WalletV1());
        await new CommandProposer(_host, first, TimeSpan.FromHours(1)).ProposeAsync(new Deposit(25));
        await _host.StopAsync();
        Assert.Throws<HostStartException>(() => Start(new WalletV3()));

        var second = Start(new WalletV2());
        await _host.ActivateAsync();
        await new CommandProposer(_host, second, TimeSpan.FromHours(1)).ProposeAsync(new Deposit(1));
        await UntilAsync(() => _host.Metrics.SaveSeconds.Count > 0);
        await _host.StopAsync();
        Assert.Equal(2600, Start(new WalletV3()).State.Cents);
    }

    private sealed record FundsV1(long Balance);

    private sealed class WalletV1 : ImmutableStateMachine<FundsV1>
    {
        public WalletV1()
            : base(new FundsV1(0), Formats.Default) => Handle("deposit", (Deposit deposit) => (State = new FundsV1(State.Balance + deposit.Amount)).Balance);
    }

    private sealed record FundsV2(long Balance, long Cents = 0);

    private sealed class WalletV2 : ImmutableStateMachine<FundsV2>
    {
        public WalletV2()
            : base(new FundsV2(0), Formats.Default)
        {
            Handle<Deposit, long>("deposit", Add);
            MigrateTo(2, () => State = State with { Cents = 100 * State.Balance });
        }

        public override int CodeVersion => 2;

        private long Add(Deposit deposit) => ActiveVersion >= 2
            ? (State = State with { Cents = State.Cents + (100 * deposit.Amount) }).Cents / 100
            : (State = State with { Balance = State.Balance + deposit.Amount }).Balance;
    }

    private sealed record FundsV3(long Cents);

    private sealed class WalletV3 : ImmutableStateMachine<FundsV3>
    {
        public WalletV3()
            : base(new FundsV3(0), Formats.Default)
        {
            Handle<Deposit, long>("deposit", Add);
            AllowChange(3, "$state.Balance");
        }

        public override int CodeVersion => 3;

        public override int OldestCodeVersion => 2;

        private long Add(Deposit deposit) => (State = new FundsV3(State.Cents + (100 * deposit.Amount))).Cents / 100;
    }

    [JsonSerializable(typeof(FundsV1)), JsonSerializable(typeof(FundsV2)), JsonSerializable(typeof(FundsV3)), JsonSerializable(typeof(Deposit))]
    private sealed partial class Formats : JsonSerializerContext;
}
