// Failover by pings, as Pacemaker and many scripts do it for a database that replicates asynchronously (PingDatabase.cs).
//
// References
//   Pacemaker's cluster property no-quorum-policy. The rest is a generic design, and no product's protocol.
//
// State
//   Manager:  when each other manager was heard last, what its database is, and which machines are known to be fenced. All volatile.
//   Database: its log, with the epoch of each record.
//
// Invariant
//   With confirmed fencing there is at most one primary. Without fencing there is no invariant, and in both cases a failover loses what was not shipped.
//
// Steps
//   F1  Managers ping one another. One that misses ping.lost pings counts as dead.
//   F2  A manager that sees no majority stops its database, unless no-quorum-policy says otherwise.
//   F3  Dead machines are fenced: their power switch (PowerSwitch.cs) is told to turn them off.
//   F4  If no primary is left, the reachable database with the longest log is promoted, once the fencing is confirmed.
//   F5  The primary answers a write when its own disk has it.
using Veche.Lab.Clients;
using Veche.Lab.Settings;

namespace Veche.Lab.Systems.Ping;

/// <summary>Looks after the database on its machine: pings the other managers, and decides who is to be primary when one does not answer.</summary>
internal sealed class PingManager(IReadOnlyList<int> managers, IReadOnlyList<int> databases, IReadOnlyList<int> switches, int number, SettingValues settings)
    : Node
{
    private const int Ping = 0;

    private readonly long[] _heardNs = new long[managers.Count];
    private readonly Status?[] _statuses = new Status?[managers.Count];
    private readonly SortedSet<int> _shot = [];

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        Array.Fill(_heardNs, NowNs);
        SetTimer(Ping, settings[PingSystem.PingInterval]);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case Status status:
                _statuses[number] = status;
                break;
            case Alive alive:
                int other = managers.ToList().IndexOf(from);
                (_heardNs[other], _statuses[other]) = (NowNs, new Status(alive.IsPrimary, alive.Epoch, alive.End));
                _shot.Remove(other);
                break;
            case Shot:
                _shot.Add(switches.ToList().IndexOf(from));
                break;
        }
    }

    /// <summary>F1.</summary>
    protected internal override void Ring(int timer)
    {
        _heardNs[number] = NowNs;
        if (_statuses[number] is { } own)
        {
            Send(managers, new Alive(own.IsPrimary, own.Epoch, own.End));
        }

        Decide([.. Enumerable.Range(0, managers.Count)
            .Where(other => NowNs - _heardNs[other] < settings[PingSystem.PingInterval] * settings[PingSystem.PingsLost] * Millisecond)]);
        SetTimer(Ping, settings[PingSystem.PingInterval]);
    }

    /// <inheritdoc/>
    protected internal override void Ask(Request request) => Answer(request, Clients.Answer.Refused("not a database"));

    /// <summary>F2 to F4.</summary>
    private void Decide(IReadOnlyList<int> alive)
    {
        if (alive.Count * 2 <= managers.Count && settings[PingSystem.NoQuorumPolicy] != "ignore")
        {
            if (settings[PingSystem.NoQuorumPolicy] == "stop")
            {
                Send(databases[number], new Become(IsPrimary: false, -1, 0));
            }

            return;
        }

        if (alive.Any(other => _statuses[other] is null))
        {
            // Just started: the others have not been heard yet, and do not count as dead.
            return;
        }

        // Whoever does not answer may still be primary: only without power it certainly is not.
        int[] dead = [.. Enumerable.Range(0, managers.Count).Where(other => !alive.Contains(other) && !_shot.Contains(other))];
        int primary = alive.Where(other => _statuses[other]!.IsPrimary).OrderByDescending(other => _statuses[other]!.Epoch).FirstOrDefault(-1);
        int heir = alive.OrderByDescending(other => _statuses[other]!.End).ThenBy(static other => other).First();
        if (settings[PingSystem.Stonith] && number == (primary >= 0 ? primary : heir))
        {
            Send(dead.Select(other => switches[other]), new Shoot());
        }

        if (primary >= 0)
        {
            if (!_statuses[number]!.IsPrimary)
            {
                Send(databases[number], new Become(IsPrimary: false, databases[primary], _statuses[primary]!.Epoch));
            }
        }
        else if (heir == number && !(settings[PingSystem.Stonith] && settings[PingSystem.StonithConfirmed] && dead.Length > 0))
        {
            long epoch = _statuses.Max(static status => status?.Epoch ?? 0) + 1;
            Tell("promotes its database, for no machine with a primary answers");
            Send(databases[number], new Become(IsPrimary: true, -1, epoch));
        }
    }
}
