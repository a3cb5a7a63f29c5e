using Veche.Embedding.Testing;
using Xunit;

namespace VecheApp.Tests;

public sealed class BankTests
{
    [Fact]
    public void Money_is_never_overdrawn_lost_or_counted_twice() => Simulator.For(() => new BankMachine())
        .Commands(client => client.Random.Next(2) switch
        {
            0 => new Deposit(client.Pick("ann", "bob"), client.Random.Next(100)),
            _ => new Transfer(client.Pick("ann", "bob"), client.Pick("ann", "bob"), client.Random.Next(-10, 100)),
        })
        .Invariant("no account is overdrawn", bank => bank.State.Balances.Values.All(balance => balance >= 0))
        .Invariant("the accounts hold what was deposited", (bank, history) =>
            bank.State.Balances.Values.Sum() == history.Select(applied => applied.Command).OfType<Deposit>().Sum(deposit => deposit.Amount))
        .Run(cancellationToken: TestContext.Current.CancellationToken);
}
