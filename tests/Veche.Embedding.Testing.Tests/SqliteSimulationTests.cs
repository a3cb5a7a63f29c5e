using Microsoft.Data.Sqlite;
using Veche.Embedding.Sqlite;
using Veche.Samples.Ledger;

namespace Veche.Embedding.Testing.Tests;

/// <summary>A state in SQLite, with bad inputs and a migration, in the simulator.</summary>
public sealed class SqliteSimulationTests
{
    private const string Schema = "CREATE TABLE postings (id INTEGER PRIMARY KEY AUTOINCREMENT, amount INTEGER CHECK (amount > 0), note TEXT)";

    [Fact]
    public void Bad_inputs_and_a_migration_leave_all_members_equal() => Assert.NotEqual(0, Simulate()
        .AllowFailure<SqliteException>()
        .Invariant("a failed command leaves no row", static (book, history) => book.Count() == 2 * history.Count)
        .UpgradeTo(static member => new Book(member.Directory, Schema, migration: "ALTER TABLE postings ADD cents; UPDATE postings SET cents = 100 * amount"))
        .Run(seeds: 2).Crashes);

    [Fact]
    public void An_exception_that_the_test_does_not_allow_fails_it() => AssertFails("CHECK constraint", Simulate().AllowFailure<OverflowException>());

    [Fact]
    [Trait("Category", "Slow")]
    public void A_value_that_differs_between_members_is_found_in_its_table() =>
        AssertFails("$state.postings", Simulate(static () => $"{Guid.NewGuid()}").AllowFailure<SqliteException>());

    [Fact]
    [Trait("Category", "Slow")]
    public void An_edited_schema_is_found() => AssertFails(
        "table postings",
        Simulate().AllowFailure<SqliteException>().UpgradeTo(static member => new Book(member.Directory, Schema.Replace("TEXT", "BLOB", StringComparison.Ordinal))));

    [Fact]
    public async Task A_test_cluster_gives_each_member_a_directory()
    {
        await using ReplicaCluster<Ledger> cluster = await ReplicaCluster.StartAsync<Ledger>(new ReplicaClusterOptions { Members = 1 });
        await cluster.Members[0].RestartAsync();
        Assert.Equal(0, cluster.Members[0].Replica.ReadLocal(static ledger => ledger.BalanceOf("ann")));
    }

    private static void AssertFails(string named, Simulator<Book> simulator) =>
        Assert.Contains(named, Assert.Throws<SimulationFailedException>(() => simulator.Run(seeds: 1)).Message, StringComparison.Ordinal);

    private static Simulator<Book> Simulate(Func<string>? note = null) => Simulator.For(member => new Book(member.Directory, Schema, note))
        .Commands(static client => new Transfer("bank", "ann", client.Random.Next(5)));

    private sealed class Book : SqliteStateMachine
    {
        public Book(StateDirectory directory, string schema, Func<string>? note = null, string? migration = null)
            : base(directory, LedgerFormats.Default, schema)
        {
            CodeVersion = migration is null ? 1 : 2;
            Handle("transfer", (Transfer transfer) => Scalar<long?>(
                "INSERT INTO postings (amount, note) VALUES (1, $1); INSERT INTO postings (amount) VALUES ($2) RETURNING id", note?.Invoke(), transfer.Amount));
            if (migration is not null)
            {
                MigrateTo(2, migration);
            }
        }

        public override int CodeVersion { get; }

        public int Count() => Scalar<int>("SELECT count(*) FROM postings");
    }
}
