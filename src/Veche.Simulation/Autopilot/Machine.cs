using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;
using Veche.Replica.Recovery;
using Veche.Simulation.Members;

namespace Veche.Simulation.Autopilot;

/// <summary>An address with a directory. Its process runs the real <see cref="AutopilotDriver"/>, and opens the member that this decides on.</summary>
internal sealed class Machine(Fleet fleet, MemberHost host) : ISupervisor
{
    private const long UsualRoundTripNs = 25_000_000;
    private const long PatienceNs = 300_000_000;
    private const int MaxCrashes = 3;

    private AutopilotDriver? _driver;
    private Connections? _connections;
    private Expulsion _expulsion;
    private int _crashes;

    public MemberHost Host => host;

    public string Address { get; set; } = $"m{host.Number + 1}";

    public MachineDirectory Directory { get; private set; } = new();

    public AutopilotOptions Options { get; set; } = null!;

    public AutopilotState State => host.HasProcess ? _driver!.State : Directory.Load() ?? new AutopilotState(MemberId.None);

    public AutopilotStatus Status { get; private set; } = new(AutopilotActivity.Working, "starting");

    public Connections Connections => _connections!;

    /// <summary>What an operator has asked of it, until its next round.</summary>
    public bool? Pauses { get; set; }

    /// <summary>Its settings ask for a forced start.</summary>
    public bool Forces { get; set; }

    /// <summary>Whether its directory would keep a cluster from being founded.</summary>
    public bool RemembersCluster => Directory.Load()?.KnowsCluster == true || (Directory.Identity is not null && host.Durable.LastIndex > 0);

    private SimulatedWorld World => fleet.World;

    public bool HasLogOf(MemberId member) => Directory.Identity?.MemberId == member;

    public void Wipe() => Replace(new MachineDirectory());

    /// <summary>Ends the process. The next one finds this directory.</summary>
    public void Replace(MachineDirectory directory)
    {
        host.Kill();
        Directory = directory;
        _crashes = 0;
        Mount();
    }

    public void Started() => StopIfDiskFails(() =>
    {
        _driver = new AutopilotDriver(Directory, () => fleet.NewId(this), (what, _) => World.Note(host.Number, $"autopilot {what}"));
        _expulsion = Expulsion.None;
        Status = new AutopilotStatus(AutopilotActivity.Working, "starting");
        if (StartCheck.Of(Directory.Files, Directory.Identity?.MemberId ?? MemberId.None, Forces, isWitness: false) is { } refusal)
        {
            World.Count("starts refused");
            host.Fail(refusal.Describe());
            return;
        }

        string? missing = Directory.LacksVolume ? "a volume is missing" : null;
        _driver.Open(_ => Directory.Identity is { } stored ? new StoredMember(stored.MemberId, stored.ClusterId, missing) : null);
        Continue();
    });

    public LogRecovery Recover(LogRecovery recovery)
    {
        if (Directory.Identity is null)
        {
            Directory.Incarnation = host.Random.Next() | 1;
            Forces = false;
        }

        ForceOutcome outcome = ForcedCluster.Apply(host.Disk, host.LogOptions, ref recovery, Forces, context: default);
        World.Count("clusters forced", outcome == ForceOutcome.Forced ? 1 : 0);
        _connections = new Connections(fleet, this, recovery.Start);
        return recovery with { Start = recovery.Start with { CommittedIndex = CommitHint.Read(host.Disk, Directory.Incarnation, recovery.Log) } };
    }

    public void Stepped(ReplicaOutput output)
    {
        Connections.FollowConfiguration();
        foreach (Rollback rollback in output.Rollbacks)
        {
            fleet.Copies?.RollsBack(host, rollback);
        }

        if (fleet.Copies is null && output.HasLostEntries)
        {
            throw new ViolationException("a log has lost what it acknowledged", $"{host.Id} ends at {host.Core.LastPosition}");
        }

        if (output.HasLostEntries)
        {
            World.Count("older copies recognized");
            Expel(Expulsion.LostEntries);
        }
    }

    /// <summary>Two leaders of one term may meet once a directory was copied. A member that keeps crashing is a fault all the same.</summary>
    public bool MayCrash() => fleet.Copies is not null && ++_crashes <= MaxCrashes;

    public void Applying(List<Entry> entries)
    {
        if (fleet.Copies is null)
        {
            entries.ForEach(entry => fleet.Judge.Applies(host, entry));
        }
    }

    public void Expel(Expulsion why)
    {
        if (_expulsion == Expulsion.None)
        {
            _expulsion = why;
            World.Note(host.Number, $"is refused: {why}");
            host.After(0, () => host.Step(new ReplicaInput.Suspend(true) { IsFinal = true }));
        }
    }

    /// <summary>For a file that a member goes on without.</summary>
    public void TryWrite(Action write)
    {
        try
        {
            write();
        }
        catch (IOException exception)
        {
            World.Note(host.Number, $"cannot write a file: {exception.Message}");
        }
    }

    private void Mount()
    {
        if (host.Disk != Directory.Files)
        {
            host.ReplaceDisk(Directory.Files);
        }
    }

    private void StopIfDiskFails(Action action)
    {
        try
        {
            action();
        }
        catch (IOException exception) when (host.Disk.IsFull)
        {
            host.Fail(exception.Message);
        }
    }

    private void Continue()
    {
        Mount();
        if (State.Phase == AutopilotPhase.Member && !host.IsRunning)
        {
            Configuration founders = State.Joins || Directory.Identity is not null ? Configuration.Empty : Configuration.Of(State.Members.Select(static one => one.Id));
            host.Id = State.Id;
            host.ClusterId = State.ClusterId;
            host.InitialBase = new SnapshotPoint(LogPosition.Zero, founders);
            host.OpenMember();
            if (!host.IsRunning)
            {
                return;
            }

            Directory.Identity = host.LogOptions.Identity;
        }

        BeginRound();
    }

    /// <summary>Null while no member runs.</summary>
    private MemberView? View() => host.Replica is not { Core: var core } replica ? null : new MemberView(
        core.Configuration,
        [.. core.Configuration.AllMembers.Select(member => new MemberAddress(member, Connections.AddressOf(member)))],
        core.Leader,
        core.Term,
        core.CommitIndex)
    {
        IsCommitted = core.ConfigurationIndex <= core.CommitIndex,
        HasEntries = core.LastPosition.Index > 0,
        AppliedIndex = host.AppliedIndex,
        Lineage = replica.Lineage,
        LastIndex = core.LastPosition.Index,
        SettledIndex = replica.SettledIndex,
        IsSuspended = replica.IsSuspended,
        HasMetFork = !replica.ForkedLeader.IsNone,
        Expulsion = _expulsion,
        HasRemoved = Connections.Identities.IsRemoved,
    };

    private AutopilotReport Report() => AutopilotReport.Read(new MemoryStream(_driver!.Report(Options, View(), Status).Write()));

    private void BeginRound()
    {
        MemberView? view = View();
        AutopilotOptions options = Options;
        AutopilotReport[] own = view is null ? [] : [Report()];
        IEnumerable<MemberId> peers = view?.Configuration.AllMembers.Where(id => id != host.Id) ?? [];
        Ask([.. peers.Select(id => Connections.To(id)?.Supervisor).OfType<Machine>()], answers =>
        {
            var members = new Survey([.. own, .. answers]);
            if (view is not null && !_driver!.NeedsSeeds(options, view, members, host.LocalNow))
            {
                Decide(options, view, members);
                return;
            }

            string[] addresses = [.. options.Seeds, .. _driver!.KnownMembers(view).Select(static member => member.Address)];
            Ask(fleet.Machines.FindAll(machine => addresses.Contains(machine.Address)), more => Decide(options, view, new Survey(
                [.. members.Reports.Concat(more).DistinctBy(static report => (report.Id, report.Address))])
            {
                SilentSeeds = [.. options.Seeds.Except(more.Select(static report => report.Address))],
                Seeded = options.Seeds,
            }));
        });
    }

    private void Ask(List<Machine> asked, Action<List<AutopilotReport>> answered)
    {
        OrderedDictionary<Machine, AutopilotReport> reports = [];
        bool isOver = false;
        foreach (Machine other in asked)
        {
            World.Delivery.Call(host, other.Host, () =>
            {
                if (other.Host.State == MemberState.Up)
                {
                    AutopilotReport report = other.Report();
                    World.Delivery.Call(other.Host, host, () => reports.TryAdd(other, report));
                }
            });
        }

        void EndIf(bool isDue)
        {
            if (isDue && !isOver)
            {
                isOver = true;
                StopIfDiskFails(() => answered([.. reports.Values]));
            }
        }

        host.After(UsualRoundTripNs, () => EndIf(reports.Count == asked.Count));
        host.After(PatienceNs, () => EndIf(true));
    }

    private void Decide(AutopilotOptions options, MemberView? view, Survey survey)
    {
        AutopilotStep step = _driver!.Next(options, view, survey, view is null ? null : Pauses, host.LocalNow);
        if (fleet.Copies is null)
        {
            fleet.Judge.Decided(this, options, view, survey, step);
        }

        World.Count("rounds beside another history", _driver.SeesOtherHistory ? 1 : 0);
        World.Count("rounds with a kept copy", _driver.KeptCopies.Count > 0 ? 1 : 0);
        if (step.Status != Status)
        {
            World.Note(host.Number, $"autopilot is {step.Status}");
        }

        Status = step.Status;
        Pauses = null;
        if (State.Phase == AutopilotPhase.Removed)
        {
            host.Kill();
            host.Start();
            return;
        }

        if (view is not null)
        {
            TakeStep(view, step);
        }

        // A crash before this leaves a member's state without a log.
        host.After(host.Random.Between(20_000_000L, 300_000_000L), Continue);
    }

    private void TakeStep(MemberView view, AutopilotStep step)
    {
        TryWrite(() => CommitHint.Write(host.Disk, Directory.Incarnation, host.Replica!.Applied));
        foreach ((MemberId member, string address) in step.Moved)
        {
            Connections.Book.Found(member, address);
        }

        if (step.Suspends != view.IsSuspended)
        {
            host.Step(new ReplicaInput.Suspend(step.Suspends));
        }

        if (!View()!.Continues(view))
        {
            return;
        }

        if (step.Change is { } change)
        {
            var addresses = new Dictionary<MemberId, string>(change.Addresses);
            view.Members.ToList().ForEach(member => addresses.TryAdd(member.Id, member.Address));
            host.Step(new ReplicaInput.Reconfigure(0, change with { Addresses = addresses }) { Checks = new MembershipChecks([], []) });
        }
        else if (step.Successor is { } successor)
        {
            host.Step(new ReplicaInput.Transfer(0, successor));
        }
    }
}
