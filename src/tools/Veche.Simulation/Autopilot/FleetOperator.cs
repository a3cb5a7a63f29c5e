using Veche.Replica.Autopilot;

namespace Veche.Simulation.Autopilot;

/// <summary>Wipes and loses machines, and scales and pauses their cluster.</summary>
internal sealed class FleetOperator(SimulatedWorld world, Fleet fleet, bool isCareful)
{
    /// <summary>The first machines are seeds at every size.</summary>
    private const int MinSize = 3;

    private const long Second = 1_000_000_000;

    private readonly SimulationRandom _random = world.Random.Fork();
    private readonly int _spares = world.Random.Below(3);
    private readonly List<Machine> _lost = [];

    /// <summary>Data is only lost while the cluster can afford it, so the majority must survive.</summary>
    public bool IsCareful => isCareful;

    public int Size { get; private set; } = world.Random.Between(MinSize, 5);

    private IEnumerable<Machine> Deployed => fleet.Machines.Take(Size + _spares).Except(_lost);

    public void Start()
    {
        foreach (Machine machine in fleet.Machines)
        {
            machine.Options = OptionsOf(machine);
            Switch(machine);
        }

        // Many at the first start.
        for (int i = _random.Below(8); i > 0; i--)
        {
            world.Later(_random.Below(2 * Second), Break);
        }

        Repeat();
    }

    /// <summary>All machines get the last settings, and a paused autopilot is resumed.</summary>
    public void End()
    {
        foreach (Machine machine in fleet.Machines)
        {
            machine.Options = OptionsOf(machine);
            machine.Pauses = machine.State.IsPaused ? false : null;
        }

        // A pause may still be on its way from member to member.
        world.Later(Second / 10, End);
    }

    private AutopilotOptions OptionsOf(Machine machine) =>
        new(machine.Address, "token", Size, [.. fleet.Machines.Take(Size + _spares).Select(static seed => seed.Address)], TimeSpan.FromSeconds(3));

    private void Repeat() => world.Later(_random.Exponential(2 * Second), () =>
    {
        if (!fleet.Cluster.Faults.IsOver)
        {
            Break();
            Repeat();
        }
    });

    private void Break()
    {
        Machine machine = _random.Pick([.. Deployed]);
        bool mayLoseData = !IsCareful || fleet.IsSettled || fleet.Machines.All(static one => one.State.Phase == AutopilotPhase.Spare);
        switch (_random.Below(7))
        {
            case 0 or 1 when mayLoseData && IsNotTheLastToKnow(machine):
                Do(machine, fleet.Judge.CommittedIndex == 0 ? "wipes at the first start" : "wipes", machine.Wipe);
                Switch(machine);
                break;
            case 2 when mayLoseData:
                Scale(_random.Between(MinSize, 5));
                break;
            case 3 when mayLoseData && fleet.Machines.IndexOf(machine) >= MinSize && fleet.Judge.CommittedIndex > 0 && _lost.Count < _spares:
                _lost.Add(machine);
                Do(machine, "machines lost", () => Switch(machine));
                break;
            case 4:
                Do(machine, "pauses and resumptions", () => machine.Pauses = _random.Chance(0.3));
                break;
            default:
                fleet.Cluster.Faults.InjectAny(machine.Host);
                break;
        }
    }

    /// <summary>When every seed is empty, nothing tells that from a first start.</summary>
    private bool IsNotTheLastToKnow(Machine wiped) =>
        !wiped.RemembersCluster || fleet.Machines.Take(MinSize).Any(other => other != wiped && other.RemembersCluster);

    /// <summary>As a StatefulSet does it: machines go at once and keep their disks, and the settings reach the others one by one.</summary>
    private void Scale(int size)
    {
        Size = size;
        world.Count("sizes changed");
        world.Note(-1, $"the wanted size is {size}");
        foreach (Machine machine in fleet.Machines)
        {
            Switch(machine);
            world.Later(_random.Below(2 * Second), () => machine.Options = OptionsOf(machine));
        }
    }

    /// <summary>A machine that is deployed starts soon, and any other is switched off.</summary>
    private void Switch(Machine machine)
    {
        machine.Host.IsOffline = !Deployed.Contains(machine);
        if (machine.Host.IsOffline)
        {
            machine.Host.Kill();
        }

        world.Later(_random.Below(Second), machine.Host.Start);
    }

    private void Do(Machine machine, string what, Action fault)
    {
        world.Count(what);
        world.Note(machine.Host.Number, $"fault: {what}");
        fault();
    }
}
