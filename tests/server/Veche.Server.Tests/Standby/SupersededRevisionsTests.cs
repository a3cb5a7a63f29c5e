using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Raft;
using Veche.Replica;
using Veche.Server.Audit;
using Veche.Server.Semantics;
using Veche.Server.Writes;
using Veche.Store;

namespace Veche.Server.Tests.Standby;

/// <summary>The rollback file of a superseded primary. It shares revision 3 with the new one.</summary>
public sealed class SupersededRevisionsTests : IDisposable
{
    private const long Fork = 3;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-superseded-").FullName;
    private readonly KeyValueStore _store = KeyValueStore.Open(new StoreOptions());

    public SupersededRevisionsTests()
    {
        Put("a", "shared");
        Put("b", "shared");
        Put("a", "overwritten");
        Do(new Command { DeleteRange = new DeleteRangeRequest { Key = B("b") } });
        Put("a", "last");
    }

    private string Rollbacks => Path.Combine(_directory, "rollback");

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public void A_file_of_many_chunks_is_whole_and_is_written_once_although_a_crash_repeats_the_command()
    {
        string large = new('x', 700_000);
        Enumerable.Range(0, 4).ToList().ForEach(i => Put($"large{i}", large));
        Keep(CancellationToken.None);
        Keep(CancellationToken.None);
        IReadOnlyList<RollbackRecord> records = RollbackRecord.ReadFile(Assert.Single(Directory.GetFiles(Rollbacks, "*.jsonl")));
        Assert.Equal([4, 5, 6, 7, 8, 9, 10], records.Select(static record => record.Index));
        Assert.Equal([2, 3, 2, 0, 0, 0, 0], records.Select(static record => record.ModRevision));
        Assert.Equal(large, records[^1].Value);
    }

    [Fact]
    public void The_limit_on_rollback_files_spares_those_of_committed_writes()
    {
        Keep(CancellationToken.None);
        string committed = Assert.Single(Directory.GetFiles(Rollbacks, "*.jsonl"));
        string uncommitted = Path.Combine(Rollbacks, "90000101T000000000Z-term2-index5.jsonl");
        using (FileStream sparse = File.Create(uncommitted))
        {
            sparse.SetLength(300 << 20);
        }

        RollbackDirectory.Write(Rollbacks, DateTimeOffset.MaxValue, "-term3-index9", static _ => { });
        Assert.Equal((true, false), (File.Exists(committed), File.Exists(uncommitted)));
    }

    [Fact]
    public void The_limit_on_rollback_files_takes_the_oldest_whatever_the_clock_said()
    {
        string older = RollbackDirectory.Write(Rollbacks, DateTimeOffset.MaxValue, "-term9-index5", static _ => { });
        string newer = RollbackDirectory.Write(Rollbacks, DateTimeOffset.UnixEpoch, "-term10-index7", static _ => { });
        foreach (string path in new[] { older, newer })
        {
            using FileStream sparse = File.Create(path);
            sparse.SetLength(150 << 20);
        }

        RollbackDirectory.Write(Rollbacks, DateTimeOffset.UnixEpoch, "-term11-index9", static _ => { });
        Assert.Equal((false, true), (File.Exists(older), File.Exists(newer)));
    }

    /// <summary>A new copy saves all revisions. No key existed before them, so reapply can write those that the source lacks.</summary>
    [Theory]
    [InlineData(Fork, null)]
    [InlineData(KeyValueStore.FirstRevision, 0L)]
    public void Revisions_that_a_compaction_has_removed_are_named_and_nothing_is_guessed(long fork, long? modRevision)
    {
        Do(new Command { Compact = new CompactionRequest { Revision = 6 } });
        while (_store.NeedsTidying)
        {
            _store.Tidy();
        }

        Keep(CancellationToken.None, fork);
        IReadOnlyList<RollbackRecord> records = RollbackRecord.ReadFile(Assert.Single(Directory.GetFiles(Rollbacks, "*.jsonl")));
        Assert.Equal(["compacted", "put"], records.Select(static record => record.Kind));
        Assert.StartsWith($"revisions {fork + 1} to 6 were compacted", records[0].Value, StringComparison.Ordinal);
        Assert.Equal(("last", modRevision), (records[1].Value, records[1].ModRevision));
    }

    [Fact]
    public void Nothing_is_dropped_while_the_file_cannot_be_written()
    {
        File.WriteAllText(Rollbacks, "in the way of the directory");
        _store.RollingBack = _ => Keep(new CancellationToken(canceled: true));
        Do(new Command { Standby = new() { Follow = new() { Source = new RemoteCluster(), IsSuperseded = true, RollbackAfter = Fork } } });
        Assert.Throws<IOException>(() => Do(new Command { Standby = new() { Generation = 1, BeginCopy = new() } }));
        Assert.Equal((6, ClusterRole.Fenced), (_store.CurrentRevision, _store.Standby.Role));
    }

    [Fact]
    public void The_audit_trail_tells_replicated_changes_by_their_revisions_and_no_value_or_password()
    {
        var changes = new StandbyCommand.Types.Changes
        {
            After = 7,
            Revisions = { new RevisionChange { Events = { new Event { Kv = new KeyValue { Key = B("k"), Value = B("secret") } } } } },
            Users = new SourceUsers { Users = { new User { Name = B("root"), Password = B("hash") } } },
        };
        byte[] command = new Command { Standby = new StandbyCommand { Changes = changes } }.ToByteArray();
        Assert.Equal(
            """{"index":1,"term":1,"kind":"standby","asked_at":"1","action":"changes","after_revision":7,"revisions":1,"replaces_users":true}""",
            AuditText.Of(new Entry(1, 1, EntryKind.Command, CommandHeader.Wrap(new MemberId(1), 1, command))));
    }

    private void Keep(CancellationToken stopping, long fork = Fork) =>
        new SupersededRevisions(Rollbacks, 0xA, _store, new ServerLog(NullLogger.Instance), TimeProvider.System).Keep(fork, stopping);

    private void Put(string key, string value) => Do(new Command { Put = new PutRequest { Key = B(key), Value = B(value) } });

    private void Do(Command command)
    {
        var batch = new ApplyBatch();
        batch.Add(new Committed(new LogPosition(_store.Applied.Index + 1, 1), EntryKind.Command, command.ToByteArray(), WantsResult: false));
        _store.Apply(batch);
    }
}
