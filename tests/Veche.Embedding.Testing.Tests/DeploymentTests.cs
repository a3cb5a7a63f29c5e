using Veche.Replica;
using static Veche.Embedding.Testing.SimulationFailure;
using static Veche.Embedding.Testing.Tests.Simulations;

namespace Veche.Embedding.Testing.Tests;

/// <summary>Rolling deployments from one version of a state machine to the next.</summary>
public sealed class DeploymentTests
{
    [Fact]
    public void A_rewrite_that_behaves_alike_passes() => Assert.Equal(
        10,
        Simulator.For(static () => new Account())
            .Commands(static client => (int)(client.State.GetBalance() % 7) + 1, Account.Encode)
            .Query("balance", static account => account.GetBalance())
            .Invariant("no money is lost", static (account, history) => account.GetBalance() == history.Sum(static applied => (int)applied.Command))
            .UpgradeTo(static () => new CountsInCents(savesCents: false))
            .Run(seeds: 10).Clusters);

    [Fact]
    public void A_state_on_disk_is_handed_to_the_new_code() => Assert.Equal(
        2, OfCounter(static member => new FileCounter(member.Directory)).UpgradeTo(static member => new FileCounter(member.Directory)).Run(seeds: 2).Clusters);

    [Fact]
    public void A_changed_handler_is_found() =>
        OfWarehouse<Warehouse>().UpgradeTo(static () => new KeepsOneInStock()).Fails(Divergence, "restarts on the new code", "applies a command differently");

    [Fact]
    public void A_changed_snapshot_format_is_found() =>
        OfAccount<Account>().UpgradeTo(static () => new CountsInCents(savesCents: true)).Fails(Divergence, "restarts on the new code", "snapshots alike");

    private sealed class KeepsOneInStock : Warehouse
    {
        protected override bool IsAvailable(Reserve reserve) => StockOf(reserve.Sku) > reserve.Count;
    }

    private sealed class CountsInCents(bool savesCents) : InMemoryStateMachine
    {
        public long Cents { get; private set; }

        protected override object Apply(ReadOnlySpan<byte> command) =>
            (Cents += 100 * long.Parse(command, System.Globalization.CultureInfo.InvariantCulture)) / 100;

        protected override void Save(Stream destination) => destination.Write(BitConverter.GetBytes(savesCents ? Cents : Cents / 100));

        protected override void Load(Stream source) => Cents = new BinaryReader(source).ReadInt64() * (savesCents ? 1 : 100);
    }
}
