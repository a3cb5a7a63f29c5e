using System.Text.Json;
using Veche.Raft;
using Veche.Replica;
using static Veche.Embedding.Testing.SimulationFailure;
using static Veche.Embedding.Testing.Tests.Simulations;

namespace Veche.Embedding.Testing.Tests;

/// <summary>Bugs of the kind that users write. Each is found, shrunk to a few commands, and explained.</summary>
public sealed class PlantedBugTests
{
    [Fact]
    public void A_clock_in_Apply() =>
        Assert.Equal(2, OfWarehouse<ReadsTheClock>().Fails(Divergence, "Stamp is", "Apply is not deterministic").CountApplies());

    [Fact]
    public void An_injected_clock_that_only_decides_a_branch() =>
        Simulator.For(static member => new ClosesIn2030(member.Clock)).Commands(Warehouse.Generate).Fails(Divergence, "Apply is not deterministic");

    [Fact]
    public void A_Guid_that_is_saved_and_never_returned() =>
        Assert.Equal(1, OfAccount<KeepsReceipts>().Fails(Divergence, "in its snapshot, _receipts[0] is", "Guid.NewGuid").CountApplies());

    [Fact]
    public void Random_in_Apply() => OfWarehouse<ShipsAtRandom>().Fails(Divergence, "not deterministic");

    [Fact]
    public void The_order_of_a_dictionary() =>
        Assert.InRange(OfWarehouse<ShipsInHashOrder>().Fails(Divergence, "hash order", "loads the snapshot").CountApplies(), 5, 12);

    [Fact]
    public void A_private_field_that_Save_forgets() =>
        Assert.InRange(OfWarehouse<ForgetsLastId>().Fails(Divergence, "Save and Load lose state", "_lastId is 0, expected 1").CountApplies(), 3, 4);

    [Fact]
    public void A_property_that_Save_forgets_and_no_result_shows() =>
        Assert.Equal(3, OfWarehouse<ForgetsShipped>().Fails(Divergence, "Save and Load lose state", "Shipped is 0").CountApplies());

    [Fact]
    public void A_forgotten_field_that_only_a_method_shows_needs_a_query()
    {
        Assert.Equal(["_deposits"], OfAccount<ForgetsDeposits>().Run(seeds: 3).UnsavedFields);
        OfAccount<ForgetsDeposits>()
            .Query("deposits", static account => account.CountDeposits())
            .Fails(Divergence, "the query \"deposits\" is 0", "_deposits is 0");
    }

    [Fact]
    public void A_rarely_set_flag_that_Save_forgets_and_few_commands_read() => Assert.Contains(
        "_owesBonus is false", Assert.Throws<SimulationFailedException>(() => OfAccount<ForgetsBonus>().Run(seeds: 20)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_tuple_that_the_JSON_of_a_command_drops()
    {
        static Simulator<CountsBytes> With(JsonSerializerOptions options) => Simulator.For(static () => new CountsBytes())
            .Commands(static client => new Move((client.Random.Next(2), 0)), move => JsonSerializer.SerializeToUtf8Bytes(move, options));
        With(JsonSerializerOptions.Web).Fails(BrokenContract, "has {} for To = { Item1 = 1", "IncludeFields");
        With(new() { IncludeFields = true, DefaultIgnoreCondition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault }).Run(seeds: 2);
    }

    [Fact]
    public void A_Load_that_does_not_reset() => OfWarehouse<LoadsOnTop>().Fails(Divergence, "Load does not replace the old state");

    [Fact]
    public void A_Load_that_does_not_reset_what_only_one_state_has_is_found_in_the_first_cluster() => Assert.Contains(
        "IsOnHold is true", Assert.Throws<SimulationFailedException>(() => OfAccount<StaysOnHold>().Run(seeds: 1)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_Save_that_rounds_a_time_which_nothing_reads_yet() => Assert.Contains(
        "Save rounds the value", Assert.Throws<SimulationFailedException>(() => OfAccount<SavesSeconds>().Run(seeds: 5)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_snapshot_that_later_commands_change() =>
        Assert.InRange(OfWarehouse<FreezesNothing>().Fails(Divergence, "must hold a copy", "is written").CountApplies(), 1, 2);

    [Fact]
    public void Static_state() => OfWarehouse<SharesItsIds>().Fails(Divergence, "the static field _nextId");

    [Fact]
    public void A_retry_that_is_not_idempotent() =>
        Assert.Equal(2, OfAccount<Account>().RetryBlindly().Fails(UnsafeRetry, "#1 again (a retry)", "request id").CountApplies());

    [Fact]
    public void A_typed_command_that_is_retried_without_its_request_id() => OfWarehouse<Warehouse>().RetryBlindly().Fails(UnsafeRetry, "again (a retry)");

    [Fact]
    public void Check_then_act()
    {
        SimulationFailedException failed = Simulator.For(static () => new TrustsItsClients())
            .Commands(static client =>
                client.Random.Next(3) == 0 ? new Restock("apple", 1) : client.State.StockOf("apple") > 0 ? new Reserve("apple", 1) : null)
            .Invariant("stock is never negative", static warehouse => warehouse.StockOf("apple") >= 0)
            .Fails(BrokenInvariant, "\"stock is never negative\" is broken", "check-then-act", "\"apple\": -1");

        // One Reserve alone breaks the invariant too, but no client would propose it.
        Assert.Equal(3, failed.CountApplies());
        Assert.Equal(2, failed.History.Count(static line => line.StartsWith("a client reads", StringComparison.Ordinal)));
    }

    [Fact]
    public void An_invariant_over_the_history() => OfAccount<LosesLargeDeposits>()
        .Invariant("no money is lost", static (account, history) => account.GetBalance() == history.Sum(static applied => (int)applied.Command))
        .Fails(BrokenInvariant, "no money is lost", "Shortest history (1 of");

    [Fact]
    public void An_exception_in_Apply()
    {
        SimulationFailedException failed = OfWarehouse<ShipsWhatIsNotThere>()
            .Fails(SimulationFailure.Exception, "Apply threw InvalidOperationException", "stops every member");
        Assert.Equal(["m1 applies #1 ShipNext { }"], failed.History);
        Assert.Contains(nameof(ShipsWhatIsNotThere), failed.InnerException!.StackTrace, StringComparison.Ordinal);
    }

    [Fact]
    public void A_Load_that_asks_for_the_length_of_the_stream() =>
        OfAccount<MeasuresItsSnapshot>().Fails(SimulationFailure.Exception, "loading a snapshot threw", "sequential stream");

    [Fact]
    public void A_result_that_later_commands_change() => OfAccount<ReturnsItsList>().Fails(BrokenContract, "return a copy");

    [Fact]
    public void A_read_that_changes_the_state() => Simulator.For(static () => new CountsReads())
        .Commands(static client => client.State.Peek() >= 0 ? 1 : 0, Account.Encode)
        .Fails(Divergence, "A read changes the state");

    [Fact]
    public void Work_that_is_skipped_when_no_caller_waits() =>
        OfCounter(static member => new CountsOnlyForCallers(member.Directory)).Fails(Divergence, "WantsResult");

    [Fact]
    public void An_applied_position_that_skips_empty_entries() =>
        OfCounter(static member => new SkipsEmptyEntries(member.Directory)).Fails(BrokenContract, "Applied is wrong", "not commands");

    [Fact]
    public void A_durable_state_that_is_written_without_its_position() =>
        OfCounter(static member => new WritesAhead(member.Directory)).Fails(Divergence, "one transaction", "is killed and restarts");

    [Fact]
    public void A_durable_state_that_is_not_on_disk() =>
        OfCounter(static _ => new FileCounter(null)).Fails(BrokenContract, "did not survive a restart", "member.Directory");

    private sealed class ReadsTheClock : Warehouse
    {
        protected override string Stamp() => $"{System.Diagnostics.Stopwatch.GetTimestamp()}";
    }

    private sealed class ClosesIn2030(TimeProvider clock) : Warehouse
    {
        protected override bool IsAvailable(Reserve reserve) => clock.GetUtcNow().Year < 2030 && base.IsAvailable(reserve);
    }

    private sealed class ShipsAtRandom : Warehouse
    {
        protected override Reservation? Next(IEnumerable<Reservation> waiting) => waiting.MinBy(static _ => Random.Shared.Next());
    }

    private sealed class ShipsInHashOrder : Warehouse
    {
        protected override Reservation? Next(IEnumerable<Reservation> waiting) => waiting.FirstOrDefault();
    }

    private sealed class ShipsWhatIsNotThere : Warehouse
    {
        protected override Reservation? Next(IEnumerable<Reservation> waiting) => base.Next(waiting) ?? throw new InvalidOperationException("Nothing to ship.");
    }

    internal sealed class ForgetsLastId : Warehouse
    {
        protected override Saved ToSaved() => base.ToSaved() with { LastId = 0 };
    }

    private sealed class ForgetsShipped : Warehouse
    {
        protected override Saved ToSaved() => base.ToSaved() with { Shipped = 0 };
    }

    private sealed class LoadsOnTop : Warehouse
    {
        protected override void Replace(Saved saved) =>
            base.Replace(saved with { Reservations = saved.Reservations.UnionBy(ToSaved().Reservations, static entry => entry.Key).ToDictionary() });
    }

    private sealed class FreezesNothing : Warehouse
    {
        protected override Action<Stream> Freeze()
        {
            Saved sharesTheDictionaries = ToSaved();
            return destination => JsonSerializer.Serialize(destination, sharesTheDictionaries);
        }
    }

    private sealed class SharesItsIds : Warehouse
    {
        private static long _nextId;

        protected override long NextId() => ++_nextId;
    }

    private sealed class TrustsItsClients : Warehouse
    {
        protected override bool IsAvailable(Reserve reserve) => true;
    }

    private sealed class KeepsReceipts : Account
    {
        private List<Guid> _receipts = [];

        protected override object? Deposit(long amount)
        {
            _receipts.Add(Guid.NewGuid());
            return base.Deposit(amount);
        }

        protected override void Save(Stream destination)
        {
            base.Save(destination);
            JsonSerializer.Serialize(destination, _receipts);
        }

        protected override void Load(Stream source)
        {
            base.Load(source);
            _receipts = JsonSerializer.Deserialize<List<Guid>>(source)!;
        }
    }

    private sealed class ForgetsDeposits : Account
    {
        private int _deposits;

        public int CountDeposits() => _deposits;

        protected override object? Deposit(long amount)
        {
            _deposits++;
            return base.Deposit(amount);
        }
    }

    private sealed class ForgetsBonus : Account
    {
        private bool _owesBonus;

        protected override object? Deposit(long amount)
        {
            long bonus = _owesBonus && amount == 7 ? 1 : 0;
            _owesBonus = amount == 42;
            return base.Deposit(amount + bonus);
        }
    }

    private sealed record Move((int X, int Y)? To);

    private sealed class CountsBytes : Account
    {
        protected override object? Apply(ReadOnlySpan<byte> command) => Deposit(command.Length);
    }

    private sealed class StaysOnHold : Account
    {
        private byte _deposits;

        public bool IsOnHold { get; private set; }

        protected override object? Deposit(long amount)
        {
            IsOnHold = ++_deposits == 37;
            return base.Deposit(amount);
        }

        protected override void Save(Stream destination)
        {
            base.Save(destination);
            destination.WriteByte(_deposits);
        }

        protected override void Load(Stream source)
        {
            base.Load(source);
            _deposits = (byte)source.ReadByte();
            IsOnHold |= _deposits == 37;
        }
    }

    private sealed class SavesSeconds : Account
    {
        private TimeSpan _term;

        protected override object? Deposit(long amount)
        {
            _term = TimeSpan.FromSeconds(amount + 0.5);
            return base.Deposit(amount);
        }

        protected override void Save(Stream destination)
        {
            base.Save(destination);
            destination.WriteByte((byte)_term.TotalSeconds);
        }

        protected override void Load(Stream source)
        {
            base.Load(source);
            _term = TimeSpan.FromSeconds(source.ReadByte());
        }
    }

    private sealed class LosesLargeDeposits : Account
    {
        protected override object? Deposit(long amount) => base.Deposit(Math.Min(amount, 90));
    }

    private sealed class MeasuresItsSnapshot : Account
    {
        protected override void Load(Stream source) => base.Load(source.Length == sizeof(long) ? source : throw new InvalidDataException());
    }

    private sealed class ReturnsItsList : Account
    {
        private readonly List<long> _balance = [0];

        protected override object Deposit(long amount)
        {
            _balance[0] = (long)base.Deposit(amount)!;
            return _balance;
        }
    }

    private sealed class CountsReads : Account
    {
        public long Peek() => (long)Deposit(1)!;
    }

    private sealed class CountsOnlyForCallers(string directory) : FileCounter(directory)
    {
        protected override bool Counts(Committed entry) => entry.WantsResult;
    }

    private sealed class SkipsEmptyEntries(string directory) : FileCounter(directory)
    {
        public override void Apply(ApplyBatch batch)
        {
            if (batch.Entries.Any(static entry => entry.Kind == EntryKind.Command))
            {
                base.Apply(batch);
            }
        }
    }

    private sealed class WritesAhead(string directory) : FileCounter(directory)
    {
        public override void Apply(ApplyBatch batch)
        {
            LogPosition before = Applied;
            base.Apply(batch);
            Write(before);
        }
    }
}
