using System.Numerics;
using System.Security.Cryptography;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Auth;
using Veche.Store.Backups;
using Veche.Store.Engine;
using Veche.Store.Leases;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.Backups.BackupHarness;

namespace Veche.Store.Tests.Backups;

/// <summary>The records of a store and the buckets of etcd's database, each made of the other.</summary>
public sealed class BackupContentTests
{
    private static readonly byte[] Older = new KeyValue { Key = B("a"), ModRevision = 2, Lease = 8 }.ToByteArray();
    private static readonly byte[] Newer = new KeyValue { Key = B("a"), ModRevision = 6, Lease = 7 }.ToByteArray();

    private static readonly (byte[] Key, byte[] Value)[] Records =
    [
        (KeyValueStore.AlarmKey(AlarmType.Nospace, 4), []),
        (KeyValueStore.AlarmKey(AlarmType.Corrupt, 3), []),
        (AuthKeys.State, AuthKeys.EncodeState(isEnabled: true, 5)),
        (AuthKeys.Role("q"), [1]),
        (AuthKeys.Role("r"), [2]),
        (AuthKeys.User("u"), [3]),
        ([KeyLayout.History, .. RevisionKey(2)], Older),
        ([KeyLayout.History, .. RevisionKey(6)], Newer),
        LeaseOf(new LeaseRecord(7, 60, 60)),
        LeaseOf(new LeaseRecord(8, 60, 59)),
    ];

    private static readonly (string Bucket, byte[] Key, byte[] Value)[] Database =
    [
        ("alarm", [8, 3, 16, 2], []),
        ("alarm", [8, 4, 16, 1], []),
        ("auth", Bytes("authEnabled"), [1]),
        ("auth", Bytes("authRevision"), BigEndian(5)),
        ("authRoles", Bytes("q"), [1]),
        ("authRoles", Bytes("r"), [2]),
        ("authUsers", Bytes("u"), [3]),
        ("cluster", Bytes("clusterVersion"), Bytes("3.5.0")),
        ("key", RevisionKey(2), Older),
        ("key", RevisionKey(6), Newer),
        ("lease", BigEndian(7), [8, 7, 16, 60]),
        ("lease", BigEndian(8), [8, 8, 16, 60, 24, 59]),
        ("members", Bytes("1a"), Bytes("""{"id":26,"peerURLs":["p","q"],"name":"n","clientURLs":["c"]}""")),
        ("meta", Bytes("consistent_index"), BigEndian(9)),
        ("meta", Bytes("finishedCompactRev"), RevisionKey(3)),
        ("meta", Bytes("scheduledCompactRev"), RevisionKey(4)),
    ];

    [Fact]
    public void A_backup_has_the_buckets_and_the_hashes_of_etcd()
    {
        using var engine = new MemoryEngine();
        var member = new MemberAttributes { Id = 26, Name = "n", PeerUrls = { "p", "q" }, ClientUrls = { "c" } };
        Fill(engine, [.. Records, (KeyLayout.MemberKey(26), member.ToByteArray())]);
        using var backup = new StoreBackup(engine.OpenView(), new BackupState(9, 6, 4, 3), "3.5.0");
        BackupFile file = OpenFile(Written(backup.WriteTo));

        Assert.Equal(
            Database.Select(static pair => (pair.Bucket, Convert.ToHexString(pair.Key), Convert.ToHexString(pair.Value))),
            file.Database.Buckets.SelectMany(
                file.Database.Read, static (bucket, pair) => (bucket, Convert.ToHexString(pair.Key.Span), Convert.ToHexString(pair.Value.Span))));
        Assert.Equal(new BackupSummary(HashWithout(key: []), 6, Database.Length, backup.SizeBytes), file.Summarize());
        Assert.Equal(HashWithout(Bytes("consistent_index")), backup.Hash());
        Assert.Equal(9, file.ReadAppliedIndex());
        Assert.Equal(Database.Single(static pair => pair.Bucket == "members").Value, Assert.Single(file.ReadMembers()).ToArray());
    }

    [Fact]
    public void An_import_has_all_but_the_members_and_derives_keys_and_leases_from_the_newest_versions()
    {
        using var engine = new MemoryEngine();
        new BackupImport(engine).Run(OpenFile(FileOf(Database)), bumpRevision: 0);
        Assert.Equal(
            Hex([.. Records, ([KeyLayout.Current, (byte)'a'], Newer), ([.. KeyLayout.AttachmentPrefix(7), (byte)'a'], [])]),
            Hex(PairsOf(engine).Where(static pair => pair.Key[0] != KeyLayout.Index)));
    }

    [Theory]
    [InlineData("finishedCompactRev", 4, 6, 4, 4)]
    [InlineData("finishedCompactRev", 7, 7, 7, 7)]
    [InlineData("scheduledCompactRev", 4, 6, 4, 0)]
    [InlineData("scheduledCompactRev", 7, 7, 7, 0)]
    [InlineData("other", 7, 6, 0, 0)]
    public void The_revision_is_that_of_the_last_version_or_of_a_later_compaction(string key, byte value, long revision, long compacted, long reclaimed)
    {
        using var engine = new MemoryEngine();
        BackupFile file = OpenFile(FileOf(("key", RevisionKey(6), Newer), ("meta", Bytes(key), RevisionKey(value))));
        var import = new BackupImport(engine);
        import.Run(file, bumpRevision: 0);
        Assert.Equal((revision, revision, compacted, reclaimed), (file.ReadRevision(), import.Revision, import.CompactRevision, import.ReclaimedRevision));
    }

    [Fact]
    public void Unknown_records_numbers_of_another_length_and_skipped_alarms_are_left_out()
    {
        using var engine = new MemoryEngine();
        BackupFile file = OpenFile(FileOf(
            Database[0],
            ("auth", Bytes("authRevision"), [1]),
            ("auth", Bytes("other"), BigEndian(1)),
            ("meta", Bytes("consistent_index"), [1]),
            ("meta", Bytes("term"), BigEndian(1))));
        file.SkipsAlarm = static alarm => alarm.MemberID == 3;
        new BackupImport(engine).Run(file, bumpRevision: 0);
        Assert.Empty(PairsOf(engine));
        Assert.Equal((0L, 1L), (file.ReadAppliedIndex(), file.ReadRevision()));
    }

    [Fact]
    public void An_unknown_field_of_a_lease_is_skipped() => Assert.Equal(new LeaseRecord(7, 60, 60), EtcdLease.Decode([8, 7, 32, 8, 16, 60]));

    [Theory]
    [InlineData("key", 16, 0)]
    [InlineData("key", 19, 0)]
    [InlineData("key", 17, 1)]
    [InlineData("lease", 8, 1)]
    [InlineData("alarm", 1, 0)]
    public void A_pair_that_cannot_be_decoded_is_damage(string bucket, int keyBytes, int valueBytes) =>
        Assert.Throws<InvalidDataException>(() => Restore(OpenFile(FileOf((bucket, new byte[keyBytes], new byte[valueBytes])))));

    [Fact]
    public void The_hash_behind_a_database_is_recognized_and_checked_on_request()
    {
        byte[] database = FileOf(Database);
        byte[] wrong = [.. database, .. new byte[32]];
        BackupFile file = BackupFile.Open(new MemoryStream([.. database, .. SHA256.HashData(database)]), checkHash: true);
        Assert.Equal((database.LongLength, true, true, false), (file.DatabaseBytes, file.HasHash, OpenFile(wrong).HasHash, OpenFile(database).HasHash));
        Assert.Throws<InvalidDataException>(() => BackupFile.Open(new MemoryStream(wrong), checkHash: true));
    }

    [Fact]
    public void A_file_that_shrinks_while_it_is_hashed_is_damaged()
    {
        int reads = 0;
        ObservedStream? file = null;
        file = new ObservedStream(new byte[(128 << 10) + 32], _ =>
        {
            Assert.InRange(++reads, 1, 2);
            file!.SetLength(0);
        });
        Assert.Throws<InvalidDataException>(() => BackupFile.Open(file, checkHash: true));
    }

    private static (byte[] Key, byte[] Value) LeaseOf(LeaseRecord lease)
    {
        byte[] times = new byte[LeaseKeys.ValueLength];
        LeaseKeys.Encode(lease, times);
        return ([KeyLayout.Lease, .. BigEndian((byte)lease.Id)], times);
    }

    private static uint HashWithout(byte[] key)
    {
        List<byte> bytes = [];
        foreach (string bucket in (string[])["alarm", "auth", "authRoles", "authUsers", "cluster", "key", "lease", "members", "members_removed", "meta"])
        {
            bytes.AddRange(Bytes(bucket));
            bytes.AddRange(Database.Where(pair => pair.Bucket == bucket && !pair.Key.SequenceEqual(key)).SelectMany(pair => pair.Key.Concat(pair.Value)));
        }

        return ~bytes.Aggregate(uint.MaxValue, static (crc, next) => BitOperations.Crc32C(crc, next));
    }
}
