using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;
using Veche.Replica.Recovery;
using Veche.Simulation.Disks;
using Veche.Simulation.Members;
using Veche.Simulation.Mistakes;
using Veche.Store.Directories;
using Veche.Store.Members;

namespace Veche.Simulation.Autopilot;

/// <summary>An address with a directory. Its process runs the real <see cref="AutopilotDriver"/>, and opens the member that this decides on.</summary>
internal sealed partial class Machine(Fleet fleet, MemberHost host) : ISupervisor
{
    private const long UsualRoundTripNs = 25_000_000;
    private const long PatienceNs = 300_000_000;
    private const int MaxCrashes = 3;

    private AutopilotDriver? _driver;
    private Connections? _connections;
    private Refusals? _refusals;
    private Expulsion _expulsion;
    private int _crashes;

    public MemberHost Host => host;

    public string Address { get; set; } = $"m{host.Number + 1}";

    public AutopilotOptions Options { get; set; } = null!;

    public AutopilotState State => (host.HasProcess ? _driver?.State ?? _configured : null) ?? Files.Load() ?? new AutopilotState(MemberId.None);

    public AutopilotStatus Status { get; private set; } = new(AutopilotActivity.Working, "starting");

    public Connections Connections => _connections!;

    /// <summary>What an operator has asked of it, until its next round.</summary>
    public bool? Pauses { get; set; }

    public bool HasAutopilot => fleet.HasAutopilot;

    public AutopilotFiles Files => new(host.Data);

    /// <summary>Whose log its directory holds; null without one.</summary>
    public LogIdentity? Identity => StoredWrites.OwnerOf(host.LogDisk);

    /// <summary>Null unless it admits its peers as a server does.</summary>
    public StoreMember? Server => host.Application as StoreMember;

    /// <summary>Whether its directory would keep a cluster from being founded.</summary>
    public bool RemembersCluster => Files.Load()?.KnowsCluster == true || (Identity is not null && host.Durable.LastIndex > 0);

    private SimulatedWorld World => fleet.World;

    public bool HasLogOf(MemberId member) => Identity?.MemberId == member;

    public void Wipe() => Replace(new VirtualDisk());

    /// <summary>Ends the process. The next one finds this disk.</summary>
    public void Replace(VirtualDisk disk)
    {
        host.Kill();
        _crashes = 0;
        host.ReplaceDisk(disk);
    }

    public void Started()
    {
        (_driver, _waiting, _expulsion) = (null, null, Expulsion.None);
        Status = new AutopilotStatus(AutopilotActivity.Working, "starting");
        if (host.Application.IsServer)
        {
            StartServer();
        }
        else if (Completes("preparations", OpenDriver))
        {
            Continue();
        }
    }

    public void Opened()
    {
        World.Count("clusters forced", host.Opened.Force == ForceOutcome.Forced ? 1 : 0);
        _connections = new Connections(fleet, this, host.Opened.Start);
        _refusals = new Refusals(host.Plan.ElectionTimeoutMs * 1_000_000L, _connections.ConnectedSinceNs);
    }

    public bool MayRefuse() => OperatorNotes.ExplainRefusal(host.Disk);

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
            if (host.Core.LastPosition.Index > 0)
            {
                host.Opened.Incarnation.Renounce(host.Random.Next());
            }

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

    public void Change(ConfigurationChange change)
    {
        var addresses = new Dictionary<MemberId, string>(change.Addresses);
        View()!.Members.ToList().ForEach(member => addresses.TryAdd(member.Id, member.Address));
        change = change with { Addresses = addresses, Context = Server is null ? default : MemberRoster.ContextOf(change, static address => address) };
        host.Step(new ReplicaInput.Reconfigure(0, change) { Checks = new MembershipChecks([], []) });
    }

    /// <summary>A peer has refused its handshake.</summary>
    public void RefusedBy(Machine peer, Expulsion why)
    {
        var committed = new History(peer.Host.Replica!.Lineage, peer.Host.Core.CommitIndex);
        long forcedTerm = ForcedCluster.LastTerm(peer.Host.LogDisk);
        if (_expulsion == Expulsion.None && _refusals!.Stops(View()!, peer.Host.Id, committed, !peer.Host.Core.Leader.IsNone, host.LocalNow, forcedTerm))
        {
            ToolJudge.Stops(fleet, this, peer);
            Expel(why);
        }
    }

    public void Expel(Expulsion why)
    {
        if (_expulsion == Expulsion.None)
        {
            _expulsion = why;
            World.Note(host.Number, $"is refused: {why}");
            host.After(0, HasAutopilot ? () => host.Step(new ReplicaInput.Suspend(true) { IsFinal = true }) : () => host.Fail("its peers do not accept it"));
        }
    }

    /// <summary>False when the work has ended the process.</summary>
    private bool Completes(string what, Action work)
    {
        try
        {
            return host.Survives(what, work);
        }
        catch (IOException exception) when (host.Disk.IsFull)
        {
            host.Fail(exception.Message);
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException)
        {
            host.Refuse(exception);
        }

        return false;
    }

    private void OpenDriver()
    {
        _driver = new AutopilotDriver(Files, () => fleet.NewId(this), (what, _) => World.Note(host.Number, $"autopilot {what}"));

        // The operator keeps an embedded member's settings with its directory.
        _driver.Open(known => host.Application.IsServer ? StoredIdentity.Find(host.Data, known, host.Forces) : Files.FindEmbedded(known, Identity ?? default));
    }

    private void Continue()
    {
        if (_waiting is not null)
        {
            AwaitRecovery();
            return;
        }

        int process = host.Incarnation;
        if (!host.IsRunning && State.Phase == AutopilotPhase.Member)
        {
            OpenMember();
        }

        if (HasAutopilot && host.HasProcess && host.Incarnation == process)
        {
            BeginRound();
        }
    }

    private void OpenMember()
    {
        IEnumerable<MemberId> first = State.Members.Select(static one => one.Id);
        if (host.Application.IsServer && !Completes("preparations", () => first = Identify().Members.Select(static one => new MemberId(one.Id))))
        {
            return;
        }

        if (Identity is null || host.LogOptions.Identity != Identity)
        {
            // The judges begin anew with another log. The operator forces no process without one.
            host.ReplaceDisk(host.Disk);
            host.Forces &= Identity is not null;
        }

        host.Id = State.Id;
        host.ClusterId = State.ClusterId;
        host.InitialBase = new SnapshotPoint(LogPosition.Zero, State.Joins || !first.Any() ? Configuration.Empty : Configuration.Of(first));
        host.OpenMember();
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
        HasEntries = core.LastPosition.Index > 0 || core.IsRecovering,
        AppliedIndex = core.IsRecovering ? -1 : host.AppliedIndex,
        Lineage = replica.Lineage,
        LastIndex = core.LastPosition.Index,
        SettledIndex = replica.SettledIndex,
        IsSuspended = replica.IsSuspended,
        HasMetFork = !replica.ForkedLeader.IsNone,
        Expulsion = _expulsion,
        HasRemoved = Connections.IsRemoved,
    };

    private AutopilotReport Report() => AutopilotReport.Read(new MemoryStream((_waiting ?? _driver!.Report(OptionsOfGeneration, View(), Status)).Write()));

    private void BeginRound()
    {
        MemberView? view = View();
        AutopilotOptions options = OptionsOfGeneration;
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
                if (other.Host.State == MemberState.Up && (other._waiting is not null || other._driver is not null))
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
                answered([.. reports.Values]);
            }
        }

        host.After(UsualRoundTripNs, () => EndIf(reports.Count == asked.Count));
        host.After(PatienceNs, () => EndIf(true));
    }

    private void Decide(AutopilotOptions options, MemberView? view, Survey survey)
    {
        AutopilotStep step = null!;
        if (!Completes("rounds", () => step = _driver!.Next(options, view, survey, view is null ? null : Pauses, host.LocalNow)))
        {
            return;
        }

        if (fleet.Copies is null)
        {
            fleet.Judge.Decided(this, options, view, survey, step);
        }

        World.Count("rounds beside another history", _driver!.SeesOtherHistory ? 1 : 0);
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
        host.WriteCommitHint();
        foreach ((MemberId member, string address) in step.Moved)
        {
            Connections.Book.Found(member, address);
        }

        if (step.Suspends != view.IsSuspended)
        {
            host.Step(new ReplicaInput.Suspend(step.Suspends));
        }

        if (View()?.Continues(view) != true)
        {
            return;
        }

        if (step.Change is { } change)
        {
            Change(change);
        }
        else if (step.Successor is { } successor)
        {
            host.Step(new ReplicaInput.Transfer(0, successor));
        }
    }
}
