using Veche.Replica;

namespace VecheApp;

// Every member runs the same commands in the same order. So a handler may read only the state and its command: no clock, randomness or I/O.
public sealed class BankMachine : ImmutableStateMachine<BankState>
{
    public BankMachine() : base(new BankState(Balances: []), BankJson.Default)
    {
        // These names go into the log, and must not change.
        Handle<Deposit, bool>("deposit", Apply);
        Handle<Transfer, bool>("transfer", Apply);
    }

    // A handler that throws, as on an overflow, fails only its caller.
    public override bool IsolatesFailures => true;

    private bool Apply(Deposit deposit)
    {
        if (deposit.Amount <= 0)
        {
            return false;
        }

        State = State.Add(Normalize(deposit.Account), deposit.Amount);
        return true;
    }

    private bool Apply(Transfer transfer)
    {
        (string from, string to) = (Normalize(transfer.From), Normalize(transfer.To));
        if (transfer.Amount <= 0 || State.Balances.GetValueOrDefault(from) < transfer.Amount)
        {
            return false;
        }

        State = State.Add(from, -transfer.Amount).Add(to, transfer.Amount);
        return true;
    }

    private string Normalize(string account) => account.Trim();
}
