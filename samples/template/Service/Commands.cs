using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Veche.Replica;

namespace VecheApp;

// A command names the type of its result. Here that is whether the bank has accepted it.
public sealed record Deposit(string Account, long Amount) : ICommand<bool>;
public sealed record Transfer(string From, string To, long Amount) : ICommand<bool>;

public sealed record BankState(ImmutableDictionary<string, long> Balances)
{
    public BankState Add(string account, long amount) =>
        this with { Balances = Balances.SetItem(account, checked(Balances.GetValueOrDefault(account) + amount)) };
}

// The state, every command and every result must be listed. They are stored as JSON.
[JsonSerializable(typeof(BankState)), JsonSerializable(typeof(Deposit)), JsonSerializable(typeof(Transfer)), JsonSerializable(typeof(bool))]
public sealed partial class BankJson : JsonSerializerContext;
