using Veche.Log;
using Veche.Raft;
using Veche.Replica.Forks;
using static Veche.Replica.Tests.Forks.WrittenLogs;

namespace Veche.Replica.Tests.Forks;

public sealed class LineageTests
{
    [Theory]
    [InlineData("2a 3b", "2a 3b", 2, "Same", false)]
    [InlineData("2a 3b", "2a 4c", 1, "Same", false)]
    [InlineData("2a 3b", "2a 3c", 1, "Same", true)]
    [InlineData("2a 3b", "2a 3c", 2, "Forked", true)]
    [InlineData("2a 3b", "2a 4?", 2, "Forked", true)]
    [InlineData("2a 3b", "2a 3?", 2, "Unknown", false)]
    [InlineData("2a 3b", "- 3b", 1, "Unknown", false)]
    [InlineData("2a", "3b", 0, "Same", false)]
    public void Two_logs_compare_alike_from_both_sides(string one, string other, long index, string match, bool isFork)
    {
        foreach ((Lineage own, Lineage theirs) in new[] { (LineageOf(one), LineageOf(other)), (LineageOf(other), LineageOf(one)) })
        {
            Assert.Equal((match, isFork), ($"{own.Compare(theirs, index)}", new History(own, index).IsForkOf(new History(theirs, index))));
        }
    }

    [Fact]
    public void Only_whole_terms_that_rise_are_a_lineage()
    {
        static Lineage? Read(params IEnumerable<long> numbers) => Lineage.TryRead([.. numbers.SelectMany(static number => BitConverter.GetBytes(number))]);
        static Lineage? Rising(int terms) => Read(Enumerable.Range(1, terms).SelectMany(static term => new long[] { term, term, 1 }));
        AssertLineage("2a 3b", Read(1, 2, 'a', 2, 3, 'b'));
        Assert.Null(Read(1, 2, 'a', 2, 3));
        Assert.Null(Read(1, 2, 'a', 1, 3, 'b'));
        Assert.Null(Read(1, 2, 'a', 2, 2, 'b'));
        Assert.Equal(Lineage.MaxLength, Rising(Lineage.MaxTerms)!.Append(new(2000, 2000), runId: 1).Write().Length);
        Assert.Null(Rising(Lineage.MaxTerms + 1));
    }

    [Fact]
    public void A_saved_lineage_survives_a_power_loss()
    {
        var disk = new MemoryDisk(canCrash: true);
        Assert.Same(Lineage.Empty, LineageFile.Read(disk));
        Assert.Empty(disk.List());
        LineageFile.Write(disk, LineageOf("2a 3b"));
        AssertLineage("2a 3b", LineageFile.Read(disk.Crash(static () => false)));
    }

    [Theory]
    [InlineData("2a 3b 4c", "2a 3b")]
    [InlineData("2a", "2a 3?")]
    [InlineData("2a 4c", "2a 3?")]
    public void A_stopped_log_has_as_much_of_the_saved_lineage_as_fits_its_entries(string saved, string fitted)
    {
        var disk = new MemoryDisk();
        Open(disk, EntriesOf(fitted)).Dispose();
        LineageFile.Write(disk, LineageOf(saved));
        StoppedLog log = StoppedLog.Read(disk)!;
        AssertLineage(fitted, log.Lineage);
        Assert.Equal((2L, Options.Identity), (log.LastIndex, log.Identity));
    }

    [Fact]
    public void A_stopped_log_is_read_although_its_last_write_is_torn_between_two_records()
    {
        var disk = new MemoryDisk();
        using WriteAheadLog log = Open(disk, EntriesOf("2a"));
        log.Write(new LogWrite { WriteId = 2, Entries = [new Entry(2, 2, EntryKind.Command, default), new Entry(3, 2, EntryKind.Command, "torn"u8.ToArray())] });
        log.Sync();
        string segment = disk.List().Single(static name => name.EndsWith(".log", StringComparison.Ordinal));
        byte[] bytes = disk.ReadAll(segment);
        bytes.AsSpan(bytes.AsSpan().IndexOf("torn"u8)).Clear();
        disk.Replace(segment, bytes);
        Assert.Equal(1, StoppedLog.Read(disk)!.LastIndex);
    }

    [Fact]
    public void A_log_that_is_missing_or_under_repair_proves_nothing()
    {
        var disk = new MemoryDisk();
        Assert.Null(StoppedLog.Read(disk));
        Open(disk, EntriesOf("2a")).Dispose();
        LogRepair.Begin(disk, Options);
        Assert.Null(StoppedLog.Read(disk));
    }
}
