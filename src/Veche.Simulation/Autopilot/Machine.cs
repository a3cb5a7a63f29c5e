using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;

namespace Veche.Simulation.Autopilot;

/// <summary>An address with a disk, and a process that does by events what <c>AutopilotRunner</c> does.</summary>
internal sealed class Machine(AutopilotWorld world, int number) : IAutopilotDirectory
{
    private const long PatienceNs = (2 * AutopilotWorld.MaxDelayNs) + 1;

    private readonly List<DataCopy> _copies = [];

    /// <summary>Null while no process runs.</summary>
    private AutopilotDriver? _core;
    private AutopilotState? _saved;

    public int Number => number;

    public string Address { get; } = $"m{number + 1}";

    public AutopilotOptions Options { get; set; } = null!;

    public AutopilotState State => _core?.State ?? _saved ?? new(MemberId.None);

    public AutopilotStatus Status { get; private set; } = new(AutopilotActivity.Working, "starting");

    /// <summary>Null without a log.</summary>
    public PilotedMember? Member { get; private set; }

    public bool IsRunning => _core is not null;

    /// <summary>What an operator has asked of it, until its next round.</summary>
    public bool? Pauses { get; set; }

    /// <summary>Whether its disk would keep a cluster from being founded.</summary>
    public bool RemembersCluster => _saved?.KnowsCluster == true || Member?.Disk.Last.Index > 0;

    public void Start()
    {
        if (IsRunning)
        {
            return;
        }

        _core = new AutopilotDriver(this, () => world.NewId(this), (what, _) => world.Note(number, $"autopilot {what}"));
        Status = new AutopilotStatus(AutopilotActivity.Working, "starting");
        _core.Open(_ => Member is null ? null : (Member.Id, Member.ClusterId));
        Member?.Start();
        BeginRound();
    }

    public void Kill()
    {
        _core = null;
        Member?.Kill();
    }

    public void Wipe()
    {
        Kill();
        (_saved, Member) = (null, null);
    }

    private AutopilotReport Report() =>
        AutopilotReport.Read(new MemoryStream(_core!.Report(Options, Member?.View(), Status).Write()));

    public AutopilotState? Load() => _saved;

    public void Save(AutopilotState state) => _saved = state;

    public void PutAside(MemberId member)
    {
        if (Member is not null)
        {
            _copies.Add(new DataCopy($"{member}", new(Member.Lineage.FitTo(Member.Disk.Open()), Member.Disk.Last.Index), BlocksJoin: false));
            Member = null;
        }
    }

    public IReadOnlyList<DataCopy> ReadCopies() => [.. _copies];

    public bool Exists(DataCopy copy) => _copies.Contains(copy);

    public void Delete(DataCopy copy) => _copies.Remove(copy);

    private void Later(long delayNs, Action action)
    {
        AutopilotDriver? process = _core;
        world.Later(delayNs, () =>
        {
            if (process == _core)
            {
                action();
            }
        });
    }

    private void BeginRound()
    {
        (MemberView? view, AutopilotOptions options) = (Member?.View(), Options);
        Ask(view?.Members.Select(static member => member.Address) ?? [], answers =>
        {
            var members = new Survey([.. answers.Where(report => report.State.IsMemberOf(State.ClusterId) && view!.Configuration.Contains(report.Id))]);
            if (view is not null && !_core!.NeedsSeeds(options, view, members, world.NowNs))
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
        List<Machine> asked = [.. world.Machines.Where(machine => addresses.Contains(machine.Address))];
        List<AutopilotReport> reports = [];
        bool isOver = false;
        foreach (Machine other in asked)
        {
            world.Send(this, other, () =>
            {
                AutopilotReport report = other.Report();
                world.Send(other, this, () => reports.Add(report));
            });
        }

        void EndIf(bool isDue)
        {
            if (isDue && !isOver)
            {
                isOver = true;
                answered([.. reports]);
            }
        }

        Later(AutopilotWorld.UsualDelayNs * 2, () => EndIf(reports.Count == asked.Count));
        Later(PatienceNs, () => EndIf(true));
    }

    private void Decide(AutopilotOptions options, MemberView? view, Survey survey)
    {
        AutopilotStep step = _core!.Next(options, view, survey, view is null ? null : Pauses, world.NowNs);
        world.Judge.Decided(this, options, view, survey, step);
        if (step.Status != Status)
        {
            world.Note(number, $"autopilot is {step.Status}");
        }

        (Status, Pauses) = (step.Status, null);
        if (State.Phase == AutopilotPhase.Removed)
        {
            Kill();
            Start();
            return;
        }

        if (view is not null && Member!.View()!.Continues(view))
        {
            TakeStep(step);
        }

        Later(world.Random.Between(20_000_000L, 300_000_000L), () =>
        {
            // A crash before this leaves a member's state without a log.
            if (State.Phase == AutopilotPhase.Member && Member is null)
            {
                Member = new PilotedMember(world, this, State);
                Member.Start();
            }

            BeginRound();
        });
    }

    private void TakeStep(AutopilotStep step)
    {
        if (step.Change is { } change)
        {
            Member!.Step(new ReplicaInput.Reconfigure(0, change));
        }
        else if (step.Successor is { } successor)
        {
            Member!.Step(new ReplicaInput.Transfer(0, successor));
        }
    }
}
