using System.Text.Json.Serialization;
using Veche.Embedding;
using Veche.Embedding.Sqlite;
using Veche.Replica;

namespace Veche.Samples.Ledger;

/// <summary>Moves money. The result is the receiver's new balance; null when the transfer is invalid or not covered. Only "bank" may be overdrawn.</summary>
public sealed record Transfer(string From, string To, int Amount) : ICommand<long?>;

[JsonSerializable(typeof(Transfer))]
[JsonSerializable(typeof(long?))]
public sealed partial class LedgerFormats : JsonSerializerContext;

public sealed class Ledger : SqliteStateMachine
{
    public Ledger(StateDirectory directory)
        : base(directory, LedgerFormats.Default, "CREATE TABLE accounts (name TEXT PRIMARY KEY, balance INTEGER NOT NULL) WITHOUT ROWID")
    {
        Handle<Transfer, long?>("transfer", Apply);

        // Only for the data of this sample's first release, a DurableStateMachine.
        Adopt(Path.Combine(directory.Path, "ledger.db"), checkpointTable: "checkpoint");
    }

    public long BalanceOf(string name) => Scalar<long>("SELECT balance FROM accounts WHERE name = $1", name);

    private long? Apply(Transfer transfer)
    {
        if (transfer is not { From: not null, To: not null, Amount: > 0 } || (transfer.From != "bank" && BalanceOf(transfer.From) < transfer.Amount))
        {
            return null;
        }

        const string Add = "INSERT INTO accounts VALUES ($1, $2) ON CONFLICT DO UPDATE SET balance = balance + $2";
        Execute(Add, transfer.From, -transfer.Amount);
        Execute(Add, transfer.To, transfer.Amount);
        return BalanceOf(transfer.To);
    }
}
