using System.Globalization;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Time.Testing;
using Veche.Embedding.Sqlite;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>The results that a SQLite state keeps for retries, and the files that it opens.</summary>
public sealed class CheckpointTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-sqlite-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Retries_get_the_same_outcomes_as_at_a_member_that_never_restarts()
    {
        var random = new Random(1);
        using var steady = new Shop(Path.Combine(_directory, "steady"), new ShopRelease());
        HashSet<CommandStatus> seen = [];
        for (int round = 0; round < 12; round++)
        {
            using var restarted = new Shop(_directory, new ShopRelease());
            for (int i = 0; i < 1100; i++)
            {
                int sequence = random.Next(3);
                var id = new RequestId(RequestId.SessionAt(1 + random.Next(4000), 0), sequence, random.Next(sequence + 1));
                ICommand command = random.Next(10) == 0 ? new Custom() : new Sql("SELECT $1", new string('x', random.Next(400)));
                CommandOutcome expected = Apply(steady, command, id);
                Assert.Equal(expected, Apply(restarted, command, id));
                seen.Add(expected.Status);
            }

            restarted.Flush();
        }

        Assert.Equal(4, seen.Count);
    }

    /// <summary>The Raft log is cut at the durable index. A read commits without a sync, and leaves the flush nothing to write.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void What_a_flush_calls_durable_survives_a_power_loss(bool isReadBefore)
    {
        using var directory = new SyncedDirectory();
        using var shop = new Shop(directory.PathOf(string.Empty), new ShopRelease());
        Apply(shop, new Sql("SELECT 1"), new RequestId(RequestId.SessionAt(1, 0)));
        if (isReadBefore)
        {
            shop.Ask("SELECT 1");
        }

        shop.Flush();
        Assert.Equal(shop.Applied.Index, shop.DurableIndex);
        Assert.True(directory.IsDurable("state.db-wal"));
    }

    [Fact]
    public void A_commit_writes_its_own_results_and_the_table_stays_bounded()
    {
        using var shop = new Shop(_directory, new ShopRelease());
        int Bytes(string sql) => int.Parse(shop.Ask(sql)!, CultureInfo.InvariantCulture);
        int large = 0;
        for (int request = 1; request <= 8000; request++)
        {
            Apply(shop, new Sql("SELECT hex(zeroblob(200))"), new RequestId(RequestId.SessionAt(request, 0)));
            large += request % 20 == 0 && Bytes("SELECT length(bytes) FROM veche_checkpoint ORDER BY id DESC") > 10_000 ? 1 : 0;
        }

        Assert.InRange(large, 1, 4);
        Assert.InRange(Bytes("SELECT sum(length(bytes)) FROM veche_checkpoint"), 1, 2 * 3000 * 450);
    }

    [Fact]
    public void A_large_image_is_not_silent_while_it_is_copied_and_ignores_commits_meanwhile()
    {
        using var source = new Shop(Path.Combine(_directory, "source"), new ShopRelease());
        Run(source, "INSERT INTO stamps VALUES (1, zeroblob(35000000))");
        using IStateImage image = source.Capture();
        using var sent = new WatchedStream(() => Run(source, "REPLACE INTO stamps (rowid, at, dice) VALUES (2, 2, 2)"), minBytes: 256 << 10);
        image.WriteTo(sent);
        sent.Position = 0;

        using var target = new Shop(_directory, new ShopRelease());
        target.Restore(sent, image.Applied);
        const string Size = "SELECT sum(length(dice)) FROM stamps";
        Assert.Equal(("35000001", "35000000"), (source.Ask(Size), target.Ask(Size)));
    }

    [Fact]
    public void An_image_holds_no_commit_while_its_receiver_reads()
    {
        using Shop shop = Filled(_directory);
        using IStateImage image = shop.Capture();
        Run(shop, "INSERT INTO stamps VALUES (1, zeroblob(34000000))");
        bool mayEmptyLog = shop.Wal.IsExceeded;
        Assert.False(mayEmptyLog);
        image.WriteTo(new WatchedStream(() => mayEmptyLog = shop.Wal.IsExceeded, minBytes: 4096));
        Assert.True(mayEmptyLog);
    }

    [Fact]
    public async Task Overlapping_reads_of_any_length_are_waited_for()
    {
        using FileStream file = File.Create(Path.Combine(_directory, "wal"));
        var time = new FakeTimeProvider();
        var wal = new WalLimit(file.Name) { Time = time, Patience = TimeSpan.Zero };
        void Resize(long bytes)
        {
            file.SetLength(bytes);
            wal.Measure();
        }

        long first = wal.BeginRead(isImage: false);
        time.Advance(TimeSpan.FromHours(1));
        long second = wal.BeginRead(isImage: false);
        wal.EndRead(isImage: false, first);
        Resize(WalLimit.MaxBytes + 1);
        Task third = Task.Run(() => wal.Enforce(() => Resize(0)));
        await UntilAsync(() => wal.IsWaiting || third.IsCompleted);
        wal.EndRead(isImage: false, second);
        await third;
        Assert.Equal(0, wal.Bytes);
    }

    [Fact]
    public void A_damaged_image_is_recognized_when_it_is_loaded()
    {
        string source = Path.Combine(_directory, "source");
        Filled(source).Dispose();
        Damage.IndexEntry.Inflict(Path.Combine(source, "state.db"));
        byte[] file = File.ReadAllBytes(Path.Combine(source, "state.db"));
        using var shop = new Shop(_directory, new ShopRelease());
        shop.Restore(new MemoryStream([.. "vechesq1"u8, .. BitConverter.GetBytes(file.LongLength), .. file]), new LogPosition(9, 1));
        Assert.Contains("missing from index", shop.Damage, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unreadable_file_is_kept_and_counts_as_damage_until_it_is_replaced()
    {
        Filled(_directory).Dispose();
        Damage.Header.Inflict(Path.Combine(_directory, "state.db"));
        new Shop(_directory, new ShopRelease()).Dispose();
        using (Shop restarted = new(_directory, new ShopRelease()), other = Filled(Path.Combine(_directory, "other")))
        {
            Assert.NotNull(restarted.Damage);
            using IStateImage image = other.Capture();
            var sent = new MemoryStream();
            image.WriteTo(sent);
            restarted.Restore(new MemoryStream(sent.ToArray()), image.Applied);
        }

        using var repaired = new Shop(_directory, new ShopRelease());
        Assert.Equal((null, "a", true), (repaired.Damage, repaired.Names(), File.Exists(Path.Combine(_directory, "state.db.damaged"))));
    }

    [Theory]
    [InlineData("body")]
    [InlineData("body, content = ''")]
    [InlineData("body, content = '', detail = none")]
    public void A_full_text_index_is_compared_by_its_words_and_not_its_segments(string definition)
    {
        var release = new ShopRelease(ShopRelease.First.Replace("fts5(body)", $"fts5({definition})", StringComparison.Ordinal));
        Dictionary<string, ulong> PartsAfter(string sql)
        {
            using var shop = new Shop(_directory, release);
            Run(shop, sql);
            return PartsOf(shop);
        }

        PartsAfter("INSERT INTO notes VALUES ('red apple')");
        Dictionary<string, ulong> intact = PartsAfter("INSERT INTO notes VALUES ('red pear')");
        Assert.Equal(intact, PartsAfter("INSERT INTO notes (notes) VALUES ('optimize')"));
        Damage.FullTextWord.Inflict(Path.Combine(_directory, "state.db"));
        Assert.NotEqual(intact, PartsAfter("SELECT 1"));
    }

    [Fact]
    public void A_comparison_does_not_depend_on_what_a_member_has_read_before()
    {
        using Shop searched = Filled(_directory), other = Filled(Path.Combine(_directory, "other"));
        using (searched.PinForRead())
        {
            searched.Ask("SELECT body FROM notes('apple')");
        }

        Array.ForEach([searched, other], static shop => Run(shop, "INSERT INTO notes VALUES ('red pear')"));
        Assert.Equal(PartsOf(other), PartsOf(searched));
    }

    [Fact]
    public void A_damaged_full_text_index_is_not_copied_and_can_be_rebuilt()
    {
        Filled(_directory).Dispose();
        Damage.FullTextWord.Inflict(Path.Combine(_directory, "state.db"));
        using var shop = new Shop(_directory, new ShopRelease());
        using IStateImage damaged = shop.Capture();
        Assert.Throws<IOException>(() => damaged.WriteTo(Stream.Null));
        Run(shop, "INSERT INTO notes (notes) VALUES ('rebuild')");
        using IStateImage rebuilt = shop.Capture();
        rebuilt.WriteTo(Stream.Null);
        Assert.Null(shop.Damage);
    }

    [Fact]
    public void The_database_and_its_images_are_private_in_a_folder_that_is_open()
    {
        DirectoryInfo open = Directory.CreateDirectory(Path.Combine(_directory, "open"));
        using var shop = new Shop(open.FullName, new ShopRelease());
        using (IStateImage image = shop.Capture())
        {
            image.WriteTo(Stream.Null);
        }

        Assert.Equal(["state.db", "state.db-images", "state.db-shm", "state.db-wal"], open.GetFileSystemInfos().Select(static one => one.Name).Order());
        const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.OtherRead;
        Assert.All(open.GetFileSystemInfos(), static one => Assert.True(OperatingSystem.IsWindows() || (one.UnixFileMode & Others) == 0, one.Name));
    }

    [Fact]
    public void A_file_that_no_member_wrote_is_refused_and_kept()
    {
        string path = Path.Combine(_directory, "state.db");
        using (var foreign = new SqliteConnection($"Data Source={path};Pooling=false"))
        {
            foreign.Open();
            new SqliteCommand("CREATE TABLE mine AS SELECT 7", foreign).ExecuteNonQuery();
            Assert.Throws<IOException>(() => new Shop(_directory, new ShopRelease()));
            Assert.Equal(7L, new SqliteCommand("SELECT * FROM mine", foreign).ExecuteScalar());
        }

        File.WriteAllText(path, new string('x', 5000));
        Assert.Throws<IOException>(() => new Shop(_directory, new ShopRelease()));
        Assert.Equal(new string('x', 5000), File.ReadAllText(path));
    }

    [Theory]
    [InlineData("CREATE TABEL t (a)")]
    [InlineData("CREATE TABLE t (a UNIQUE ON CONFLICT ROLLBACK)")]
    [InlineData("CREATE TABLE temp.t (a)")]
    [InlineData("CREATE TABLE t (a); CREATE TEMP TRIGGER u AFTER INSERT ON t BEGIN SELECT 1; END")]
    public void A_bad_schema_is_refused_and_leaves_nothing(string schema)
    {
        Assert.Throws<ArgumentException>(() => new Shop(_directory, new ShopRelease(schema)));
        using var shop = new Shop(_directory, new ShopRelease());
        Assert.Null(shop.Names());
    }

    private static Dictionary<string, ulong> PartsOf(Shop shop)
    {
        using IStateImage image = shop.CaptureValues(spillTo: null);
        return ((IHashedImage)image).HashParts(default);
    }

    private static Shop Filled(string directory)
    {
        var shop = new Shop(directory, new ShopRelease());
        Run(shop, "INSERT INTO orders (name) VALUES ('a'); INSERT INTO notes VALUES ('red apple')");
        return shop;
    }

    private static void Run(Shop shop, string sql)
    {
        Apply(shop, new Sql(sql), new RequestId(RequestId.SessionAt(1 + shop.Applied.Index, 0)));
        shop.Flush();
    }

    private static CommandOutcome Apply(Shop shop, ICommand command, RequestId id)
    {
        var batch = new ApplyBatch();
        batch.Add(new Committed(new LogPosition(shop.Applied.Index + 1, 1), EntryKind.Command, shop.Encode(command, id).Memory, WantsResult: true));
        shop.Apply(batch);
        return (CommandOutcome)batch.ResultOf(0)!;
    }

    private sealed class WatchedStream(Action atWrite, int minBytes) : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count)
        {
            base.Write(buffer, offset, count);
            if (count >= minBytes)
            {
                atWrite();
            }
        }
    }
}
