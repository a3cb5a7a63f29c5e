using Veche.Embedding.Testing.Checks;
using Veche.Embedding.Testing.Reports;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Hosts;

namespace Veche.Embedding.Testing.Clusters;

/// <summary>The member's calls into its state machine: applying, saving, sending and installing snapshots.</summary>
internal sealed partial class Member
{
    private Configuration _appliedConfiguration = founders;

    public int SnapshotsLoaded { get; private set; }

    /// <summary>From its next restart on, it runs the new code.</summary>
    public bool IsUpgraded { get; set; } = cluster.IsDeployed;

    private IStateMachine Machine => cluster.Execution.MachineOf(number);

    private IStateMachine OpenState(bool isRestart)
    {
        if (isRestart || IsUpgraded)
        {
            Do(IsUpgraded ? StepKind.Upgrade : StepKind.Restart);
        }

        if (!(Machine.IsDurable && Machine.Applied.Index >= _disk.BaseIndex) && _disk.UsableSnapshot is { } snapshot)
        {
            Load(snapshot);
        }

        return Machine;
    }

    protected override bool TryInstall(SnapshotPoint point)
    {
        Load(point.Position);
        _appliedConfiguration = point.Configuration;
        return true;
    }

    protected override bool TryApply(List<Entry> entries)
    {
        List<(Proposal Proposal, long Index)> answered = [];
        foreach (Entry entry in entries)
        {
            cluster.NoteCommitted(entry);
            _appliedConfiguration = MemberDisk.ConfigurationOf(entry) ?? _appliedConfiguration;
            if (_awaited.Remove(Workload.SequenceOf(entry), out Proposal? proposal))
            {
                answered.Add((proposal, entry.Index));
            }
        }

        // A real member wants only the results of its own callers. Asking for more of them gives more to compare.
        cluster.Execution.Do(new Step(StepKind.Apply, number, entries[^1].Index, WantsResults: answered.Count > 0 || cluster.Chance(0.7)));
        if (Machine.NeedsTidying && cluster.Chance(0.5))
        {
            Do(StepKind.Tidy);
        }

        if (cluster.Chance(0.05))
        {
            Do(StepKind.Query);
        }

        foreach ((Proposal proposal, long index) in answered)
        {
            proposal.End(Outcome.Done, cluster.Execution.Reference.Entries[(int)index - 1]);
        }

        return true;
    }

    protected override void Save(Action<long> saved)
    {
        if (Machine.IsDurable)
        {
            Do(StepKind.Flush);
            saved(Machine.DurableIndex);
            return;
        }

        (SnapshotPoint point, long snapshot) = TakeSnapshot();
        WriteLater(snapshot, () =>
        {
            TryKeep(point, snapshot);
            saved(point.Position.Index);
        });
    }

    protected override (SnapshotPoint Point, long Content)? Capture(SnapshotSend send) => TakeSnapshot();

    protected override void Carry(SnapshotInTransit<long> transit) => WriteLater(transit.Content, () =>
    {
        Member to = cluster.Members[NumberOf(transit.Send.To)];
        At(cluster.Network.Carry(this, to, transit.Point, () => to.Receive(transit)) ?? cluster.In(20, 50), () => EndSend(transit));
    });

    protected override bool TryKeep(SnapshotPoint point, long content)
    {
        _disk.Snapshots[point.Position] = content;
        return true;
    }

    private (SnapshotPoint Point, long Snapshot) TakeSnapshot()
    {
        long snapshot = cluster.NextNumber();
        var point = new SnapshotPoint(Machine.Applied, _appliedConfiguration);
        cluster.Trace.Note(cluster.NowNs, number, $"takes a snapshot at {point.Position.Index}");
        Do(StepKind.Capture, snapshot);
        return (point, snapshot);
    }

    /// <summary>Apply goes on meanwhile.</summary>
    private void WriteLater(long snapshot, Action written) => At(cluster.In(1, 30), () =>
    {
        Do(StepKind.Write, snapshot);
        written();
    });

    private void Load(LogPosition snapshot)
    {
        cluster.Trace.Note(cluster.NowNs, number, $"loads a snapshot at {snapshot.Index}");
        SnapshotsLoaded++;
        Do(StepKind.Restore, _disk.Snapshots[snapshot]);
    }

    private void Do(StepKind kind, long argument = 0) => cluster.Execution.Do(new Step(kind, number, argument));
}
