using Veche.Store.Backups;
using Veche.Store.Mvcc;
using Veche.Store.Standby;
using Veche.Store.Tests.Auth;

namespace Veche.Store.Tests.Standby;

/// <summary>From a snapshot to the commands that load it.</summary>
public sealed class StandbyCopyTests
{
    [Fact]
    public void Users_and_roles_are_read_whole()
    {
        using StoreHarness source = AuthCommands.Enabled();
        Assert.Equal(KeyValueStore.UsersOf(source.Store.Auth), StandbyCopy.ReadUsers(StandbySnapshots.Of(source.Store)));
    }

    [Theory]
    [InlineData("authEnabled", "00")]
    [InlineData("authRevision", "01")]
    [InlineData("unknown", "0000000000000009")]
    public void Other_records_neither_turn_authentication_on_nor_set_its_revision(string key, string value) =>
        Assert.Equal(0, StandbyCopy.ReadUsers(StandbySnapshots.Of((EtcdBuckets.Auth, key, Convert.FromHexString(value)))).CalculateSize());

    [Theory]
    [InlineData(7, 5)]
    [InlineData(5, 7)]
    public void The_later_of_the_finished_and_the_scheduled_compaction_counts(long finished, long scheduled)
    {
        static byte[] Encode(long main) => KeyLayout.WriteHistory(new byte[KeyLayout.MaxHistoryLength], new Revision(main, 0), tombstone: false)[1..].ToArray();
        BackupFile snapshot = StandbySnapshots.Of(
            (EtcdBuckets.MetaBucket, "finishedCompactRev", Encode(finished)), (EtcdBuckets.MetaBucket, "scheduledCompactRev", Encode(scheduled)));
        Assert.True(new StandbyCopy(snapshot, 100).End([]) is { Revision: 7, CompactRevision: 7 });
    }

    /// <summary>Each of the four leases takes 12 bytes.</summary>
    [Theory]
    [InlineData(24, "0+2 2+2")]
    [InlineData(25, "0+3 3+1")]
    public void A_load_ends_with_the_record_that_fills_it(int maxBytes, string loads)
    {
        BackupFile snapshot = StandbySnapshots.Of(
            [.. Enumerable.Range(1, 4).Select(static id => (EtcdBuckets.Leases, $"{id:D8}", new byte[] { 8, (byte)id, 16, 10 }))]);
        var copy = new StandbyCopy(snapshot, maxBytes);
        Assert.Equal(loads, string.Join(' ', copy.Loads().Select(static load => $"{load.Offset}+{load.Leases.Count}")));
        Assert.Equal((48, 4), (copy.ReadBytes, copy.End([]).Records));
    }
}
