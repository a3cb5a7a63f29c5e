using Veche.Embedding.Testing.Checks;
using Veche.Embedding.Testing.Reports;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Hosts;

namespace Veche.Embedding.Testing.Clusters;

/// <summary>A member whose snapshots are the numbers under which the execution knows them.</summary>
internal sealed partial class Member(Cluster cluster, int number, Configuration founders) : SimulatedHost<long>(IdOf(number))
{
    private readonly MemberDisk _disk = new(founders);
    private readonly SortedDictionary<long, Proposal> _awaited = [];
    private int _starts;
    private long _diskFreeAtNs;
    private Standing _standing;

    public int Number => number;

    public bool IsRetired { get; private set; }

    protected override long NowNs => cluster.NowNs;

    public static MemberId IdOf(int number) => new((ulong)number + 1);

    public static int NumberOf(MemberId id) => (int)id.Value - 1;

    public void Start()
    {
        if (IsRetired || Replica is not null)
        {
            return;
        }

        cluster.Trace.Note(cluster.NowNs, number, "starts", EventKind.Start, ShownRole.Follower);
        IStateMachine machine = OpenState(isRestart: _starts++ > 0);
        var options = new ReplicaOptions
        {
            Raft = new RaftOptions
            {
                Id = Id,
                Seed = (ulong)cluster.Random.NextInt64(),
                ElectionTimeoutMs = ClusterPlan.ElectionTimeoutMs,
                HeartbeatIntervalMs = ClusterPlan.HeartbeatIntervalMs,
            },
            SnapshotEntries = cluster.Plan.SnapshotEntries + cluster.Random.Next(3),
            TrailingEntries = cluster.Plan.TrailingEntries,
            MaxEntriesPerApply = cluster.Plan.MaxEntriesPerApply,
            StateIsDurable = machine.IsDurable,
        };
        BeginProcess(new Veche.Replica.Replica(options, _disk.Open(), machine.Applied, forwardEpoch: (long)_starts << 32, cluster.NowNs));
        _appliedConfiguration = Replica!.Core.ConfigurationAt(machine.Applied.Index);
        _standing = default;
        Step(ReplicaInput.Tick.Instance);
    }

    /// <summary>Writes that are not synced yet are lost.</summary>
    public void Kill() => Stop("is killed", ShownRole.Down);

    public void Retire()
    {
        IsRetired = true;
        Stop("is removed and switched off", ShownRole.Retired);
    }

    public void Propose(Proposal proposal)
    {
        _awaited[proposal.Sequence] = proposal;
        Submit(proposal.Sequence, proposal.DeadlineNs, proposal.Data);
    }

    public void Submit(long sequence, long deadlineNs, ReadOnlyMemory<byte> data) =>
        Step(new ReplicaInput.Submit([new Submission(sequence, deadlineNs, CommandHeader.Wrap(Id, sequence, data.Span))]));

    protected override void At(long timeNs, Action action) => cluster.At(timeNs, InThisProcess(action));

    /// <summary>A slow turn lets a larger batch gather.</summary>
    protected override long DrawDurationNs(HostWork work) => cluster.In(0.1, cluster.Chance(0.1) ? 20 : 1) - NowNs;

    protected override void StepReplica(Veche.Replica.Replica replica, ReplicaInput input, ReplicaOutput output)
    {
        try
        {
            replica.Step(input, NowNs, output);
        }
        catch (Exception exception) when (exception is InvariantBrokenException or InvalidOperationException)
        {
            throw Cluster.EngineFailure("a replica failed", $"{History.NameOf(number)}: {exception.Message}", exception);
        }

        Standing now = Standing.Of(replica);
        if (now != _standing)
        {
            cluster.Trace.Standing(cluster.NowNs, number, now, (now.Role, now.Term, now.Leader) != (_standing.Role, _standing.Term, _standing.Leader));
            _standing = now;
        }
    }

    protected override void Write(List<LogWrite> writes) => writes.ForEach(write => OnDisk(() =>
    {
        _disk.Write(write);
        Step(new ReplicaInput.Persisted(write.WriteId));
    }));

    protected override void Compact(SnapshotPoint through) => OnDisk(() => _disk.Compact(through));

    protected override List<Entry> Read(LogRead read) => _disk.Read(read.FirstIndex, read.LastIndex);

    protected override void Send(PeerMessage message) => cluster.Network.Send(this, message);

    protected override void Answer(ReplicaOutput output) => output.Refused.ForEach(refused => At(NowNs, () => OnRefused(refused)));

    private void OnRefused(RefusedSubmission refused)
    {
        if (!_awaited.Remove(refused.Sequence, out Proposal? proposal))
        {
            return;
        }

        if (refused.Reason == SubmissionRefusal.NotLeading)
        {
            Propose(proposal);
        }
        else
        {
            proposal.End(Outcome.Refused);
        }
    }

    private void Stop(string why, ShownRole role)
    {
        cluster.Trace.Note(cluster.NowNs, number, why, EventKind.Stop, role);
        EndProcess();
        foreach (Proposal proposal in _awaited.Values)
        {
            proposal.End(Outcome.Unknown);
        }

        _awaited.Clear();
    }

    /// <summary>The disk does one thing after the other.</summary>
    private void OnDisk(Action action) => At(_diskFreeAtNs = Math.Max(_diskFreeAtNs, cluster.In(0.2, 2)), action);
}
