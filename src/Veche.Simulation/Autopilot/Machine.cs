using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;
using Veche.Simulation.Members;

namespace Veche.Simulation.Autopilot;

/// <summary>An address with a directory. Its process runs the real <see cref="AutopilotDriver"/>, and opens the member that this decides on.</summary>
internal sealed class Machine(Fleet fleet, MemberHost host) : ISupervisor
{
    private const long UsualRoundTripNs = 25_000_000;
    private const long PatienceNs = 300_000_000;

    private AutopilotDriver? _driver;
    private Connections? _connections;

    public MemberHost Host => host;

    public string Address { get; } = $"m{host.Number + 1}";

    public MachineDirectory Directory { get; private set; } = new();

    public AutopilotOptions Options { get; set; } = null!;

    public AutopilotState State => host.HasProcess ? _driver!.State : Directory.Load() ?? new AutopilotState(MemberId.None);

    public AutopilotStatus Status { get; private set; } = new(AutopilotActivity.Working, "starting");

    public Connections Connections => _connections!;

    /// <summary>What an operator has asked of it, until its next round.</summary>
    public bool? Pauses { get; set; }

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
        Mount();
    }

    public void Started() => StopIfDiskFails(() =>
    {
        _driver = new AutopilotDriver(Directory, () => fleet.NewId(this), (what, _) => World.Note(host.Number, $"autopilot {what}"));
        _connections = new Connections(fleet, this);
        Status = new AutopilotStatus(AutopilotActivity.Working, "starting");
        _driver.Open(_ => Directory.Identity is { } stored ? (stored.MemberId, stored.ClusterId) : null);
        Continue();
    });

    public void Applying(List<Entry> entries) => entries.ForEach(entry => fleet.Judge.Applies(host, entry));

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
        [.. core.Configuration.AllMembers.Select(member => new MemberAddress(member, fleet.MachineOf(member).Address))],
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
    };

    private AutopilotReport Report() => AutopilotReport.Read(new MemoryStream(_driver!.Report(Options, View(), Status).Write()));

    private void BeginRound()
    {
        MemberView? view = View();
        AutopilotOptions options = Options;
        Ask(view?.Members.Select(static member => member.Address) ?? [], answers =>
        {
            var members = new Survey([.. answers.Where(report => report.State.IsMemberOf(State.ClusterId) && view!.Configuration.Contains(report.Id))]);
            if (view is not null && !_driver!.NeedsSeeds(options, view, members, host.LocalNow))
            {
                Decide(options, view, members);
                return;
            }

            Ask(options.Seeds.Union((view?.Members ?? State.Members).Select(static member => member.Address)), more => Decide(options, view, new Survey(
                [.. members.Reports.Concat(more).DistinctBy(static report => report.Id)])
            {
                SilentSeeds = [.. options.Seeds.Except(more.Select(static report => report.Address))],
                Seeded = options.Seeds,
            }));
        });
    }

    private void Ask(IEnumerable<string> addresses, Action<List<AutopilotReport>> answered)
    {
        List<Machine> asked = [.. fleet.Machines.Where(machine => addresses.Contains(machine.Address))];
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
        fleet.Judge.Decided(this, options, view, survey, step);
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

        if (view is not null && View()!.Continues(view))
        {
            TakeStep(step);
        }

        // A crash before this leaves a member's state without a log.
        host.After(host.Random.Between(20_000_000L, 300_000_000L), Continue);
    }

    private void TakeStep(AutopilotStep step)
    {
        if (step.Change is { } change)
        {
            host.Step(new ReplicaInput.Reconfigure(0, change));
        }
        else if (step.Successor is { } successor)
        {
            host.Step(new ReplicaInput.Transfer(0, successor));
        }
    }
}
