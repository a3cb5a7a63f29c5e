using Veche.Log;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Recovery;
using Veche.Replica.Start;
using Veche.Simulation.Autopilot;
using Veche.Simulation.Disks;
using Veche.Simulation.Members;
using Veche.Store.Directories;

namespace Veche.Simulation.Mistakes;

/// <summary>Does to directories and settings whatever an operator can. Each seed draws some kinds of action, and takes them in random order.</summary>
internal sealed partial class CarelessOperator
{
    /// <summary>How long <see cref="FollowRunbook"/> takes. A start may first wait for the seeds to answer.</summary>
    public const long RunbookNs = Second / 2;

    private const long Second = 1_000_000_000;

    private readonly Fleet _fleet;
    private readonly SimulationRandom _random;
    private readonly List<(string Name, Action<Machine> Act)> _actions;
    private readonly List<VirtualDisk[]> _oldCopies = [];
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
            ("directories emptied", machine => Replace(machine, new VirtualDisk())),
            ("directories swapped", Swap),
            ("directories cloned", machine => Replace(machine, _random.Pick(Machines).Host.Disk.Clone())),
            ("directories put back", PutBack),
            ("restores", HasServers ? RestoreServers : Restore),
            ("forced starts", Force),
        ];
        if (fleet.HasAutopilot)
        {
            _actions.Add(("addresses changed", machine => WithSome(machine, 0.7).ForEach(Move)));
            _actions.Add(("seeds left out", LeaveOutSeeds));
            _actions.Add(("members asked to leave", machine => WithSome(machine, 0.5).FindAll(HasLog).ForEach(static one => one.Files.IsAskedToLeave = true)));
        }

        _actions.AddRange(HasServers ? MistakesOnServers().Concat(Remedies()) : []);
        _actions.RemoveAll(_ => _random.Chance(0.6));
        _actions.Add(("outages", machine => WithSome(machine, 0.6).ForEach(lost => Restart(lost, 6 * Second))));
        _actions.Add(fleet.HasAutopilot ? ("sizes changed", _ => Configure(_random.Between(1, 4))) : ("members changed", _ => ChangeMembers()));
    }

    public int Size { get; private set; }

    /// <summary>It has done something that autopilot is not meant to recover from by itself.</summary>
    public bool NeedsRunbook { get; private set; }

    private List<Machine> Machines => _fleet.Machines;

    private SimulatedWorld World => _fleet.World;

    public void Start()
    {
        Configure(Size);
        SetFlags(Machines[..Size]);
        Machines.ForEach(machine => Restart(machine, Second));
        Repeat();
    }

    public void End() => Configure(Size);

    /// <summary>Keeps one member's history, and empties all other machines.</summary>
    public void FollowRunbook() => _fleet.Copies!.OperatorDoes(() =>
    {
        Machine? survivor = Machines
            .Where(static machine => machine.Host is { AppliedIndex: > 0, Core.IsRecovering: false } && machine.Server?.Roster.IsRemoved(machine.Host.Id) != true)
            .MaxBy(static machine => machine.Host.AppliedIndex);
        SetFlags(survivor is null ? Machines[..Size] : []);
        Machines.ForEach(machine => machine.Generation = survivor is null ? 0 : GenerationFiles.Read(survivor.Host.Data));
        Machines.FindAll(machine => machine != survivor).ForEach(machine => Replace(machine, new VirtualDisk()));
        if (survivor is not null)
        {
            // A forced start counts again only after a start without it.
            Start(survivor.Host, forces: false);
            World.Later(RunbookNs, () => Start(survivor.Host, forces: true));
        }
    });

    private static void Start(MemberHost host, bool forces)
    {
        host.Kill();
        host.Forces = forces;
        host.Start();
    }

    private void Repeat() => World.Later(_random.Exponential(2 * Second), () =>
    {
        if (_fleet.Cluster.Faults.IsOver)
        {
            return;
        }

        TakeCopies();
        bool triesRemedy = NeedsRunbook && HasServers && !_isSettled() && _random.Chance(0.25);
        if (triesRemedy || !_isPatient || _isSettled())
        {
            Machine machine = _random.Pick(Machines.FindAll(one => one.Identity is not null || _random.Chance(0.2)) is [_, ..] some ? some : Machines);
            (string name, Action<Machine> act) = _random.Pick(triesRemedy ? [.. Remedies()] : _actions);
            World.Count(name);
            World.Note(machine.Host.Number, $"operator: {name}");
            _fleet.Copies!.OperatorDoes(() => act(machine));
        }

        Repeat();
    });

    private void TakeCopies()
    {
        _oldCopies.Add([.. Machines.Select(static machine => machine.Host.Disk.Clone())]);
        if (_snapshots.Count < 2 && _random.Pick(Machines).Server is { AppliedIndex: > 0 } server)
        {
            _snapshots.Add(ServerApplication.SnapshotOf(server.Store));
        }

        if (_backups.Count < 2 && _random.Pick(Machines).Host is { AppliedIndex: > 0, Application: DigestMember state } host)
        {
            _backups.Add((host.ClusterId, state.Applied, state.Digest));
        }
    }

    private static bool HasLog(Machine machine) => machine.Identity is not null;

    private void Replace(Machine machine, VirtualDisk disk)
    {
        NeedsRunbook |= Size < 3 || !_isSettled() || !_fleet.HasAutopilot;
        machine.Replace(disk);
        static MemberId IdOf(Machine one) => one.Identity?.MemberId ?? one.State.Id;
        NeedsRunbook |= !IdOf(machine).IsNone && Machines.Exists(other => other != machine && IdOf(other) == IdOf(machine));
        Restart(machine, Second);
    }

    private void Swap(Machine machine)
    {
        NeedsRunbook |= !_fleet.HasAutopilot;
        Machine other = _random.Pick(Machines);
        Restart(machine, Second);
        Restart(other, Second);
        VirtualDisk own = machine.Host.Disk;
        machine.Replace(other.Host.Disk);
        other.Replace(own);
    }

    /// <summary>Often several, to volume snapshots of one moment, after all have stopped.</summary>
    private void PutBack(Machine machine)
    {
        VirtualDisk[] disks = _random.Pick(_oldCopies);
        if (_random.Chance(0.5))
        {
            Replace(machine, disks[machine.Host.Number].Clone());
            return;
        }

        Machines.ForEach(one => Restart(one, 4 * Second));
        WithSome(machine, 0.5).ForEach(one => Replace(one, disks[one.Host.Number].Clone()));
    }

    /// <summary>The ids follow from the settings, so a second restore has those of the first. The members of one restore may get different backups.</summary>
    private void Restore(Machine first)
    {
        List<Machine> machines = WithSome(first, _random.Chance(0.5) ? 0 : 0.4);
        var founders = new SnapshotPoint(LogPosition.Zero, Configuration.Of(machines.Select(static machine => SimulatedCluster.IdOf(machine.Host.Number))));
        foreach (Machine machine in _backups.Count > 0 ? machines : [])
        {
            NeedsRunbook = true;
            Replace(machine, _random.Chance(0.9) ? new VirtualDisk() : machine.Host.Disk);
            (ulong source, LogPosition position, ulong state) = _random.Chance(0.8) ? _backups[0] : _backups[^1];
            LogOptions log = machine.Host.LogOptions with { Identity = new LogIdentity(2, SimulatedCluster.IdOf(machine.Host.Number)), InitialBase = founders };
            RunTool(machine, () => machine.Host.Data.Files.UseDisk(machine.Host.Data.Log, disk =>
            {
                var restore = new BackupRestore(disk, log, source);
                void Run() => restore.Run(position, new MemoryStream(BitConverter.GetBytes(state)), (uint)_random.Next(), value => Incarnation.Create(disk, value));
                if (restore.Check() is not null || machine.Files.Load() is not null)
                {
                    World.Count("restores refused");
                }
                else if (!machine.Host.Survives("restores", Run))
                {
                    OperatorNotes.ExpectRefusal(machine.Host.Disk);
                }
            }));
        }
    }

    /// <summary>A tool is the product, so it runs outside <see cref="LastCopyJudge.OperatorDoes"/>.</summary>
    private void RunTool(Machine machine, Action tool) => World.Later(0, () =>
    {
        Restart(machine, Second);
        tool();
    });

    private void Force(Machine machine)
    {
        NeedsRunbook = true;
        machine.Host.Forces = true;
        Restart(machine, Second);
        World.Later(_random.Below(8 * Second), () => machine.Host.Forces = false);
    }

    private void Move(Machine machine)
    {
        // A founder that moves before it has a log takes a new id. The others cannot tell that from a machine that is down with data.
        bool Awaits(Machine other) => HasLog(other) && !other.RemembersCluster && other.State.Members.Any(founder => founder.Address == machine.Address);
        NeedsRunbook |= !HasLog(machine) && (machine.State.Phase != AutopilotPhase.Spare || Machines.Exists(Awaits));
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
