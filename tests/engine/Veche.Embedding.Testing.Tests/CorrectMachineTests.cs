using System.Collections.Immutable;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Replica;
using static Veche.Embedding.Testing.Tests.Simulations;

namespace Veche.Embedding.Testing.Tests;

/// <summary>No false alarms, also where the replicas' snapshots or private fields differ.</summary>
[Trait("Category", "Slow")]
public sealed class CorrectMachineTests
{
    private const int FewSeeds = 10;

    [Theory]
    [InlineData(FewSeeds)]
    [InlineData(50, Traits = ["Category", "Slow"])]
    public void A_correct_machine_passes_through_every_kind_of_fault(int seeds)
    {
        SimulationSummary summary = OfWarehouse<Warehouse>()
            .Invariant("stock is never negative", static warehouse => warehouse.Stock.Values.All(static count => count >= 0))
            .Invariant("each restock counts once", static (warehouse, history) =>
                history.Select(static applied => applied.Command).OfType<Restock>().Sum(static restock => restock.Count)
                == warehouse.Stock.Values.Sum() + warehouse.Reservations.Sum(static reservation => reservation.Count) + warehouse.Shipped)
            .Run(seeds);

        TestContext.Current.TestOutputHelper!.WriteLine($"{summary}");
        Assert.Equal(seeds, summary.Clusters);
        Assert.InRange(summary.Commands, 56 * seeds, 60 * seeds);
        Assert.All(
            [summary.Duplicates, summary.Crashes, summary.Partitions, summary.MembershipChanges, summary.SnapshotsLoaded],
            count => Assert.True(count > seeds / 2));
        Assert.Empty(summary.UnsavedFields);
    }

    [Fact]
    public void Snapshots_may_be_in_any_order_and_carry_metadata() => Assert.Equal(FewSeeds, OfWarehouse<SavesDifferently>().Run(FewSeeds).Clusters);

    [Fact]
    public void What_would_raise_the_engines_alarm_is_found()
    {
        OfWarehouse<SignsItsSnapshots>().Fails(SimulationFailure.Divergence, "saves an equal state differently");
        Assert.Equal(2, OfWarehouse<SignsItsSnapshots>().CompareStates(StateComparison.ResultsOnly).Run(seeds: 2).Clusters);
    }

    [Fact]
    public void Caches_and_facts_about_the_instance_are_no_divergence() =>
        Assert.Equal(["_stamps"], OfWarehouse<KeepsLocalThings>().Run(FewSeeds).UnsavedFields);

    [Fact]
    public void A_public_metric_can_be_ignored()
    {
        OfWarehouse<CountsItsWork>().Fails(SimulationFailure.Divergence, "ChecksSinceStart is", "Ignore()");
        Assert.Equal(FewSeeds, OfWarehouse<CountsItsWork>().Ignore(nameof(CountsItsWork.ChecksSinceStart)).Run(FewSeeds).Clusters);
    }

    [Fact]
    public void Plain_commands_are_not_retried() => Assert.Equal(
        0,
        OfAccount<Account>()
            .Invariant("no money is lost", static (account, history) => account.GetBalance() == history.Sum(static applied => (int)applied.Command))
            .Run(FewSeeds).Duplicates);

    [Fact]
    public void A_long_cluster_recovers_from_many_faults() => Assert.True(OfAccount<Account>().CommandsPerCluster(1000).Run(seeds: 1).Crashes > 20);

    [Fact]
    public void Idempotent_commands_may_be_retried_blindly() => Assert.True(OfAccount<KeepsTheMaximum>().RetryBlindly().Run(FewSeeds).Duplicates > 0);

    [Fact]
    public void A_state_on_disk_survives_crashes_and_leaves_no_files()
    {
        List<string> directories = [];
        SimulationSummary summary = OfCounter(member =>
        {
            directories.Add(member.Directory);
            return new FileCounter(member.Directory);
        }).Run(FewSeeds);

        Assert.True(summary.Crashes > 0);
        Assert.DoesNotContain(directories, Directory.Exists);
    }

    [Fact]
    public void An_immutable_state_with_a_tiny_session_table_passes() => Assert.True(
        Simulator.For(static () => new Totals())
            .Commands(static client => new Restock(client.Pick("apple", "pear"), 1))
            .Invariant("each command counts once", static (totals, history) => totals.State.Values.Sum() == history.Count)
            .Run(FewSeeds).Duplicates > 0);

    private sealed class SignsItsSnapshots : Warehouse
    {
        private readonly Guid _process = Guid.NewGuid();

        protected override void Save(Stream destination)
        {
            destination.Write(_process.ToByteArray());
            base.Save(destination);
        }

        protected override void Load(Stream source)
        {
            source.ReadExactly(new byte[16]);
            base.Load(source);
        }
    }

    private sealed class SavesDifferently : Warehouse
    {
        private long _savedAt;
        private int _serial;

        protected override Saved ToSaved() => base.ToSaved() with { Stock = Stock.Shuffle().ToDictionary() };

        protected override void Save(Stream destination)
        {
            _savedAt = Stopwatch.GetTimestamp();
            destination.Write([.. BitConverter.GetBytes(_savedAt), .. BitConverter.GetBytes(++_serial), .. Guid.NewGuid().ToByteArray()]);
            base.Save(destination);
        }

        protected override void Load(Stream source)
        {
            var header = new BinaryReader(source);
            (_savedAt, _serial, _) = (header.ReadInt64(), header.ReadInt32(), header.ReadBytes(16));
            base.Load(source);
        }
    }

    private sealed class KeepsLocalThings : Warehouse
    {
        private readonly long _startedAt = Stopwatch.GetTimestamp();
        private readonly List<string> _stamps = [];

        public Guid InstanceId { get; } = Guid.NewGuid();

        public long Uptime => Stopwatch.GetTimestamp() - _startedAt;

        public Reservation Oldest => Reservations.OrderBy(static reservation => reservation.Id).First();

        public SemaphoreSlim Gate { get; } = new(1);

        protected override string Stamp()
        {
            if (_stamps.Count == 0)
            {
                _stamps.Add(JsonSerializer.Serialize("reserved"));
            }

            return _stamps[0];
        }
    }

    private sealed class CountsItsWork : Warehouse
    {
        public int ChecksSinceStart { get; private set; }

        protected override bool IsAvailable(Reserve reserve)
        {
            ChecksSinceStart++;
            return base.IsAvailable(reserve);
        }
    }

    private sealed class KeepsTheMaximum : Account
    {
        protected override object? Deposit(long amount) => base.Deposit(Math.Max(0, amount - GetBalance()));
    }

    private sealed class Totals : ImmutableStateMachine<ImmutableDictionary<string, int>>
    {
        public Totals()
            : base([], TotalsFormats.Default, new ResultRetention(MaxSessions: 3)) => Handle("restock", (Restock restock) =>
            {
                State = State.SetItem(restock.Sku, State.GetValueOrDefault(restock.Sku) + restock.Count);
                return State[restock.Sku];
            });
    }
}

[JsonSerializable(typeof(Restock))]
[JsonSerializable(typeof(ImmutableDictionary<string, int>))]
internal sealed partial class TotalsFormats : JsonSerializerContext;
