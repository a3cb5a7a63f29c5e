using Veche.Archive;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Failures;

namespace Veche.Server.Tests.Archiving;

/// <summary>A log of five entries, of which the last skips the third.</summary>
public sealed class SkippedEntriesTests
{
    private readonly List<Entry> _entries = [.. Enumerable.Range(1, 5).Select(static index =>
        new Entry(index, 1, EntryKind.Command, index == 5 ? SkipLog.EntryFor(3) : CommandHeader.Wrap(new MemberId(1), index, new byte[] { 1 })))];

    [Theory]
    [InlineData(5, 0, "- - skipped - -")]
    [InlineData(4, 0, "- -")]
    [InlineData(5, 1, "")]
    public void Entries_are_archived_up_to_the_first_whose_fate_is_unknown(long committed, long compacted, string expected)
    {
        var skips = new SkipLog();
        skips.Write(new LogWrite { WriteId = 1, Entries = _entries });
        skips.Commit(committed);
        skips.Compact(compacted);
        SkippedEntries.Mark(_entries, skips);
        Assert.Equal(expected, string.Join(' ', _entries.Select(static entry => entry.Kind == EntryKind.Command ? "-" : "skipped")));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void A_replay_refuses_the_skip_of_a_command_that_it_has_applied(int baseIndex, bool isRefused)
    {
        var (skipped, batch) = (new SkippedEntries(baseIndex), new ApplyBatch());
        Assert.Equal(isRefused, Record.Exception(() => _entries[baseIndex..].ForEach(entry => skipped.Add(batch, entry))) is InvalidDataException);
    }
}
