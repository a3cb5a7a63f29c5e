using Veche.Log;
using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests;

/// <summary>A state in memory, shown by a sum of bytes.</summary>
public sealed class InMemoryStateMachineTests
{
    [Fact]
    public void Only_commands_are_applied_and_every_entry_moves_the_position()
    {
        var sum = new Sum();
        ApplyBatch batch = Batch([2], [3]);
        batch.Add(new Committed(At(3), EntryKind.Configuration, new byte[] { 9 }, WantsResult: false));
        sum.Apply(batch);
        Assert.Equal((5, At(3)), (sum.Total, sum.Applied));
        Assert.Equal((2, 5), ((int)batch.ResultOf(0)!, (int)batch.ResultOf(1)!));
    }

    [Fact]
    public void A_failure_names_its_entry()
    {
        var sum = new Sum();
        var failed = Assert.Throws<StateMachineFailedException>(() => sum.Apply(Batch([2], [], [3])));
        Assert.Equal((At(2), true, At(1)), (failed.At, failed.IsOfHandler, sum.Applied));
    }

    [Theory]
    [InlineData(false, StateAtStart.Kept, 0)]
    [InlineData(true, StateAtStart.Restored, 5)]
    internal void A_start_prefers_a_snapshot_to_a_replay_of_the_whole_log(bool hasSnapshot, StateAtStart expected, int total)
    {
        var disk = new MemoryDisk();
        var options = new LogOptions { Identity = new LogIdentity(1, Self), InitialBase = Point(0), SegmentBytes = 16 << 10 };
        var snapshots = SnapshotStore.Open(disk, options.Identity);
        using WriteAheadLog log = WriteAheadLog.Open(disk, options).Log;
        log.Write(new LogWrite { WriteId = 1, Entries = EntriesOf(1, 3) });
        if (hasSnapshot)
        {
            var saved = new Sum();
            saved.Apply(Batch([2], [3]));
            using IStateImage image = saved.Capture();
            using SnapshotWriter writer = snapshots.Begin(new SnapshotPoint(image.Applied, Three));
            image.WriteTo(writer.Content);
            writer.Commit();
        }

        var sum = new Sum();
        Assert.Equal((expected, total, At(hasSnapshot ? 2 : 0)), (StoredState.Open(sum, log, snapshots), sum.Total, sum.Applied));
    }

    private static ApplyBatch Batch(params byte[][] commands)
    {
        var batch = new ApplyBatch();
        Array.ForEach(commands, command => batch.Add(new Committed(At(batch.Count + 1), EntryKind.Command, command, WantsResult: true)));
        return batch;
    }

    private sealed class Sum : InMemoryStateMachine
    {
        public int Total { get; private set; }

        protected override object? Apply(ReadOnlySpan<byte> command) => Total += command[0];

        protected override void Save(Stream destination) => destination.WriteByte((byte)Total);

        protected override void Load(Stream source) => Total = source.ReadByte();
    }
}
