using Veche.Embedding.Testing.Checks;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Tracing;
using Violation = Veche.Embedding.Testing.Checks.Violation;

namespace Veche.Embedding.Testing.Clusters;

/// <summary>One seed: the user's state machine in a simulated cluster, and the checks at its end.</summary>
internal sealed class UserScenario : SimulatedWorld
{
    private const long NsPerMs = 1_000_000;

    /// <summary>Keeps a report small enough for a browser: older events are dropped, except for roles, crashes and faults.</summary>
    private const int MaxDetails = 100_000;

    private readonly Operator _operator;
    private readonly Workload _workload;
    private long _order;

    public UserScenario(Subject subject, Execution execution, int seed)
        : this(subject, execution, seed, new ClusterPlan(new SimulationRandom(~(ulong)seed)))
    {
    }

    /// <summary>Every run keeps a trace, because a state machine that is not deterministic may not fail a second time.</summary>
    private UserScenario(Subject subject, Execution execution, int seed, ClusterPlan plan)
        : base((ulong)seed, plan.Network, Operator.MaxMachines, new TraceRecorder(MaxDetails))
    {
        Subject = subject;
        Execution = execution;
        Seed = seed;
        Plan = plan;
        Cluster = new SimulatedCluster(this, plan.Member, new FaultPlan { MeanDurationMs = 250, MeanRestartMs = 180 }) { Faults = { LeaderShare = 0.4 } };
        _operator = new Operator(this);
        _workload = new Workload(this, _operator);
    }

    public Subject Subject { get; }

    public Execution Execution { get; }

    public int Seed { get; }

    public ClusterPlan Plan { get; }

    public SimulatedCluster Cluster { get; }

    /// <summary>How long a cluster may go without a new command, or take to converge: hundreds of election timeouts.</summary>
    public override int RecoveryMs => 60_000;

    public List<MemberHost> Running => Hosts.FindAll(static host => host.IsRunning);

    public SimulationSummary Summary => new()
    {
        Clusters = 1,
        Commands = Execution.Reference.Entries.Count(static entry => entry is { Command: not null, IsRetry: false }),
        Duplicates = Execution.Reference.Entries.Count(static entry => entry.IsRetry),
        Crashes = CountOf("kills") + CountOf("power losses"),
        Partitions = CountOf("partitions"),
        MembershipChanges = CountOf("membership changes"),
        SnapshotsLoaded = CountOf("snapshots loaded"),
        UnsavedFields = [.. Execution.UnsavedFields],
    };

    /// <exception cref="Violation">A check failed.</exception>
    public void Run()
    {
        Configuration founders = Configuration.Of(Enumerable.Range(0, Plan.Members).Select(SimulatedCluster.IdOf));
        for (int i = 0; i < Plan.Members; i++)
        {
            AddMember(founders);
        }

        _workload.Start();
        Await(() => _workload.IsDone);
        Note(-1, "the clients are done; all faults end", TraceKind.Recovery);
        Cluster.Heal();
        Await(HasConverged);
        for (int extra = 0; extra < 4 && Cluster.IsDeployed; extra++)
        {
            Execution.Do(new Step(StepKind.Upgrade, Hosts.Count + extra));
        }

        ReplayLog(reloading: Hosts.Count + 1, onAnotherThread: Hosts.Count + 2);
        Execution.CheckAllStates();

        // So that even a single cluster has saved and loaded its state.
        int leader = Cluster.Leader!.Number;
        Note(leader, "final check: takes a snapshot, for a new instance to load");
        long snapshot = NextNumber();
        Execution.Do(new Step(StepKind.Capture, leader, snapshot));
        Execution.Do(new Step(StepKind.Write, leader, snapshot));
        Execution.Do(new Step(StepKind.Restore, Hosts.Count, snapshot));
    }

    public MemberHost AddMember(Configuration founders)
    {
        MemberHost added = Cluster.Add(clusterId: 1, founders, host => new Member(this, host)).Host;
        added.Start();
        return added;
    }

    /// <summary>A number that this cluster has not used yet.</summary>
    public long NextNumber() => ++_order;

    /// <summary>A duration between two numbers of milliseconds.</summary>
    public long DrawNs(double minMs, double maxMs) => Random.Between((long)(minMs * NsPerMs), (long)(maxMs * NsPerMs));

    /// <summary>A member is about to apply this entry. The first to do so adds it to the committed log, and the others must agree.</summary>
    public void NoteCommitted(Entry entry)
    {
        if (entry.Index <= Execution.Log.Count)
        {
            if (Execution.Log[(int)entry.Index - 1].Position != entry.Position)
            {
                throw EngineFailure(
                    "committed entries differ", $"Entry {entry.Position} is applied in place of {Execution.Log[(int)entry.Index - 1].Position}.");
            }

            return;
        }

        var batch = new ApplyBatch();
        ApplyBatches.Add(batch, entry, MemberId.None, static _ => false);
        Proposal? proposal = _workload.ProposalOf(entry);
        Execution.Commit(new LogItem(entry.Position, batch.Entries[0].Kind, batch.Entries[0].Data, proposal?.Request, proposal?.Attempt ?? 0));
    }

    private static Violation EngineFailure(string title, string detail, Exception? thrown = null) =>
        new(SimulationFailure.Engine, title, $"{detail} This is a bug in Veche, not in the state machine: please report it with the seed.", thrown);

    /// <summary>Two more members apply the whole log. One goes through a snapshot after every entry, so that Save meets each state, however rare.</summary>
    private void ReplayLog(int reloading, int onAnotherThread)
    {
        Execution.Do(new Step(StepKind.Apply, onAnotherThread, Execution.Log.Count, IsOnAnotherThread: true));

        // Real files are too slow for every entry.
        int stride = Execution.Reference.Machine.IsDurable ? Execution.Log.Count : 1;
        for (int index = stride; index <= Execution.Log.Count; index += stride)
        {
            Execution.Do(new Step(StepKind.Apply, reloading, index));
            Execution.Do(new Step(StepKind.Reload, reloading));

            // In some clusters each state is also loaded over the one before it, so that Load meets every removal.
            if (Seed % 16 == 1 && stride == 1)
            {
                long snapshot = NextNumber();
                Execution.Do(new Step(StepKind.Capture, reloading, snapshot));
                Execution.Do(new Step(StepKind.Write, reloading, snapshot));
                Execution.Do(new Step(StepKind.Restore, onAnotherThread + 1, snapshot));
            }
        }
    }

    private void Await(Func<bool> isDone)
    {
        try
        {
            while (!Recovers(isDone))
            {
                if (NowNs >= _workload.LastCommandNs + (RecoveryMs * NsPerMs))
                {
                    throw EngineFailure("the cluster makes no progress", "It did not recover within a minute of virtual time.");
                }
            }
        }
        catch (ViolationException broken)
        {
            throw EngineFailure(broken.Property, $"{broken.Detail}.", broken);
        }
    }

    private bool HasConverged() =>
        _operator.IsDone
        && Cluster.Leader?.Core.LastPosition.Index is { } last
        && Hosts.TrueForAll(host => host.State == MemberState.Retired || host.AppliedIndex == last);

    private int CountOf(string what) => (int)Counts.GetValueOrDefault(what);
}
