using Veche.Embedding.Testing.Checks;
using Veche.Embedding.Testing.Reports;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Testing.Clusters;

/// <summary>The member's calls into its state machine: applying, saving, sending and installing snapshots.</summary>
internal sealed partial class Member
{
    private Configuration _appliedConfiguration = founders;
    private long _stateFreeAtNs;

    public int SnapshotsLoaded { get; private set; }

    private IStateMachine Machine => cluster.Execution.MachineOf(number);

    private IStateMachine OpenState(bool isRestart)
    {
        if (isRestart)
        {
            Do(StepKind.Restart);
        }

        if (!(Machine.IsDurable && Machine.Applied.Index >= _disk.BaseIndex) && _disk.UsableSnapshot is { } snapshot)
        {
            Load(snapshot);
        }

        return Machine;
    }

    private void CarryOutStateWork()
    {
        if (_output.Apply is { } apply)
        {
            Entry[] entries = [.. apply];
            OnStateThread(() => Apply(entries));
        }

        if (_output.Install is { } install)
        {
            OnStateThread(() =>
            {
                Load(install.Position);
                _appliedConfiguration = install.Configuration;
                Step(new ReplicaInput.Installed(install));
            });
        }

        if (_output.SaveState)
        {
            OnStateThread(Save);
        }

        foreach (SnapshotSend send in _output.SnapshotSends)
        {
            OnStateThread(() => SendSnapshot(send));
        }
    }

    private void Apply(Entry[] entries)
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

        Step(new ReplicaInput.Applied(entries[^1].Position));
    }

    private void Save()
    {
        if (Machine.IsDurable)
        {
            Do(StepKind.Flush);
            Step(new ReplicaInput.StateSaved(Machine.DurableIndex));
            return;
        }

        TakeSnapshot((point, snapshot) =>
        {
            _disk.Snapshots[point.Position] = snapshot;
            Step(new ReplicaInput.StateSaved(point.Position.Index));
        });
    }

    private void SendSnapshot(SnapshotSend send)
    {
        Member to = cluster.Members[NumberOf(send.To)];
        Step(new ReplicaInput.SnapshotSending(send.To, Machine.Applied.Index));
        TakeSnapshot((point, snapshot) =>
        {
            bool isDelivered = false;
            long? arrivalNs = cluster.Network.Carry(this, to, point, () =>
            {
                if (to.Replica is not null)
                {
                    isDelivered = true;
                    to._disk.Snapshots[point.Position] = snapshot;
                    to.Step(new ReplicaInput.SnapshotReceived(Id, send.Term, point));
                }
            });
            At(arrivalNs ?? cluster.In(20, 50), () => Step(new ReplicaInput.SnapshotSent(send.To, isDelivered, point.Position.Index)));
        });
    }

    /// <summary>Captures now and writes later, while Apply goes on.</summary>
    private void TakeSnapshot(Action<SnapshotPoint, long> written)
    {
        long snapshot = cluster.NextNumber();
        var point = new SnapshotPoint(Machine.Applied, _appliedConfiguration);
        cluster.Trace.Note(cluster.NowNs, number, $"takes a snapshot at {point.Position.Index}");
        Do(StepKind.Capture, snapshot);
        At(cluster.In(1, 30), () =>
        {
            Do(StepKind.Write, snapshot);
            written(point, snapshot);
        });
    }

    private void Load(LogPosition snapshot)
    {
        cluster.Trace.Note(cluster.NowNs, number, $"loads a snapshot at {snapshot.Index}");
        SnapshotsLoaded++;
        Do(StepKind.Restore, _disk.Snapshots[snapshot]);
    }

    private void Do(StepKind kind, long argument = 0) => cluster.Execution.Do(new Step(kind, number, argument));

    /// <summary>One thread owns the state machine, so its work happens in order. A slow turn lets a larger batch gather.</summary>
    private void OnStateThread(Action action) => At(_stateFreeAtNs = Math.Max(_stateFreeAtNs, cluster.In(0.1, cluster.Chance(0.1) ? 20 : 1)), action);
}
