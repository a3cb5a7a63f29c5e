using Google.Protobuf;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Standby;

namespace Veche.Store.Tests.Integrity;

/// <summary>Which records a check hashes, and where its slice ends.</summary>
public sealed class StateCheckSliceTests : IDisposable
{
    private readonly StandbyHome _home = new();
    private readonly StoreHarness _store;

    public StateCheckSliceTests() => _store = _home.Open();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Exactly_the_versions_that_a_compaction_keeps_are_hashed()
    {
        _store.DoAll([.. "aabc".Select(static key => StoreHarness.PutOf($"{key}", "1"))]);
        _store.Compact(_store.Delete("b").Header.Revision);
        _store.Put("a", "2");
        _store.Delete("a");
        List<byte[]> keys = [];
        for (ByteString next = Next(ByteString.Empty, 1); !next.IsEmpty; next = Next(next, 1))
        {
            keys.Add(next.Span[..^1].ToArray());
        }

        Assert.Equal([3, 5, 7, 8], keys.Where(static key => key[0] == KeyLayout.History).Select(static key => Revision.Read(key.AsSpan(1), out _).Main));
        Assert.Equal([3, 7, 8, 5], keys.Where(static key => key[0] == KeyLayout.Index).Select(static key => KeyLayout.ReadIndexRevision(key).Main));
    }

    [Fact]
    public void A_slice_ends_with_the_record_that_fills_it()
    {
        ScriptedStandby.PutTwoKeys(_store);
        int bytes = 2 + _home.Engine.Get("ca"u8)!.Length;
        Assert.Equal((B("ca\0"), B("cb\0")), (Next(ByteString.Empty, bytes), Next(ByteString.Empty, bytes + 1)));
    }

    [Fact]
    public void A_compacted_version_that_has_lost_its_index_entry_is_skipped()
    {
        _store.Compact(_store.Put("a", "1").Header.Revision);
        _home.Engine.Batch.Delete(KeyLayout.WriteIndex(new byte[KeyLayout.MaxIndexLength(1)], "a"u8, new Revision(2, 0)));
        _home.Engine.Commit();
        Assert.Empty(Next(ByteString.CopyFrom(KeyLayout.History), 1));
    }

    private ByteString Next(ByteString from, long maxBytes)
    {
        Api.Commands.StateHash.Types.Report? report = null;
        _store.Store.StateChecked = check =>
        {
            using (check)
            {
                report = check.Compute(member: 7, state: 8);
            }
        };
        _store.Do(new() { StateHash = new() { Check = new() { From = from, MaxBytes = maxBytes } } });
        Assert.Equal((_store.Store.AppliedIndex, 7UL, 8UL), (report!.Index, report.Member, report.State));
        return report.Next;
    }
}
