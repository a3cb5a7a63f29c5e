using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;
using Veche.Replica.Integrity;
using Veche.Simulation.Hosts;

namespace Veche.Simulation.Autopilot;

/// <summary>One member id, with its log. Its state is a hash of the entries that it has applied.</summary>
internal sealed class PilotedMember(AutopilotWorld world, Machine machine, AutopilotState place) : SimulatedHost<long>(place.Id)
{
    private Configuration _appliedConfiguration = Configuration.Empty;
    private LogPosition _applied;
    private long _state;
    private long _starts;
    private long _diskFreeAtNs;

    public ulong ClusterId => place.ClusterId;

    public MemberDisk Disk { get; } = new(place.Joins ? Configuration.Empty : Configuration.Of(place.Members.Select(static founder => founder.Id)));

    public Veche.Replica.Forks.Lineage Lineage { get; private set; } = Veche.Replica.Forks.Lineage.Empty;

    protected override long NowNs => world.NowNs;

    public void Start()
    {
        (_applied, _state) = Disk.UsableSnapshot is { } snapshot ? (snapshot, Disk.Snapshots[snapshot]) : default;
        var options = new ReplicaOptions
        {
            Raft = new RaftOptions { Id = Id, Seed = world.Random.Next(), ElectionTimeoutMs = 300, HeartbeatIntervalMs = 50 },
            SnapshotEntries = 20,
            TrailingEntries = 5,
            SavedLineage = Lineage,
        };
        BeginProcess(new Veche.Replica.Replica(options, Disk.Open(), _applied, forwardEpoch: ++_starts << 32, NowNs));
        _appliedConfiguration = Replica!.Core.ConfigurationAt(_applied.Index);
        Step(ReplicaInput.Tick.Instance);
    }

    public void Kill() => EndProcess();

    /// <summary>Null while it is down.</summary>
    public MemberView? View() => Replica?.Core is not { } core ? null : new MemberView(
        core.Configuration,
        [.. core.Configuration.AllMembers.Select(member => new MemberAddress(member, world.MachineOf(member).Address))],
        core.Leader,
        core.Term,
        core.CommitIndex)
    {
        IsCommitted = core.ConfigurationIndex <= core.CommitIndex,
        HasEntries = core.LastPosition.Index > 0,
        AppliedIndex = _applied.Index,
        Lineage = Replica.Lineage,
        LastIndex = core.LastPosition.Index,
        SettledIndex = Replica.SettledIndex,
    };

    protected override void At(long timeNs, Action action) => world.Later(timeNs - NowNs, InThisProcess(action));

    protected override long DrawDurationNs(HostWork work) => world.Random.Between(100_000L, work == HostWork.Install ? 900_000_000L : 3_000_000L);

    protected override void StepReplica(Veche.Replica.Replica replica, ReplicaInput input, ReplicaOutput output) => replica.Step(input, NowNs, output);

    protected override void Write(List<LogWrite> writes) => writes.ForEach(write => OnDisk(() =>
    {
        Disk.Write(write);
        Step(new ReplicaInput.Persisted(write.WriteId));
    }));

    protected override void Compact(SnapshotPoint through) => OnDisk(() => Disk.Compact(through));

    protected override List<Entry> Read(LogRead read) => Disk.Read(read.FirstIndex, read.LastIndex);

    protected override void Send(PeerMessage message) => SendTo(message.To, to => to.Step(new ReplicaInput.Received(message)));

    protected override bool TryApply(List<Entry> entries)
    {
        foreach (Entry entry in entries)
        {
            _appliedConfiguration = MemberDisk.ConfigurationOf(entry) ?? _appliedConfiguration;
            (_applied, _state) = (entry.Position, (long)StateDigest.InOrder(entry.Data.Span, (ulong)((_state * 31) + entry.Term)));
            world.Judge.Applied(this, entry, _state, _appliedConfiguration);
        }

        return true;
    }

    protected override bool TryInstall(SnapshotPoint point)
    {
        (_applied, _state, _appliedConfiguration) = (point.Position, Disk.Snapshots[point.Position], point.Configuration);
        world.Count("snapshots installed");
        return true;
    }

    protected override void Save(Action<long> saved)
    {
        Disk.Snapshots[_applied] = _state;
        saved(_applied.Index);
    }

    protected override (SnapshotPoint Point, long Content)? Capture(SnapshotSend send) => (new SnapshotPoint(_applied, _appliedConfiguration), _state);

    protected override void Carry(SnapshotInTransit<long> transit)
    {
        SendTo(transit.Send.To, to => to.Receive(transit));
        At(NowNs + AutopilotWorld.MaxDelayNs, () => EndSend(transit));
    }

    protected override bool TryKeep(SnapshotPoint point, long content)
    {
        Disk.Snapshots[point.Position] = content;
        return true;
    }

    protected override void Answer(ReplicaOutput output)
    {
        // Autopilot looks at the configuration again, and the judge at what is applied.
        Lineage = output.Lineage ?? Lineage;
    }

    /// <summary>As the handshake does, another id or cluster at that address gets nothing.</summary>
    private void SendTo(MemberId id, Action<PilotedMember> arrives) => world.Send(machine, world.MachineOf(id), () =>
    {
        if (world.MachineOf(id).Member is { } to && to.Id == id && to.ClusterId == ClusterId)
        {
            arrives(to);
        }
    });

    private void OnDisk(Action action) => At(_diskFreeAtNs = Math.Max(_diskFreeAtNs, NowNs + world.Random.Between(200_000L, 2_000_000L)), action);
}
