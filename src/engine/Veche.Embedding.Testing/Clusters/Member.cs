using Veche.Embedding.Testing.Checks;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Clients;
using Veche.Simulation.Members;

namespace Veche.Embedding.Testing.Clusters;

/// <summary>
/// Stands between a host and the user's state machine. Each call becomes a step of the execution, which checks it and can replay it. A snapshot file holds
/// the number under which the execution knows the snapshot.
/// </summary>
internal sealed class Member(UserScenario world, MemberHost host) : Application(host), IStateMachine
{
    private readonly List<Proposal> _awaited = [];

    public LogPosition Applied => Machine.Applied;

    public bool IsDurable => Machine.IsDurable;

    public long DurableIndex => Machine.DurableIndex;

    private IStateMachine Machine => world.Execution.MachineOf(Number);

    /// <summary>Returns the command's sequence at this member.</summary>
    public long Propose(Proposal proposal, ReadOnlyMemory<byte> data)
    {
        _awaited.Add(proposal);
        return Host.Propose(data, result =>
        {
            _awaited.Remove(proposal);
            Outcome outcome = result switch
            {
                ReferenceEntry => Outcome.Done,
                RefusedSubmission => Outcome.Refused,
                _ => Outcome.Unknown,
            };
            proposal.End(outcome, result as ReferenceEntry);
        });
    }

    /// <summary>Apply goes on while an image is written, and a slow turn lets a larger batch gather.</summary>
    public override long DrawDurationNs(HostWork work) =>
        work is HostWork.WriteSaved or HostWork.WriteSent ? world.DrawNs(1, 30) : world.DrawNs(0.1, world.Random.Chance(0.1) ? 20 : 1);

    /// <summary>So that members take their snapshots at different entries.</summary>
    public override void Configure() => Host.Plan = Host.Plan with { SnapshotEntries = world.Plan.Member.SnapshotEntries + world.Random.Below(3) };

    public override IStateMachine OpenState()
    {
        if (Host.Incarnation > 1 || Host.IsUpgraded)
        {
            Do(Host.IsUpgraded ? StepKind.Upgrade : StepKind.Restart);
        }

        return this;
    }

    public override bool TryApply(List<Entry> entries, ApplyBatch batch)
    {
        entries.ForEach(world.NoteCommitted);
        Apply(batch);
        if (Machine.NeedsTidying && world.Random.Chance(0.5))
        {
            Do(StepKind.Tidy);
        }

        if (world.Random.Chance(0.05))
        {
            Do(StepKind.Query);
        }

        return true;
    }

    public override object? ResultFor(SimulatedCaller caller, long index, object? result) => world.Execution.Reference.Entries[(int)index - 1];

    public override void CloseState()
    {
        _awaited.ForEach(static proposal => proposal.End(Outcome.Unknown, null));
        _awaited.Clear();
    }

    /// <summary>A real member wants only the results of its own callers. Asking for more of them gives more to compare.</summary>
    public void Apply(ApplyBatch batch) =>
        world.Execution.Do(new Step(StepKind.Apply, Number, batch.Last.Index, WantsResults: _awaited.Count > 0 || world.Random.Chance(0.6)));

    public void Flush() => Do(StepKind.Flush);

    public IStateImage Capture()
    {
        long snapshot = world.NextNumber();
        world.Note(Number, $"takes a snapshot at {Applied.Index}");
        Do(StepKind.Capture, snapshot);
        return new NumberImage(Applied, snapshot, () => Do(StepKind.Write, snapshot));
    }

    public void Restore(Stream image, LogPosition applied)
    {
        world.Note(Number, $"loads a snapshot at {applied.Index}");
        world.Count("snapshots loaded");
        Do(StepKind.Restore, NumberImage.Read(image));
    }

    private void Do(StepKind kind, long argument = 0) => world.Execution.Do(new Step(kind, Number, argument));
}
