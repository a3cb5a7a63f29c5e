using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store.Standby;
using Veche.Store.Tests.Cost;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Standby;

/// <summary>A standby gets the deletions of a large revision as ranges, and has its source's history all the same.</summary>
public sealed class LargeRevisionTests : IDisposable
{
    private readonly List<Site> _sites = [];
    private readonly Site _source;
    private readonly Site _standby;

    public LargeRevisionTests()
    {
        _source = new Site(_sites, new StoreHarness(KeyValueStore.Open(new StoreOptions { MaxAnswerBytes = 100_000 })));
        _standby = new Site(_sites);
        Assert.Null(_standby.Follow(_source));
        _standby.Run();
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 12)];

    public void Dispose() => _sites.ForEach(static site => site.Dispose());

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Generated_revisions_come_out_the_same(int seed)
    {
        var random = new Random(seed);
        _source.Store.MaxPlainEvents = seed % 3;
        _standby.Store.MaxHeldBytes = seed % 4 * 3000;
        for (int i = 0; i < 200; i++)
        {
            _source.Harness.Do(ShortcutTests.MakeCommand(random, _source.Store.CurrentRevision));

            // Single deletions that look like a range or a lease, with puts between them.
            IEnumerable<string> keys = Enumerable.Range(0, 6).Select(_ => $"a{(char)random.Next(6)}");
            _source.Harness.Txn(new TxnRequest { Success = { keys.Select(key => PutOrDelete(random, key)) } });
        }

        SourceReport all = _source.Store.Report(new FetchRequest { After = 1, MaxBytes = int.MaxValue, AcceptsDeletedRanges = true });
        Assert.Contains(all.Revisions, static change => change.DeletedRanges.Count > 1);
        foreach (RevisionChange[] revisions in all.Revisions.Chunk(seed))
        {
            Assert.Null(Apply(revisions));
        }

        AssertFollows();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deletion_or_revocation_is_one_range_however_many_keys_it_has(bool isRevocation)
    {
        DeleteMany(5000, isRevocation);
        var request = new FetchRequest { After = _standby.Store.CurrentRevision };
        Assert.Equal(StoreErrorCode.ResourceExhausted, Assert.Throws<StoreException>(() => _source.Store.ReportWithinLimit(request)).Error.Code);
        Assert.Single(_source.Store.ReportWithinLimit(new FetchRequest { After = request.After - 1, MaxBytes = 1 << 20 }).Revisions);

        request.AcceptsDeletedRanges = true;
        RevisionChange change = Assert.Single(_source.Store.ReportWithinLimit(request).Revisions);
        Assert.Equal((_source.Store.MaxPlainEvents, 1), (change.Events.Count, change.DeletedRanges.Count));
        AssertFollows();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Ranges_are_sent_only_to_a_standby_that_accepts_them(bool accepts)
    {
        _source.Store.MaxPlainEvents = 0;
        DeleteMany(10, isRevocation: false);
        SourceReport report = _source.Store.Report(new FetchRequest { After = _standby.Store.CurrentRevision, AcceptsDeletedRanges = accepts });
        Assert.Equal(accepts ? 1 : 0, Assert.Single(report.Revisions).DeletedRanges.Count);
    }

    [Fact]
    public void A_range_with_other_keys_is_refused_and_deletes_nothing()
    {
        _source.Store.MaxPlainEvents = 2;
        DeleteMany(10, isRevocation: true);
        RevisionChange change = _source.Store.Report(new FetchRequest { After = _standby.Store.CurrentRevision, AcceptsDeletedRanges = true }).Revisions[0];
        change.DeletedRanges[0].Lease = 0;
        Assert.Equal(StandbyErrors.Diverged, Apply([change]));
        Assert.Equal(10, _standby.Store.Keys);
    }

    private static RequestOp PutOrDelete(Random random, string key) => random.Next(2) == 0
        ? new RequestOp { RequestPut = PutOf(key, "x", random.Next(2)).Put }
        : new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = B(key) } };

    private StoreError? Apply(RevisionChange[] revisions) =>
        _standby.Do(new StandbyCommand { Changes = new() { After = _standby.Store.CurrentRevision, Revisions = { revisions } } });

    /// <summary>Every second key has the lease. The standby has all but the deletion.</summary>
    private void DeleteMany(int keys, bool isRevocation)
    {
        _source.Harness.Do(new Command { LeaseGrant = new LeaseGrantRequest { ID = 1, TTL = 60 } });
        foreach (int[] some in Enumerable.Range(0, keys).Chunk(100))
        {
            _source.Harness.Txn(new TxnRequest { Success = { some.Select(static i => new RequestOp { RequestPut = PutOf($"k{i:D4}", "x", lease: i % 2).Put }) } });
        }

        _standby.Run();
        _source.Harness.Do(isRevocation ? new Command { LeaseRevoke = new() { ID = 1 } } : new Command { DeleteRange = new() { Key = B("k"), RangeEnd = B("l") } });
    }

    private void AssertFollows()
    {
        _standby.Run();
        Assert.Null(_standby.Driver.Problem);
        Assert.Equal(_source.Store.HashHistory(0, out _, out _), _standby.Store.HashHistory(0, out _, out _));
        Assert.Equal(_source.Store.Keys, _standby.Store.Keys);
        Assert.Equal(_source.Store.KeysOf(1), _standby.Store.KeysOf(1));
    }
}
