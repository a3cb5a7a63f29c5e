using Veche.Store.Engine;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

public sealed class HistoryReclaimerTests
{
    private const int Many = 1_000_000;

    [Theory]
    [InlineData("a a b a", 4, "3 4 5")]
    [InlineData("a -a b", 3, "3 4")]
    [InlineData("a -a b", 4, "4")]
    [InlineData("b -b a", 4, "4")]
    [InlineData("a -a b a", 4, "4 5")]
    [InlineData("a -a a -a a", 6, "6")]
    public void A_pass_keeps_only_what_a_read_or_a_watch_from_the_compaction_needs(string changes, long compacted, string kept)
    {
        foreach ((bool areFew, int maxVersions) in new[] { (false, 1), (false, Many), (true, 1), (true, Many) })
        {
            WriterHarness store = With(changes.Replace("b", new string('b', 300), StringComparison.Ordinal));
            StoreMeta meta = Compacted(store, areFew) with { CompactRevision = compacted };
            Pass(store, new HistoryReclaimer(store.Engine), ref meta, maxVersions);
            Assert.Equal(kept, string.Join(' ', store.Engine.Pairs(KeyLayout.History).Select(static pair => Revision.Read(pair.Key.AsSpan(1), out _).Main)));
            store.AssertSums(meta with { Keys = store.Meta.Keys });
        }
    }

    [Theory]
    [InlineData("a a a a a a", false, Many, 2, "2 2 1")]
    [InlineData("a a a a a a", false, 3, Many, "2 2 1")]
    [InlineData("a a a", false, 1, Many, "1 1 0")]
    [InlineData("a b c", false, 0, Many, "0 0 0")]
    [InlineData("a -a b -b c -c d", false, Many, 2, "2 2 2 0")]
    [InlineData("a -a b -b c -c d", true, Many, 2, "2 2 2 0")]
    [InlineData("a a b b c c d d", true, CompactedKeys.StepsPerKey + 8, Many, "2 2")]
    [InlineData("a a b b c c d d", true, Many, Many, "4")]
    [InlineData("a a a a", true, 2, Many, "0 1 1 1 0")]
    public void Each_slice_makes_progress_within_its_limits(string changes, bool areFew, int maxVersions, int maxRemoved, string removed)
    {
        WriterHarness store = With(changes);
        StoreMeta meta = Compacted(store, areFew);
        Assert.Equal(removed, Pass(store, new HistoryReclaimer(store.Engine), ref meta, maxVersions, maxRemoved));
        Assert.Equal(areFew, store.Engine.CountOf("seek h") > 0);
    }

    [Fact]
    public void A_collection_is_due_after_a_whole_pass_or_when_small_ones_have_freed_a_64th_of_the_history()
    {
        WriterHarness store = With("a");
        long versionBytes = store.Meta.HistoryBytes;
        var reclaimer = new HistoryReclaimer(store.Engine);
        foreach ((bool areFew, bool isDue) in new[] { (false, true), (true, false), (true, true), (true, false) })
        {
            StoreMeta meta = Compacted(store.Change("a").Commit(), areFew) with { HistoryBytes = 64 * 2 * versionBytes };
            Pass(store, reclaimer, ref meta, Many);
            Assert.Equal(isDue, reclaimer.IsCollectionDue);
            Assert.Equal(areFew, reclaimer.TakeKept() is null);
            Assert.Null(reclaimer.TakeKept());
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_whole_pass_counts_what_it_keeps_unless_the_index_has_no_lengths(bool hasLengths)
    {
        WriterHarness store = With("a a b -b c");
        if (!hasLengths)
        {
            store.DropIndexedLengths();
        }

        var reclaimer = new HistoryReclaimer(store.Engine);
        StoreMeta meta = Compacted(store, areFew: false);
        Pass(store, reclaimer, ref meta, maxVersions: 2);
        var history = store.Engine.Pairs(KeyLayout.History);
        Assert.Equal(history.Sum(static pair => pair.Key.Length + pair.Value.Length), meta.HistoryBytes);

        long kept = history.Sum(static pair => KeyLayout.MaxHistoryLength + pair.Value.Length);
        StoredRange[] all = [new([KeyLayout.History], [KeyLayout.History + 1], 0)];
        Assert.Equal(hasLengths ? kept : null, reclaimer.TakeKept()?.BytesOf(all)[0]);
        Assert.Equal(kept, KeptHistory.Count(store.Engine.OpenView(), all, CancellationToken.None).BytesOf(all)[0]);
        Assert.Throws<OperationCanceledException>(() => KeptHistory.Count(store.Engine.OpenView(), all, new CancellationToken(canceled: true)));
    }

    [Fact]
    public void The_search_finds_the_keys_from_the_last_compaction_through_this_one()
    {
        WriterHarness store = With("a d c d b e");
        var search = new CompactedKeys(store.Meta with { ReclaimedRevision = 4, CompactRevision = 6, Keys = Many });
        Assert.True(search.Advance(store.Engine.OpenView(), maxSteps: 3));
        Assert.Equal([B("b"), B("c"), B("d")], search.Keys);
    }

    /// <summary>Three versions of two keys cost 67 steps, and one more for each 256 bytes of a version.</summary>
    [Theory]
    [InlineData(1, 136, false, 3)]
    [InlineData(1, 134, true, 3)]
    [InlineData(256, 142, false, 3)]
    [InlineData(256, 140, true, 3)]
    [InlineData(1, 8, true, 1)]
    [InlineData(1, 6, true, 0)]
    public void The_search_gives_up_at_half_the_cost_of_a_walk_over_all_keys(int valueBytes, long keys, bool areTooMany, int steps)
    {
        WriterHarness store = With("a a b", new string('v', valueBytes));
        var search = new CompactedKeys(Compacted(store, areFew: true) with { Keys = keys });
        Assert.True(search.Advance(store.Engine.OpenView(), Many));
        Assert.Equal((areTooMany, steps), (search.AreTooMany, store.Engine.CountOf("next h")));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void The_search_gives_up_beyond_four_mebibytes_of_keys(int excessBytes, bool areTooMany)
    {
        const int KeyOverheadBytes = 100;
        using var engine = new MemoryEngine();
        for (int i = 0; i < 64; i++)
        {
            var kv = new Veche.Api.KeyValue { Key = B($"{i}".PadRight((64 << 10) - KeyOverheadBytes + excessBytes)) };
            engine.Batch.Put(HistoryGarbageTests.HistoryKey(2, i), Google.Protobuf.MessageExtensions.ToByteArray(kv));
        }

        engine.Commit();
        var search = new CompactedKeys(new StoreMeta { ReclaimedRevision = 1, CompactRevision = 2, Keys = Many });
        Assert.True(search.Advance(engine.OpenView(), Many));
        Assert.Equal(areTooMany, search.AreTooMany);
    }

    [Fact]
    public void A_pass_over_few_keys_steps_over_no_version_after_the_compaction()
    {
        WriterHarness store = With("a a a a");
        StoreMeta meta = Compacted(store, areFew: true) with { CompactRevision = 3 };
        Pass(store, new HistoryReclaimer(store.Engine), ref meta, Many);
        Assert.Equal(2, store.Engine.CountOf("next i"));
    }

    /// <summary>All history is compacted. The changed keys count as few in a large store that was compacted before.</summary>
    private static StoreMeta Compacted(WriterHarness store, bool areFew) =>
        store.Meta with { CompactRevision = store.Meta.Revision, ReclaimedRevision = areFew ? 1 : 0, Keys = Many };

    /// <returns>How many versions each slice has removed.</returns>
    private static string Pass(WriterHarness store, HistoryReclaimer reclaimer, ref StoreMeta meta, int maxVersions, int maxRemoved = Many)
    {
        List<int> removed = [];
        do
        {
            int before = store.Engine.Pairs(KeyLayout.Index).Count;
            meta = reclaimer.Slice(meta, maxVersions, maxRemoved);
            store.Engine.Commit();
            removed.Add(before - store.Engine.Pairs(KeyLayout.Index).Count);
            Assert.Equal(reclaimer.IsInPass, meta.ReclaimedRevision != meta.CompactRevision);
            Assert.InRange(removed.Count, 1, 20);
        }
        while (reclaimer.IsInPass);
        return string.Join(' ', removed);
    }
}
