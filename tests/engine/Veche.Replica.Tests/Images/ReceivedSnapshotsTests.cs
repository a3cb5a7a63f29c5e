using Veche.Log;
using Veche.Raft;
using Veche.Replica.Images;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Images;

/// <summary>A staged state lives as long as the snapshot file with its receipt.</summary>
public sealed class ReceivedSnapshotsTests
{
    private const byte Receipt = 99;

    private readonly SnapshotStore _snapshots = SnapshotStore.Open(new MemoryDisk(), new LogIdentity(1, Self));

    [Theory]
    [InlineData(true, 99)]
    [InlineData(false, 7)]
    public void The_file_holds_a_receipt_or_else_the_image(bool isDurable, int content)
    {
        Keep(new OneByteState(isDurable), 5, [7]);
        using Stream file = _snapshots.OpenRead(At(5));
        Assert.Equal((content, -1), (file.ReadByte(), file.ReadByte()));
    }

    [Fact]
    public void Bytes_after_the_state_are_damage_and_the_next_snapshot_removes_what_was_staged()
    {
        var state = new OneByteState(isDurable: true);
        Keep(state, 4, [7]);
        Assert.Throws<InvalidDataException>(() => Keep(state, 5, [7, 0]));
        Keep(state, 6, [7]);
        Assert.Equal([At(4), At(6)], state.Staged);
        Assert.Equal([Point(6), Point(4)], _snapshots.List());
    }

    [Theory]
    [InlineData(true, "5", "5@1")]
    [InlineData(false, "6 5", "")]
    public void Older_snapshots_are_removed_and_declined_ones_only_beside_a_durable_state(bool isDurable, string files, string staged)
    {
        var state = new OneByteState(isDurable);
        Array.ForEach([4, 5, 6], index => Keep(state, index, [7]));
        ReceivedSnapshots.DeleteBefore(state, _snapshots, 5);
        ReceivedSnapshots.Discard(state, _snapshots, static position => position.Index == 6);
        Assert.Equal((files, staged), (string.Join(' ', _snapshots.List().Select(static point => point.Position.Index)), string.Join(' ', state.Staged)));
    }

    private void Keep(OneByteState state, long index, byte[] image) => ReceivedSnapshots.Keep(state, _snapshots, Point(index), new MemoryStream(image));

    private sealed class OneByteState(bool isDurable) : IStateMachine, IStagingStateMachine
    {
        public List<LogPosition> Staged { get; } = [];

        public LogPosition Applied => default;

        public bool IsDurable => isDurable;

        public bool CanStage => isDurable;

        public long DurableIndex => 0;

        public void Stage(Stream image, LogPosition applied, Stream receipt)
        {
            image.ReadByte();
            Staged.Add(applied);
            receipt.WriteByte(Receipt);
        }

        public void RemoveStaged(Func<LogPosition, bool> isObsolete) => Staged.RemoveAll(isObsolete.Invoke);

        public void FitsLog() => throw new NotSupportedException();

        public void Apply(ApplyBatch batch) => throw new NotSupportedException();

        public void Flush() => throw new NotSupportedException();

        public IStateImage Capture() => throw new NotSupportedException();

        public void Restore(Stream image, LogPosition applied) => throw new NotSupportedException();
    }
}
