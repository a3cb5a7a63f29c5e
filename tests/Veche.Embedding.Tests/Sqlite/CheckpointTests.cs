using System.Globalization;
using Microsoft.Data.Sqlite;
using Veche.Raft;
using Veche.Replica;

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
        void Run(string sql) => Apply(source, new Sql(sql), new RequestId(RequestId.SessionAt(1 + source.Applied.Index, 0)));
        Run("INSERT INTO stamps VALUES (1, zeroblob(35000000))");
        using IStateImage image = source.Capture();
        using var sent = new WatchedStream(() =>
        {
            Run("REPLACE INTO stamps (rowid, at, dice) VALUES (2, 2, 2)");
            source.Flush();
        });
        image.WriteTo(sent);
        sent.Position = 0;

        using var target = new Shop(_directory, new ShopRelease());
        target.Restore(sent, image.Applied);
        const string Size = "SELECT sum(length(dice)) FROM stamps";
        Assert.Equal(("35000001", "35000000"), (source.Ask(Size), target.Ask(Size)));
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

    private static CommandOutcome Apply(Shop shop, ICommand command, RequestId id)
    {
        var batch = new ApplyBatch();
        batch.Add(new Committed(new LogPosition(shop.Applied.Index + 1, 1), EntryKind.Command, shop.Encode(command, id).Memory, WantsResult: true));
        shop.Apply(batch);
        return (CommandOutcome)batch.ResultOf(0)!;
    }

    private sealed class WatchedStream(Action atKeepAlive) : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count)
        {
            base.Write(buffer, offset, count);
            if (count >= 256 << 10)
            {
                atKeepAlive();
            }
        }
    }
}
