using Veche.Api.Commands;

namespace Veche.Store.Leases;

/// <summary>Decides which revocations and checkpoints a leader proposes, and how often it looks. Not thread-safe.</summary>
internal sealed class LeaseUpkeep(Lessor lessor)
{
    /// <summary>At most 1,000 revocations a second, as in etcd: expiry must not crowd out other writes.</summary>
    private const int MaxRevocationsPerSweep = 200;

    private const int MaxRevocationsInFlight = 400;

    private int _inFlight;

    /// <summary>Until the next sweep. It is longer while there is no lease, or another member leads.</summary>
    public int IntervalMs => lessor.HasWork ? 200 : 500;

    public static Command CommandOf(LeaseCheckpoint checkpoint) => new() { LeaseCheckpoint = checkpoint, Caller = new Caller { IsMember = true } };

    /// <summary>The commands to propose before any other checkpoint is taken: of two checkpoints of one lease, the later in the log counts.</summary>
    /// <param name="nowNs">The time.</param>
    /// <param name="isStateTrusted">The leases are part of the state.</param>
    public List<Command> Sweep(long nowNs, bool isStateTrusted)
    {
        if (!isStateTrusted)
        {
            return [];
        }

        List<long> expired = [];
        long term = lessor.TakeExpired(nowNs, Math.Min(MaxRevocationsPerSweep, MaxRevocationsInFlight - _inFlight), expired);
        _inFlight += expired.Count;
        List<Command> commands =
            expired.ConvertAll(id => new Command { LeaseRevoke = new() { ID = id }, ExpiredInTerm = (ulong)term, Caller = new Caller { IsMember = true } });
        if (lessor.TakeCheckpoint(nowNs) is { } checkpoint)
        {
            commands.Add(CommandOf(checkpoint));
        }

        return commands;
    }

    /// <summary>A proposal has ended. The lessor offers a failed revocation again later. A checkpoint with an unknown outcome may still count.</summary>
    public void Ended(Command command, bool isRefused)
    {
        if (command.LeaseCheckpoint is not { } checkpoint)
        {
            _inFlight--;
        }
        else if (isRefused)
        {
            lessor.Withdraw(checkpoint);
        }
    }
}
