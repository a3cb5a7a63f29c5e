using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;
using Veche.Simulation.Members;

namespace Veche.Simulation.Autopilot;

/// <summary>The smallest state machine: a hash of the entries that it has applied. A command's result is its position.</summary>
/// <param name="host">Where it runs.</param>
/// <param name="judge">Called after each entry.</param>
internal sealed class DigestMember(MemberHost host, Action<DigestMember, Committed> judge) : Application(host), IStateMachine
{
    public ulong Digest { get; private set; }

    /// <summary>The digest before the last entry.</summary>
    public ulong Previous { get; private set; }

    public LogPosition Applied { get; private set; }

    public bool IsDurable => false;

    public long DurableIndex => 0;

    /// <summary>A learner that takes long to catch up shows whether autopilot waits for it.</summary>
    public override long DrawDurationNs(HostWork work) => Host.Random.Between(100_000L, work == HostWork.Install ? 900_000_000L : 3_000_000L);

    public override IStateMachine OpenState()
    {
        Digest = 0;
        Applied = LogPosition.Zero;
        return this;
    }

    public override bool TryApply(List<Entry> entries, ApplyBatch batch)
    {
        Apply(batch);
        return true;
    }

    public void Apply(ApplyBatch batch)
    {
        for (int i = 0; i < batch.Count; i++)
        {
            Applied = batch.Entries[i].Position;
            Previous = Digest;
            Digest = StateDigest.InOrder(batch.Entries[i].Data.Span, (Digest * 31) + (ulong)Applied.Term);
            batch.SetResult(i, Applied);
            judge(this, batch.Entries[i]);
        }
    }

    public void Flush()
    {
        // It lives in memory.
    }

    public IStateImage Capture() => new NumberImage(Applied, (long)Digest);

    public void Restore(Stream image, LogPosition applied)
    {
        Digest = (ulong)NumberImage.Read(image);
        Applied = applied;
    }
}
