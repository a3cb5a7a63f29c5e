using Veche.Log;
using Veche.Raft;
using Veche.Replica.Failures;
using Veche.Replica.Tests.Forks;
using static Veche.Replica.Tests.Failures.StuckCommandTests;

namespace Veche.Replica.Tests.Failures;

public sealed class SkipLogTests
{
    [Fact]
    public void Only_a_command_of_exactly_that_form_is_a_skip()
    {
        byte[] data = [.. "v.skip."u8, 5, 0, 0, 0, 0, 0, 0, 0];
        static long? Target(byte[] bytes, EntryKind kind = EntryKind.Command) => SkipLog.TargetOf(new Entry(9, 1, kind, bytes));
        Assert.Equal(5, Target(data));
        Assert.Null(Target(data, EntryKind.Configuration));
        Assert.Null(Target([.. data, 0]));
        Assert.Null(Target([0, .. data[1..]]));
    }

    [Fact]
    public void A_command_is_skipped_for_as_long_as_the_log_has_its_first_skip()
    {
        var skips = new SkipLog();
        skips.Write(new LogWrite { WriteId = 1, Entries = [Skip(5, 1), Skip(6, 2), Skip(7, 3), Skip(8, 4), Skip(9, 1)] });
        skips.WasObeyed(1);
        skips.Commit(4);
        Assert.Equal("1", Those(skips.IsCommitted));
        skips.Write(new LogWrite { WriteId = 2, KeepThrough = 6 });
        Assert.Equal("12", Those(skips.Has));
        skips.Write(new LogWrite { WriteId = 3, Reset = new SnapshotPoint(new LogPosition(9, 1), Configuration.Empty) });
        Assert.Equal("", Those(skips.Has));
    }

    [Theory]
    [InlineData(20)]
    [InlineData(4 << 20)]
    public void A_start_finds_the_skips_of_the_whole_log(int commandBytes)
    {
        Entry large = new(3, 1, EntryKind.Command, new byte[commandBytes]);
        using WriteAheadLog log = WrittenLogs.Open(new MemoryDisk(), [new Entry(1, 1, EntryKind.Command, new byte[20]), Skip(2, 1), large, Skip(4, 3)]);
        Assert.Equal("13", Those(SkipLog.Read(log).Has));
    }

    private static string Those(Func<long, bool> are) => string.Concat(Enumerable.Range(1, 4).Where(index => are(index)));
}
