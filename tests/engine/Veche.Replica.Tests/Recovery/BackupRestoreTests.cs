using Veche.Log;
using Veche.Raft;
using Veche.Replica.Forks;
using Veche.Replica.Recovery;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Recovery;

/// <summary>A restore makes a whole first member, or leaves a directory that is marked as incomplete.</summary>
public sealed class BackupRestoreTests
{
    private const ulong Source = 1;

    private static readonly LogOptions Options = new() { Identity = new LogIdentity(2, Self), InitialBase = Point(0), SegmentBytes = 16 << 10 };

    private readonly MemoryDisk _disk = new(canCrash: true);

    [Fact]
    public void State_log_and_founders_survive_a_crash_and_terms_are_skipped()
    {
        ulong incarnation = Restore(_disk, At(5));
        MemoryDisk after = _disk.Crash(static () => false);
        Assert.Null(StartCheck.Of(after, Self, asksToForce: false, isWitness: false));
        RestoredFounders founders = RestoredFounders.Read(after)!;
        Assert.Equal(Three.Voters, founders.Members);
        Assert.Equal(((ulong)founders.Tag << 32) | 0x12, incarnation);

        LogRecovery recovery = WriteAheadLog.Open(after, Options);
        recovery.Log.Dispose();
        Assert.Equal((Point(5), new HardState(1_000_001, MemberId.None)), (recovery.Start.Base, recovery.Start.HardState));
        using Stream image = SnapshotStore.Open(after, Options.Identity).OpenRead(At(5));
        Assert.Equal((7, -1), (image.ReadByte(), image.ReadByte()));
    }

    [Fact]
    public void The_tag_depends_on_the_backups_cluster_index_and_term() => Assert.Distinct(new List<ulong>
    {
        Restore(new MemoryDisk(), At(5)),
        Restore(new MemoryDisk(), At(6)),
        Restore(new MemoryDisk(), new LogPosition(5, 2)),
        Restore(new MemoryDisk(), At(5), source: 3),
    });

    [Fact]
    public void A_restored_history_begins_with_the_identity_of_its_backup()
    {
        Assert.Equal(HistoryRelation.Same, RestoredFrom(Source).RelationTo(RestoredFrom(Source)));
        Assert.Equal(HistoryRelation.Forked, RestoredFrom(Source).RelationTo(RestoredFrom(3)));

        static History RestoredFrom(ulong source)
        {
            var disk = new MemoryDisk(canCrash: true);
            Restore(disk, At(5), source: source);
            return new History(LineageFile.Read(disk.Crash(static () => false)), 5);
        }
    }

    [Fact]
    public void It_needs_first_members_with_data_and_a_new_cluster_id()
    {
        Assert.Equal(RestoreRefusal.NotFirstMembers, Check(Configuration.Empty, Source));
        Assert.Equal(RestoreRefusal.NotFirstMembers, Check(Three.WithWitnesses([Third]), Source));
        Assert.Equal(RestoreRefusal.SameClusterId, Check(Three, Options.Identity.ClusterId));

        RestoreRefusal? Check(Configuration members, ulong source) =>
            new BackupRestore(_disk, Options with { InitialBase = new SnapshotPoint(At(0), members) }, source).Check();
    }

    [Fact]
    public void Any_file_of_a_member_stops_it_and_an_applications_file_does_not()
    {
        Restore(_disk, At(5));
        Assert.All(_disk.List().Except(["restored", "wal-spare", "lineage"]), static name => Assert.Equal(RestoreRefusal.HoldsMember, CheckWith(name)));
        Assert.Null(CheckWith("notes"));

        static RestoreRefusal? CheckWith(string name)
        {
            var disk = new MemoryDisk();
            disk.Replace(name, []);
            return new BackupRestore(disk, Options, Source).Check();
        }
    }

    [Fact]
    public void A_member_does_not_start_after_a_crash_in_a_restore()
    {
        new RestoredFounders(7, Three.Voters).Begin(_disk);
        Assert.Equal(StartRefusal.RestoreIncomplete, StartCheck.Of(_disk.Crash(static () => false), Self, asksToForce: false, isWitness: false));
    }

    [Fact]
    public void A_restore_replaces_all_of_an_incomplete_one()
    {
        Restore(_disk, At(9));
        _disk.Delete("restored");
        Array.ForEach(["restoring", "lineage", "notes"], name => _disk.Replace(name, new byte[100]));
        Restore(_disk, At(5));
        Assert.Equal(Three.Voters, RestoredFounders.Read(_disk)!.Members);
        Assert.Equal(Point(5), Assert.Single(SnapshotStore.Open(_disk, Options.Identity).List()));
        Assert.Equal([5], LineageFile.Read(_disk).FirstIndexes);
        Assert.True(_disk.Exists("notes"));
        using WriteAheadLog log = WriteAheadLog.Open(_disk, Options).Log;
        Assert.Equal(At(5), log.Last);
    }

    [Fact]
    public void A_list_of_founders_that_ends_in_an_id_is_damaged()
    {
        _disk.Replace("restored", new byte[11]);
        Assert.Throws<InvalidDataException>(() => RestoredFounders.Read(_disk));
    }

    [Theory]
    [InlineData(1, 1, true)]
    [InlineData(0, 1, false)]
    [InlineData(1, 0, false)]
    public void A_restored_log_begins_behind_an_entry_and_not_before_its_term(long index, long term, bool isValid) => Assert.Equal(
        isValid ? null : typeof(ArgumentOutOfRangeException),
        Record.Exception(() => RestoredLog.Begin(_disk, Options with { InitialBase = Point(index) }, term))?.GetType());

    private static ulong Restore(MemoryDisk disk, LogPosition position, ulong source = Source)
    {
        new BackupRestore(disk, Options, source)
            .Run(position, new MemoryStream([7]), random: 0x11, incarnation => disk.Replace("incarnation", BitConverter.GetBytes(incarnation)));
        return BitConverter.ToUInt64(disk.ReadAll("incarnation"));
    }
}
