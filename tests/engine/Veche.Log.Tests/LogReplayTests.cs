using Veche.Raft;
using static Veche.Log.Tests.LogHarness;
using static Veche.Log.Tests.LogLayout;

namespace Veche.Log.Tests;

/// <summary>Records behind a head that ends at entry 5. Where its base is lower, the entries between were in files that are gone.</summary>
public sealed class LogReplayTests
{
    /// <summary>A record is its type's first letter and an index. All have term 1, or term 2 with an apostrophe.</summary>
    [Theory]
    [InlineData(5, "E6 E7", "5: 6 7")]
    [InlineData(5, "E6 K5 E6", "5: 6")]
    [InlineData(5, "K4", "refused")]
    [InlineData(5, "C4", "refused")]
    [InlineData(2, "E6", "files are missing")]
    [InlineData(2, "E6 C4", "files are missing")]
    [InlineData(2, "E6 C4 C5", "5: 6")]
    [InlineData(2, "E6 E7 K6 C5", "5: 6")]
    [InlineData(2, "E6 K3 E4 E5 C4", "4: 5")]
    [InlineData(2, "K5'", "refused")]
    [InlineData(2, "E6 R7 E8 E9 K8", "7: 8")]
    public void Entries_of_missing_files_must_be_covered_by_a_later_record(long baseIndex, string records, string expected)
    {
        LogReplay replay = Begin(baseIndex);
        bool fits = records.Split(' ').All(text =>
        {
            var type = (RecordType)" EHKRC".IndexOf(text[0], StringComparison.Ordinal);
            var record = new Record(type, EntryKind.Command, EndsWrite: true, 0, text[1] - '0', text.Length - 1, 0, 0);
            return replay.Take(record, new(null!, 0, 0, record.Term), ConfigurationEntry.Encode(Members));
        });
        string outcome = !fits ? "refused"
            : replay.ToStart() is { } start ? $"{start.Base.Position.Index}: {string.Join(' ', start.Entries.Select(static entry => entry.Index))}"
            : "files are missing";
        Assert.Equal(expected, outcome);
    }

    [Theory]
    [InlineData(nameof(RecordType.Entry), 6, false)]
    [InlineData(nameof(RecordType.Reset), 6, false)]
    [InlineData(nameof(RecordType.Compacted), 5, false)]
    [InlineData(nameof(RecordType.KeepThrough), 5, true)]
    public void A_record_that_carries_a_configuration_needs_a_readable_one(string type, long index, bool fits) =>
        Assert.Equal(fits, Begin(5).Take(new Record(Enum.Parse<RecordType>(type), EntryKind.Configuration, true, 0, index, 1, 0, 0), default, default));

    [Fact]
    public void An_unfinished_write_leaves_no_trace()
    {
        LogReplay replay = Begin(5);
        Assert.True(replay.Take(new Record(RecordType.Entry, EntryKind.NoOp, EndsWrite: false, 0, 6, 1, 78, 77), default, default));
        Assert.Equal((true, 77UL, 78UL), (replay.HasUnfinishedWrite, replay.Chain, replay.WrittenChain));
        replay.DropUnfinished();
        Assert.Equal((false, 77UL, true, false), (replay.HasUnfinishedWrite, replay.WrittenChain, replay.Knows(77), replay.Knows(78)));
        Assert.Empty(replay.ToStart()!.Entries);
    }

    private static LogReplay Begin(long baseIndex) =>
        new(FirstHead with { Chain = 77, Base = new SnapshotPoint(new LogPosition(baseIndex, 1), Members), Last = new LogPosition(5, 1) });
}
