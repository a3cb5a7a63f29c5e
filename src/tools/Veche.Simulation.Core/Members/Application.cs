using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Start;

namespace Veche.Simulation.Members;

/// <summary>
/// What is replicated on one machine: it supplies the state machine, and shows its judges what the host does. It outlives the machine's processes. The
/// methods are in the order of a process's life.
/// </summary>
internal abstract class Application(MemberHost host)
{
    public MemberHost Host => host;

    public int Number => host.Number;

    public MemberId Id => host.Id;

    public MemberState State => host.State;

    public bool IsRunning => host.IsRunning;

    public Veche.Replica.Replica? Replica => host.Replica;

    public RaftCore Core => host.Core;

    public long AppliedIndex => host.AppliedIndex;

    /// <summary>It votes, and holds no data.</summary>
    public bool IsWitness { get; protected init; }

    /// <summary>Its directory is laid out as a server's, and not as an embedded member's.</summary>
    public virtual bool IsServer => false;

    /// <summary>It counts as a copy when a fault is to take another.</summary>
    public virtual bool HasTrustedState => true;

    public virtual bool MaySendState => true;

    /// <summary>False when a durable state is known to have something that a crash could take.</summary>
    public virtual bool IsFlushed => true;

    public void Step(ReplicaInput input) => host.Step(input);

    public virtual long DrawDurationNs(HostWork work) => host.Plan.DrawDurationNs(work, host.Random);

    /// <summary>May change the settings, before anything is opened.</summary>
    public virtual void Configure() { }

    /// <summary>The state machine as a new process finds it.</summary>
    public abstract IStateMachine OpenState();

    /// <summary>Adds what the owner of the state machine tells its host.</summary>
    public virtual MemberSettings Adjust(MemberSettings settings) => settings;

    /// <summary>The log is damaged. True when <see cref="Repair"/> is to follow.</summary>
    public virtual bool MayRepair() => false;

    public virtual void Repair() { }

    /// <summary>A snapshot has replaced the state, at the start or later.</summary>
    public virtual void Restored() { }

    /// <summary>Log and state are open.</summary>
    public virtual void Prepare(OpenedMember opened) { }

    /// <summary>The replica exists, and has taken no step.</summary>
    public virtual void Attach(ReplicaOptions options) { }

    /// <summary>The replica has taken its first step.</summary>
    public virtual void Started() { }

    /// <summary>Before each step.</summary>
    public virtual void Stepping() { }

    /// <summary>After each step, before its output is carried out. Must not step.</summary>
    public virtual void Stepped(ReplicaInput input, ReplicaOutput output) { }

    /// <summary>True when there is a connection to a peer, or one can be made now.</summary>
    public virtual bool Connect(MemberHost to) => true;

    /// <summary>Applies the batch of these entries, which it may shorten. False when the state takes none: it is damaged, or waits for a skip.</summary>
    public abstract bool TryApply(List<Entry> entries, ApplyBatch batch);

    /// <summary>A command that is waited for has been applied. Returns the result for its caller.</summary>
    public virtual object? ResultFor(SimulatedCaller caller, long index, object? result) => result;

    /// <summary>The callers of a batch have their results.</summary>
    public virtual void Answered() { }

    /// <summary>An image is pinned, to be saved or sent.</summary>
    public virtual void Captured(SnapshotPoint point) { }

    /// <summary>The log has durably dropped its entries through a position.</summary>
    public virtual void Compacted(LogPosition through) { }

    /// <summary>Another member's snapshot is installed.</summary>
    public virtual void Installed() { }

    /// <summary>The process ends, without a flush. Also called when no state is open.</summary>
    public virtual void CloseState() { }

    /// <summary>The files of a durable state are gone.</summary>
    public virtual void LoseState() { }
}
