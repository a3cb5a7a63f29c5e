using Veche.Log;
using Veche.Raft;
using Veche.Replica.Integrity;
using Veche.Replica.Tests.Typed;
using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Integrity;

public sealed class AppliedRecordTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(AppliedRecord.Slots - 2)]
    public void A_result_is_known_only_for_its_own_position_and_log(int after)
    {
        var disk = new MemoryDisk();
        ulong?[] hashes = WriteResults(disk, after);
        using AppliedRecord record = new(disk, incarnation: 1), foreign = new(disk, incarnation: 2);
        Assert.Distinct(hashes);
        foreach (Func<LogPosition, ulong?> resultAt in new[] { record.ReadResults(), record.ReadResult })
        {
            Assert.Equal([null, .. hashes, null], Enumerable.Range(after, 5).Select(index => resultAt(new LogPosition(index, 7))));
            Assert.Null(resultAt(new LogPosition(after + 1, 8)));
            Assert.Null(resultAt(new LogPosition(after + 1 + AppliedRecord.Slots, 7)));
        }

        Assert.Null(record.ReadResult(new LogPosition(-1, 7)));
        Assert.Null(foreign.ReadResult(new LogPosition(after + 1, 7)));
    }

    [Fact]
    public void A_table_replaces_a_longer_one_and_is_ignored_when_it_is_damaged()
    {
        var disk = new MemoryDisk();
        using var record = new AppliedRecord(disk, incarnation: 1);
        Assert.Equal(0, record.ReadState().Index);
        Assert.Empty(disk.List());
        Dictionary<string, ulong> parts = new() { [""] = 1, [".A"] = 2 };
        record.WriteState(4, new Dictionary<string, ulong>(parts) { [".B"] = 3 });
        record.WriteState(5, parts);
        Assert.Equal(5, record.ReadState().Index);
        Assert.Equal(parts, record.ReadState().Parts);

        byte[] bytes = AppliedRecord.Encode(new Dictionary<string, string> { ["a"] = "b" });
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Empty(AppliedRecord.Decode(bytes.AsSpan(0, length))));
        Assert.Empty(AppliedRecord.Decode(bytes, seed: 2));
        Assert.Empty(AppliedRecord.Decode(AppliedRecord.Encode(new Dictionary<string, string>())));
    }

    [Fact]
    public void After_a_power_loss_the_types_are_there_and_what_was_forgotten_is_not()
    {
        var disk = new MemoryDisk(canCrash: true);
        WriteResults(disk, after: 0);
        using var record = new AppliedRecord(disk, incarnation: 1);
        record.WriteState(3, new Dictionary<string, ulong>());
        record.WriteTypes(new Dictionary<string, string> { ["a"] = "b" });
        disk.SyncDirectory();
        record.Forget();
        disk = disk.Crash(static () => false);
        using var restarted = new AppliedRecord(disk, incarnation: 1);
        Assert.Single(disk.List());
        Assert.Equal("b", restarted.ReadTypes()["a"]);
    }

    private static ulong?[] WriteResults(MemoryDisk disk, long after)
    {
        var code = new Till();
        ApplyBatch batch = BatchAfter(after, DepositOf(1, 1), DepositOf(1, 2), DepositOf(1, 3));
        code.Apply(batch);
        using var record = new AppliedRecord(disk, incarnation: 1);
        record.WriteResults(code, batch);
        return [.. batch.Entries.Select((entry, i) => (ulong?)code.HashOfResult(entry, batch.ResultOf(i)))];
    }
}
