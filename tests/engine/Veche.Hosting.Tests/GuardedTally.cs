using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>A build of a tally with a <c>Save</c> of its own, which notes how it is being verified.</summary>
internal sealed class GuardedTally : TypedStateMachine
{
    public GuardedTally(int version = 1)
        : base(TallyFormats.Default)
    {
        CodeVersion = version;
        Handle("count", (Count count) => Answer(count.Amount));
    }

    public override int CodeVersion { get; }

    public override int OldestCodeVersion => CodeVersion;

    public Func<long, long> Answer { get; init; } = static amount => amount;

    public static Entry EntryAt(long index, CommandBuffer? command = null) => new(
        index,
        1,
        EntryKind.Command,
        (command ?? new Tally().Encode(new Count(index), new RequestId(RequestId.SessionAt(index, 0)))).Seal(new MemberId(1), index));

    public ApplyBatch Run(params Entry[] entries)
    {
        var batch = new ApplyBatch();
        Array.ForEach(entries, entry => ApplyBatches.Add(batch, entry, MemberId.None, static _ => false));
        Apply(batch);
        return batch;
    }

    protected override void Save(Stream destination) => destination.WriteByte(0);

    protected override void Load(Stream source) => source.ReadByte();
}
