using System.Text.Json.Serialization;
using Veche.Replica;

namespace Veche.Embedding.Sqlite.Bench;

/// <summary>Opens the accounts from <paramref name="First"/> through <paramref name="Last"/>, each with 1,000.</summary>
internal sealed record Open(long First, long Last) : ICommand<int>;

/// <summary>The result is the id of its posting. One that overdraws violates a constraint.</summary>
internal sealed record Transfer(long From, long To, long Amount) : ICommand<long>;

/// <param name="Accounts">How many there are.</param>
/// <param name="Changed">Id and balance of each account that no longer has 1,000.</param>
/// <param name="Postings">Id, source, target and amount of each.</param>
internal sealed record Audit(long Accounts, IReadOnlyList<long[]> Changed, IReadOnlyList<long[]> Postings);

[JsonSerializable(typeof(Open)), JsonSerializable(typeof(Transfer)), JsonSerializable(typeof(int))]
internal sealed partial class BankFormats : JsonSerializerContext;

/// <summary>Two releases in one program. The second keeps balances in cents, so its migration rewrites every row.</summary>
internal sealed class Bank : SqliteStateMachine
{
    private const string Schema = """
        CREATE TABLE accounts (id INTEGER PRIMARY KEY, owner TEXT NOT NULL, balance INTEGER NOT NULL CHECK (balance >= 0)) STRICT;
        CREATE TABLE postings (id INTEGER PRIMARY KEY AUTOINCREMENT, source INTEGER REFERENCES accounts, target INTEGER REFERENCES accounts, amount INTEGER)
        """;

    public Bank(StateDirectory directory, IConfiguration configuration)
        : base(directory, BankFormats.Default, Schema)
    {
        CodeVersion = configuration.GetValue("Release", 1);
        Handle<Open, int>("open", Apply);
        Handle<Transfer, long>("transfer", Apply);
        if (CodeVersion >= 2)
        {
            MigrateTo(2, "ALTER TABLE accounts RENAME balance TO cents; UPDATE accounts SET cents = 100 * cents");
        }
    }

    public override int CodeVersion { get; }

    private string Column => ActiveVersion >= 2 ? "cents" : "balance";

    private int Unit => ActiveVersion >= 2 ? 100 : 1;

    public Audit Audit() => new(
        Scalar<long>("SELECT count(*) FROM accounts"),
        Query($"SELECT id, {Column} / $1 FROM accounts WHERE {Column} <> 1000 * $1 ORDER BY id", Numbers, Unit),
        Query("SELECT * FROM postings ORDER BY id", Numbers));

    private static long[] Numbers(System.Data.IDataRecord row) => [.. Enumerable.Range(0, row.FieldCount).Select(row.GetInt64)];

    private int Apply(Open open) => Execute(
        "WITH ids (id) AS (SELECT $1 UNION ALL SELECT id + 1 FROM ids WHERE id < $2) INSERT INTO accounts SELECT id, format('%0100d', id), 1000 * $3 FROM ids",
        open.First, open.Last, Unit);

    private long Apply(Transfer transfer)
    {
        string add = $"UPDATE accounts SET {Column} = {Column} + $2 WHERE id = $1";
        Execute(add, transfer.To, transfer.Amount * Unit);
        Execute(add, transfer.From, -transfer.Amount * Unit);
        return Scalar<long>("INSERT INTO postings VALUES (NULL, $1, $2, $3) RETURNING id", transfer.From, transfer.To, transfer.Amount);
    }
}
