using Veche.Api;
using Veche.Api.Replication;
using Veche.Store.Engine;
using Veche.Store.Mvcc;
using Veche.Store.Standby;

namespace Veche.Store.Tests.Standby;

/// <summary>How many revisions a standby gets at once, and which deletions become ranges.</summary>
public sealed class RevisionReaderTests : IDisposable
{
    private readonly StandbyHome _home = new();
    private readonly StoreHarness _source;

    public RevisionReaderTests() => _source = _home.Open();

    public void Dispose() => _source.Dispose();

    [Fact]
    public void Reading_ends_at_the_last_revision_or_a_limit_but_not_before_the_first()
    {
        Fill(_source, "abc", leased: "");
        int bytes = _source.Range("a").Kvs[0].CalculateSize();
        int memory = bytes + AnswerBudget.OverheadBytes;
        Assert.Equal((2, 3), (Count(last: 3), Count(last: 9)));
        Assert.Equal((1, 2, 3), (Count(maxBytes: 0), Count(maxBytes: 2 * bytes), Count(maxBytes: (2 * bytes) + 1)));
        Assert.Equal((1, 2), (Count(maxMemoryBytes: (2 * memory) - 1), Count(maxMemoryBytes: 2 * memory)));
        Assert.Equal(StandbyErrors.RevisionTooLarge(2, memory - 1), Assert.Throws<StoreException>(() => Count(maxMemoryBytes: memory - 1)).Error);
    }

    [Fact]
    public void A_record_beyond_the_limit_of_memory_is_not_parsed()
    {
        _source.Put("a", "1");
        _home.Engine.Batch.Put(KeyLayout.WriteHistory(new byte[KeyLayout.MaxHistoryLength], new Revision(2, 0), tombstone: false), [0xFF]);
        _home.Engine.Commit();
        Assert.Throws<StoreException>(() => Count(maxMemoryBytes: 1));
    }

    /// <summary>One transaction puts (+) and deletes (-) among the keys a to e. A range is shown as position:first-last/lease.</summary>
    [Theory]
    [InlineData("", 2, "-a -b -c -d", "2:c-d/0")]
    [InlineData("", 0, "-a -b +c -d -e", "0:a-b/0 1:d-e/0")]
    [InlineData("", 0, "-a -c", "0:a-a/0 0:c-c/0")]
    [InlineData("", 0, "-e +b -a -b", "0:e-e/0 1:a-a/0")]
    [InlineData("ace", 0, "-a -c -e", "0:a-e/1")]
    [InlineData("ab", 0, "-a -b -d", "0:a-b/0 0:d-d/0")]
    [InlineData("a", 0, "-a -b -d", "0:a-b/0 0:d-d/0")]
    public void Deletions_become_the_longest_ranges_that_a_standby_replays_alike(string leased, int maxPlainEvents, string steps, string ranges)
    {
        using var site = new ScriptedStandby(writes: store => Fill(store, "abcde", leased));
        site.Source.Store.MaxPlainEvents = maxPlainEvents;
        Assert.IsType<TxnResponse>(site.Source.Txn(new() { Success = { steps.Split(' ').Select(Operation) } }));
        site.Source.Put("z", "1");
        Assert.Equal("Fetch Hash Changes", site.Round());
        Assert.Equal(ranges, string.Join(' ', site.Last<StandbyStep.Fetch>().Report!.Revisions[0].DeletedRanges.Select(Show)));
        Assert.Equal(site.Source.Store.HashHistory(0, out _, out _), site.Own.Store.HashHistory(0, out _, out _));
    }

    [Fact]
    public void A_range_ends_with_its_revision()
    {
        Fill(_source, "ab", leased: "");
        _source.Delete("a");
        _source.Delete("b");
        _source.Store.MaxPlainEvents = 0;
        SourceReport report = _source.Store.Report(new() { After = 3, MaxBytes = 1000, AcceptsDeletedRanges = true });
        Assert.Equal(["0:a-a/0", "0:b-b/0"], report.Revisions.Select(static change => Show(change.DeletedRanges.Single())));
    }

    [Fact]
    public void A_fingerprint_covers_key_value_version_and_lease_of_a_put_and_the_key_of_a_deletion()
    {
        var kv = new KeyValue { Key = B("a"), Value = B("1"), Version = 1, Lease = 1 };
        KeyValue[] all = [kv, new(kv) { Key = B("b") }, new(kv) { Value = B("2") }, new(kv) { Version = 2 }, new(kv) { Lease = 2 }];
        int Distinct(Event.Types.EventType type) => all.Select(one => Fingerprint.Of([new Event { Type = type, Kv = one }])).Distinct().Count();
        Assert.Equal((5, 2), (Distinct(Event.Types.EventType.Put), Distinct(Event.Types.EventType.Delete)));
    }

    private static void Fill(StoreHarness store, string keys, string leased)
    {
        ScriptedStandby.GrantLeases(store, 1);
        store.DoAll([.. keys.Select(key => StoreHarness.PutOf($"{key}", "1", leased.Contains(key, StringComparison.Ordinal) ? 1 : 0))]);
    }

    private static RequestOp Operation(string step) =>
        step[0] == '+' ? new() { RequestPut = new() { Key = B(step[1..]) } } : new() { RequestDeleteRange = new() { Key = B(step[1..]) } };

    private static string Show(DeletedRange range) => $"{range.Position}:{(char)range.Key[0]}-{(char)range.RangeEnd[0]}/{range.Lease}";

    private int Count(long last = 4, long maxBytes = long.MaxValue, long maxMemoryBytes = long.MaxValue)
    {
        using IEngineView view = _home.Engine.OpenView();
        using var reader = new RevisionReader(view, after: 1, int.MaxValue);
        return reader.Read(last, maxBytes, maxMemoryBytes).Count;
    }
}
