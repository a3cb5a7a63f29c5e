using Veche.Log;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Recovery;
using Veche.Simulation.Disks;

namespace Veche.Simulation.Autopilot;

/// <summary>Does to directories and settings whatever an operator can. Each seed draws some kinds of action, and takes them in random order.</summary>
internal sealed class CarelessOperator
{
    private const long Second = 1_000_000_000;

    private readonly Fleet _fleet;
    private readonly SimulationRandom _random;
    private readonly List<(string Name, Action<Machine> Act)> _actions;
    private readonly List<(Machine From, MachineDirectory Directory)> _oldCopies = [];
    private readonly List<(ulong Cluster, LogPosition Position, ulong State)> _backups = [];
    private readonly Func<bool> _isSettled;

    /// <summary>It acts only on a cluster that has recovered from the last action.</summary>
    private readonly bool _isPatient;
    private int _moves;

    public CarelessOperator(Fleet fleet, Func<bool> isSettled)
    {
        _fleet = fleet;
        _isSettled = isSettled;
        _random = fleet.World.Random.Fork();
        _isPatient = _random.Chance(0.4);
        Size = _random.Pick([1, 1, 2, 3, 3, 4]);
        _actions =
        [
            ("directories emptied", machine => Replace(machine, new MachineDirectory())),
            ("directories swapped", Swap),
            ("directories cloned", machine => Replace(machine, _random.Pick(Machines).Directory.Clone())),
            ("directories put back", PutBack),
            ("restores", Restore),
            ("forced starts", Force),
            ("addresses changed", machine => WithSome(machine, 0.7).ForEach(Move)),
            ("seeds left out", LeaveOutSeeds),
            ("volumes not mounted", machine => WithSome(machine, 0.3).ForEach(Unmount)),
            ("members asked to leave", machine => WithSome(machine, 0.5).ForEach(static one => one.Directory.IsAskedToLeave = true)),
        ];
        _actions.RemoveAll(_ => _random.Chance(0.6));
        _actions.Add(("outages", machine => WithSome(machine, 0.6).ForEach(lost => Restart(lost, 6 * Second))));
        _actions.Add(("sizes changed", _ => Configure(_random.Between(1, 4))));
    }

    public int Size { get; private set; }

    /// <summary>It has done something that autopilot is not meant to recover from by itself.</summary>
    public bool NeedsRunbook { get; private set; }

    private List<Machine> Machines => _fleet.Machines;

    private SimulatedWorld World => _fleet.World;

    public void Start()
    {
        Configure(Size);
        Machines.ForEach(machine => Restart(machine, Second));
        Repeat();
    }

    public void End() => Configure(Size);

    /// <summary>Keeps one member's history, and empties all other machines.</summary>
    public void FollowRunbook() => _fleet.Copies!.OperatorDoes(() =>
    {
        Machine? survivor = Machines.Where(static machine => machine.Host.AppliedIndex > 0).MaxBy(static machine => machine.Host.AppliedIndex);
        Machines.FindAll(machine => machine != survivor).ForEach(machine => Replace(machine, new MachineDirectory()));
        if (survivor is not null)
        {
            // A forced start counts again only after a start without it.
            foreach (bool forces in (bool[])[false, true])
            {
                survivor.Host.Kill();
                survivor.Forces = forces;
                survivor.Host.Start();
            }
        }
    });

    private void Repeat() => World.Later(_random.Exponential(2 * Second), () =>
    {
        if (_fleet.Cluster.Faults.IsOver)
        {
            return;
        }

        TakeCopies();
        if (!_isPatient || _isSettled())
        {
            Machine machine = _random.Pick(Machines.FindAll(one => one.Directory.Identity is not null || _random.Chance(0.2)) is [_, ..] some ? some : Machines);
            (string name, Action<Machine> act) = _random.Pick(_actions);
            World.Count(name);
            World.Note(machine.Host.Number, $"operator: {name}");
            _fleet.Copies!.OperatorDoes(() => act(machine));
        }

        Repeat();
    });

    private void TakeCopies()
    {
        _oldCopies.AddRange(Machines.Where(_ => _random.Chance(0.5)).Select(static machine => (machine, machine.Directory.Clone())));
        if (_backups.Count < 2 && _random.Pick(Machines).Host is { AppliedIndex: > 0, Application: DigestMember state } host)
        {
            _backups.Add((host.ClusterId, state.Applied, state.Digest));
        }
    }

    private void Replace(Machine machine, MachineDirectory directory)
    {
        MemberId? id = directory.Identity?.MemberId ?? directory.Load()?.Id;
        bool makesTwins = id is not null && Machines.Exists(other => other != machine && (other.Directory.Identity?.MemberId ?? other.State.Id) == id);
        NeedsRunbook |= makesTwins || Size < 3 || !_isSettled();
        machine.Replace(directory);
        Restart(machine, Second);
    }

    private void Swap(Machine machine)
    {
        Machine other = _random.Pick(Machines);
        Restart(machine, Second);
        Restart(other, Second);
        MachineDirectory own = machine.Directory;
        machine.Replace(other.Directory);
        other.Replace(own);
    }

    private void PutBack(Machine machine)
    {
        if (_oldCopies.FindAll(copy => copy.From == machine) is [_, ..] copies)
        {
            Replace(machine, _random.Pick(copies).Directory.Clone());
        }
    }

    /// <summary>The ids follow from the settings, so a second restore has those of the first. The members of one restore may get different backups.</summary>
    private void Restore(Machine first)
    {
        List<Machine> machines = WithSome(first, _random.Chance(0.5) ? 0 : 0.4);
        var founders = new SnapshotPoint(LogPosition.Zero, Configuration.Of(machines.Select(static machine => SimulatedCluster.IdOf(machine.Host.Number))));
        foreach (Machine machine in _backups.Count > 0 ? machines : [])
        {
            NeedsRunbook = true;
            Replace(machine, _random.Chance(0.9) ? new MachineDirectory() : machine.Directory);
            MachineDirectory directory = machine.Directory;
            (ulong source, LogPosition position, ulong state) = _random.Chance(0.8) ? _backups[0] : _backups[^1];
            var identity = new LogIdentity(2, SimulatedCluster.IdOf(machine.Host.Number));
            var restore = new BackupRestore(directory.Files, machine.Host.LogOptions with { Identity = identity, InitialBase = founders }, source);
            if (restore.Check() is not null || directory.Files.IsFull)
            {
                World.Count("restores refused");
                continue;
            }

            try
            {
                directory.Files.OperationsUntilCrash = _random.Chance(0.1) ? _random.Below(15) : -1;
                restore.Run(position, new MemoryStream(BitConverter.GetBytes(state)), (uint)_random.Next(), value => directory.Incarnation = value);
                directory.Identity = identity;
            }
            catch (CrashException)
            {
                World.Count("restores interrupted");
            }

            directory.Files.ProcessEnded();
        }
    }

    private void Force(Machine machine)
    {
        NeedsRunbook = true;
        machine.Forces = true;
        Restart(machine, Second);
        World.Later(_random.Below(8 * Second), () => machine.Forces = false);
    }

    private void Unmount(Machine machine)
    {
        // A founder that has seen no entry yet gives up its id when most of the others seem to have lost theirs.
        NeedsRunbook |= Machines.Exists(static one => one.State is { Phase: not AutopilotPhase.Spare, KnowsCluster: false });
        MachineDirectory directory = machine.Directory;
        directory.LacksVolume = directory.Identity is not null;
        Restart(machine, Second);
        World.Later(_random.Below(6 * Second), () =>
        {
            if (directory.LacksVolume)
            {
                directory.LacksVolume = false;
                Machines.FindAll(one => one.Directory == directory).ForEach(one => Restart(one, Second));
            }
        });
    }

    private void Move(Machine machine)
    {
        // A founder that moves before it has a log takes a new id. The others cannot tell that from a machine that is down with data.
        NeedsRunbook |= machine is { State.Phase: not AutopilotPhase.Spare, Directory.Identity: null };
        Restart(machine, Second);
        machine.Address = $"m{machine.Host.Number + 1}.{++_moves}";
        Configure(Size);
    }

    private void LeaveOutSeeds(Machine machine) => WithSome(machine, 0.5).ForEach(one =>
        one.Options = one.Options with { Seeds = [.. WithSome(one, 0.4).Select(static seed => seed.Address)] });

    private void Configure(int size)
    {
        Size = size;
        string[] seeds = [.. Machines.Select(static machine => machine.Address)];
        Machines.ForEach(machine => machine.Options = new AutopilotOptions(machine.Address, "token", size, seeds, TimeSpan.FromSeconds(3)));
    }

    private void Restart(Machine machine, long withinNs)
    {
        machine.Host.Kill();
        World.Later(_random.Below(withinNs), machine.Host.Start);
    }

    private List<Machine> WithSome(Machine machine, double share) => Machines.FindAll(other => other == machine || _random.Chance(share));
}
