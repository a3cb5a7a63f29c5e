using System.Text.Json.Serialization;
using Veche.Replica;

using static Veche.Embedding.Testing.SimulationFailure;
using static Veche.Embedding.Testing.Tests.Simulations;

namespace Veche.Embedding.Testing.Tests;

/// <summary>Rolling deployments from one version of a state machine to the next.</summary>
[Trait("Category", "Slow")]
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

    [Fact]
    public void A_rule_and_a_format_that_wait_for_their_version_pass() =>
        Assert.Equal(10, OfTill(version: 1).UpgradeTo(static () => new Till(version: 2)).Run(seeds: 10).Clusters);

    [Fact]
    public void A_rule_that_follows_the_code_instead_of_the_active_version_is_found() =>
        OfTill(version: 1).UpgradeTo(static () => new Till(version: 2) { IsUnguarded = true }).Fails(Divergence, "restarts on the new code", "ActiveVersion");

    [Fact]
    public void A_field_that_only_the_new_rule_uses_and_Save_forgets_is_found() =>
        OfTill(version: 1).UpgradeTo(static () => new Till(version: 2) { ForgetsFees = true }).Fails(Divergence, "the activation of version 2", "Fees");

    [Fact]
    public void A_command_that_is_removed_without_a_new_version_is_found() =>
        OfTill(version: 1).UpgradeTo(static () => new Till(version: 1, hasRefunds: false)).Fails(SimulationFailure.Exception, "lacks refund");

    [Fact]
    public void A_simulation_of_the_new_code_alone_has_the_new_rules() => OfTill(version: 2)
        .Invariant("no fees", static till => till.Fees == 0)
        .Fails(BrokenInvariant, "the activation of version 2");

    [Fact]
    public void An_enum_whose_numbers_have_moved_is_found() => Simulator.For(static () => new Graded<Grade>())
        .Commands(static client => new Pay(client.Random.Next(2)))
        .UpgradeTo(static () => new Graded<FinerGrade>())
        .Fails(BrokenContract, "$state=1 was Gold and is Silver");

    private static Simulator<Till> OfTill(int version) => Simulator.For(() => new Till(version))
        .Commands(static client => new Pay(client.Random.Next(1, 9)))
        .Invariant("no money is lost", static (till, history) => till.Total + till.Fees == history.Sum(static applied => ((Pay)applied.Command).Amount));

    /// <summary>From version 2 on, a payment costs 1.</summary>
    private sealed class Till : TypedStateMachine
    {
        public Till(int version, bool hasRefunds = true)
            : base(TillFormats.Default)
        {
            CodeVersion = version;
            Handle<Pay, long>("pay", Apply);
            if (hasRefunds)
            {
                Handle("refund", (Refund refund) => Total -= refund.Amount);
            }
        }

        public override int CodeVersion { get; }

        public bool IsUnguarded { private get; init; }

        public bool ForgetsFees { private get; init; }

        public long Total { get; private set; }

        public long Fees { get; private set; }

        protected override void Save(Stream destination) =>
            destination.Write([.. BitConverter.GetBytes(Total), .. ActiveVersion >= 2 ? BitConverter.GetBytes(ForgetsFees ? 0 : Fees) : []]);

        protected override void Load(Stream source)
        {
            var reader = new BinaryReader(source);
            (Total, Fees) = (reader.ReadInt64(), ActiveVersion >= 2 ? reader.ReadInt64() : 0);
        }

        private long Apply(Pay pay)
        {
            int fee = (IsUnguarded ? CodeVersion : ActiveVersion) >= 2 ? 1 : 0;
            Fees += fee;
            return Total += pay.Amount - fee;
        }
    }

    private sealed class Graded<TGrade> : ImmutableStateMachine<TGrade>
        where TGrade : struct, Enum
    {
        public Graded()
            : base(default, TillFormats.Default) => Handle("pay", (Pay pay) =>
            {
                State = Enum.GetValues<TGrade>()[pay.Amount];
                return pay.Amount;
            });
    }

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

internal sealed record Pay(long Amount) : ICommand<long>;

internal sealed record Refund(long Amount) : ICommand<long>;

internal enum Grade { Basic, Gold }

internal enum FinerGrade { Basic, Silver, Gold }

[JsonSerializable(typeof(Grade)), JsonSerializable(typeof(FinerGrade)), JsonSerializable(typeof(Pay)), JsonSerializable(typeof(Refund))]
internal sealed partial class TillFormats : JsonSerializerContext;
