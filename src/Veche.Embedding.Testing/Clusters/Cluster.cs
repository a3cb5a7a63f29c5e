using Veche.Embedding.Testing.Checks;
using Veche.Embedding.Testing.Reports;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Testing.Clusters;

/// <summary>One simulated cluster: real replicas on one thread, in virtual time, with all randomness from one seed.</summary>
internal sealed class Cluster
{
    private const long NsPerMs = 1_000_000;

    /// <summary>How long a cluster may go without a new command, or take to converge: hundreds of election timeouts.</summary>
    private const long MaxStallNs = 60_000 * NsPerMs;

    private readonly PriorityQueue<Action, (long TimeNs, long Order)> _events = new();
    private readonly List<Member> _members = [];
    private readonly FaultInjector _faults;
    private readonly Workload _workload;
    private long _order;

    public Cluster(Subject subject, Execution execution, int seed)
    {
        Subject = subject;
        Execution = execution;
        Seed = seed;

        // The first numbers of Random's neighbouring seeds are correlated, so the seed is scrambled.
        Random = new Random((int)(((ulong)seed * 0x9E3779B97F4A7C15) >> 33));
        Plan = new ClusterPlan(Random);
        Network = new Network(this);
        _faults = new FaultInjector(this);
        _workload = new Workload(this, _faults);
    }

    public Subject Subject { get; }

    public Execution Execution { get; }

    public int Seed { get; }

    public Random Random { get; }

    public ClusterPlan Plan { get; }

    public Network Network { get; }

    public Trace Trace { get; } = new();

    public long NowNs { get; private set; }

    /// <summary>All members have the new code, and so do those that join.</summary>
    public bool IsDeployed { get; set; }

    /// <summary>All that there ever were, by number.</summary>
    public IReadOnlyList<Member> Members => _members;

    public Member[] Running => [.. _members.Where(static member => member.Replica is not null)];

    /// <summary>The running leader of the highest term, which may be deposed without knowing it.</summary>
    public Member? Leader => Running.Where(static member => member.Replica!.Core.Role == Role.Leader).MaxBy(static member => member.Replica!.Core.Term);

    public SimulationSummary Summary => new()
    {
        Clusters = 1,
        Commands = Execution.Reference.Entries.Count(static entry => entry is { Command: not null, IsRetry: false }),
        Duplicates = Execution.Reference.Entries.Count(static entry => entry.IsRetry),
        Crashes = _faults.Crashes,
        Partitions = _faults.Partitions,
        MembershipChanges = _faults.MembershipChanges,
        SnapshotsLoaded = _members.Sum(static member => member.SnapshotsLoaded),
        UnsavedFields = [.. Execution.UnsavedFields],
    };

    /// <exception cref="Violation">A check failed.</exception>
    public void Run()
    {
        Configuration founders = Configuration.Of(Enumerable.Range(0, Plan.Members).Select(Member.IdOf));
        for (int i = 0; i < Plan.Members; i++)
        {
            AddMember(founders);
        }

        _workload.Start();
        RunUntil(() => _workload.IsDone);
        Trace.Note(NowNs, -1, "the clients are done; no new faults begin", EventKind.Recovery);
        RunUntil(HasConverged);
        for (int extra = 0; extra < 4 && IsDeployed; extra++)
        {
            Execution.Do(new Step(StepKind.Upgrade, _members.Count + extra));
        }

        ReplayLog(reloading: _members.Count + 1, onAnotherThread: _members.Count + 2);
        Execution.CheckAllStates();

        // So that even a single cluster has saved and loaded its state.
        Trace.Note(NowNs, Leader!.Number, "final check: takes a snapshot, for a new instance to load");
        long snapshot = NextNumber();
        Execution.Do(new Step(StepKind.Capture, Leader.Number, snapshot));
        Execution.Do(new Step(StepKind.Write, Leader.Number, snapshot));
        Execution.Do(new Step(StepKind.Restore, _members.Count, snapshot));
    }

    public Member AddMember(Configuration configuration)
    {
        var member = new Member(this, _members.Count, configuration);
        _members.Add(member);
        member.Start();
        return member;
    }

    /// <summary>A number that this cluster has not used yet.</summary>
    public long NextNumber() => ++_order;

    public void At(long timeNs, Action action) => _events.Enqueue(action, (Math.Max(timeNs, NowNs), NextNumber()));

    /// <summary>A time from now, between two numbers of milliseconds.</summary>
    public long In(double minMs, double maxMs) => NowNs + (long)((minMs + (Random.NextDouble() * (maxMs - minMs))) * NsPerMs);

    public bool Chance(double probability) => Random.NextDouble() < probability;

    public T Pick<T>(IReadOnlyList<T> choices) => choices[Random.Next(choices.Count)];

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

    public static Violation EngineFailure(string title, string detail, Exception? thrown = null) =>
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

    private void RunUntil(Func<bool> isDone)
    {
        while (!isDone())
        {
            if (!_events.TryDequeue(out Action? action, out (long TimeNs, long Order) due) || due.TimeNs > _workload.LastCommandNs + MaxStallNs)
            {
                throw EngineFailure("the cluster makes no progress", "It did not recover within a minute of virtual time.");
            }

            NowNs = due.TimeNs;
            action();
        }
    }

    private bool HasConverged() =>
        _faults.AreOver
        && Leader?.Replica!.Core.LastPosition.Index is { } last
        && _members.TrueForAll(member => member.IsRetired || member.Replica?.Applied.Index == last);
}
