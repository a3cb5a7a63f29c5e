using System.Globalization;
using Microsoft.Data.Sqlite;
using Veche.Embedding.Sqlite;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>A SQLite state without a member: what it commits when, what it leaves on disk, and which SQL it refuses.</summary>
public sealed class DatabaseTests : IDisposable
{
    private const string Schema = "CREATE TABLE items (a)", Count = "SELECT count(*) FROM items", Insert = "INSERT INTO items VALUES (1)";

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-sqlite-").FullName;

    private string FilePath => Path.Combine(_directory, "state.db");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(1000, 0)]
    [InlineData(2, 8 << 20)]
    public void Commands_are_committed_by_the_thousand_or_by_16_MiB(int perCommit, int bytes)
    {
        using Shop shop = Open();
        var command = new Sql(Insert, new string('x', bytes));
        long Committed() => LentConnection.With(FilePath, SqliteOpenMode.ReadOnly, configure: null, static database => (long)database.Run(Count)!);
        for (int count = 1; count <= perCommit + 1; count++)
        {
            Apply(shop, command);
            Assert.True(count < perCommit - 1 || Committed() == count / perCommit * perCommit, $"after {count} commands");
        }
    }

    [Fact]
    public void A_restart_goes_on_from_the_last_commit_and_removes_leftover_copies()
    {
        var random = new Random(1);
        long committed = 0;
        for (int run = 0; run < 5; run++)
        {
            File.WriteAllText(Path.Combine(Directory.CreateDirectory($"{FilePath}-images").FullName, "leftover"), "x");
            using (Shop shop = Open())
            {
                Assert.Equal((committed, committed, $"{committed}"), (shop.Applied.Index, shop.DurableIndex, shop.Ask(Count)));
                foreach (bool reads in random.GetItems([false, true], 6))
                {
                    Apply(shop, new Sql(Insert));
                    using IDisposable? read = reads ? shop.PinForRead() : null;
                    committed = reads ? shop.Applied.Index : committed;
                }
            }

            // SQLite removes its other files when the last connection is closed.
            Assert.Equal([FilePath], Directory.GetFileSystemEntries(_directory));
        }
    }

    [Fact]
    public void Reads_within_reads_each_see_their_own_database_and_commit()
    {
        using Shop first = Open(), second = Open("second");
        Stack<(Shop Shop, IDisposable Read, long Rows)> reads = [];
        CultureInfo culture = CultureInfo.CurrentCulture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        foreach (Shop shop in new[] { first, first, second, second, second, first })
        {
            reads.Push((shop, shop.PinForRead(), shop.Applied.Index));
            Apply(shop, new Sql(Insert));
        }

        long SeenOf(Shop shop) => reads.Where(read => read.Shop == shop).Select(static read => read.Rows).FirstOrDefault(shop.Applied.Index);
        while (reads.Count > 0)
        {
            reads.Pop().Read.Dispose();
            Assert.Equal(($"{SeenOf(first)}", $"{SeenOf(second)}"), (first.Ask(Count), second.Ask(Count)));
        }

        Assert.Same(culture, CultureInfo.CurrentCulture);
    }

    [Fact]
    public void The_sizes_are_those_of_the_last_commit()
    {
        using Shop shop = Open();
        long BytesOf(string pages) => 4096 * long.Parse(shop.Ask($"PRAGMA {pages}")!, CultureInfo.InvariantCulture);
        Action[] changes =
        [
            () => Apply(shop, new Sql("INSERT INTO items VALUES (zeroblob(50000))")),
            () => Apply(shop, new Sql("DELETE FROM items")),
            () => shop.Compact(default),
        ];
        foreach (Action change in changes)
        {
            change();
            Assert.Equal((BytesOf("page_count"), BytesOf("freelist_count"), new FileInfo($"{FilePath}-wal").Length), shop.FileSizes);
        }

        Assert.True(shop.FileSizes is { FreeBytes: 0, WalBytes: 0 });
    }

    [Fact]
    public void Damage_that_a_read_finds_counts_only_for_the_database_that_it_reads()
    {
        using Shop shop = Open();
        static void Meet(int error) => Assert.Throws<SqliteException>(void () => throw new SqliteException("met", error));
        Apply(shop, new Sql(Insert));
        using (shop.PinForRead())
        {
            Copy(shop, shop);
            Meet(SQLitePCL.raw.SQLITE_CORRUPT);
        }

        using (shop.PinForRead())
        {
            Meet(SQLitePCL.raw.SQLITE_ERROR);
            Assert.Null(shop.Damage);
            Meet(SQLitePCL.raw.SQLITE_CORRUPT);
        }

        Assert.Equal(RefusalReason.StateDiffers, Assert.Throws<RefusedException>(shop.PinForRead).Reason);
    }

    [Fact]
    public void A_received_database_has_one_checkpoint_even_at_the_position_of_the_old_one()
    {
        using Shop source = Open("source"), target = Open();
        Apply(source, new Sql(Insert));
        Apply(target, new Sql("SELECT 1"));
        target.Flush();
        Copy(source, target);
        Assert.Equal(("1", "1"), (target.Ask(Count), target.Ask("SELECT count(*) FROM veche_checkpoint")));
    }

    [Fact]
    public void A_database_of_a_version_without_checksums_is_continued_and_received()
    {
        for (int run = 1; run <= 2; run++)
        {
            using (Shop shop = Open())
            {
                Apply(shop, new Sql(Insert));
                Assert.Equal(($"{run}", run), (shop.Ask(Count), shop.Applied.Index));
            }

            LentConnection.With(FilePath, SqliteOpenMode.ReadWrite, null, static database => database.Run("ALTER TABLE veche_checkpoint DROP checksum"));
        }

        byte[] file = File.ReadAllBytes(FilePath);
        using Shop receiver = Open("receiver");
        receiver.Restore(new MemoryStream([.. "vechesq1"u8, .. BitConverter.GetBytes(file.LongLength), .. file]), new LogPosition(2, 1));
        Assert.Equal("2", receiver.Ask(Count));
    }

    [Fact]
    public void An_unreadable_database_is_not_kept_beside_the_log_of_an_earlier_one()
    {
        File.WriteAllText(FilePath, new string('x', 4096));
        File.WriteAllText($"{FilePath}.damaged-wal", "of an earlier one");
        using Shop shop = Open();
        Assert.Equal((new string('x', 4096), false), (File.ReadAllText($"{FilePath}.damaged"), File.Exists($"{FilePath}.damaged-wal")));
    }

    [Theory]
    [InlineData("CREATE TABLE mine (a)")]
    [InlineData("CREATE VIEW veche_checkpoint AS SELECT 1")]
    public void A_database_that_is_refused_is_closed(string content)
    {
        LentConnection.With(FilePath, SqliteOpenMode.ReadWriteCreate, configure: null, database => database.Run(content));
        Assert.Throws<IOException>(() => Open());
        Assert.Equal([FilePath], Directory.GetFiles(_directory));
    }

    [Fact]
    public void Regexp_passes_null_on()
    {
        using Shop shop = Open();
        Assert.Equal("[null,null]", shop.Ask("SELECT json_array(NULL REGEXP 'a', 'a' REGEXP NULL)"));
    }

    [Fact]
    public void Only_a_migration_changes_the_schema_and_no_SQL_reaches_what_is_local_or_the_engines()
    {
        string[] always = ["PRAGMA table_info(items)", "SAVEPOINT mine", "SELECT 'OR ROLLBACK'", "SAVEPOINT mine; ROLLBACK TO mine", "SELECT date('now')"];
        string[] inMigrations =
        [
            "CREATE TABLE t (a)", "CREATE INDEX i ON items (a)", "CREATE VIEW v AS SELECT 1", "ALTER TABLE items ADD b", "DROP TABLE items",
            "CREATE TRIGGER t INSERT ON items BEGIN SELECT 1; END", "BEGIN", "COMMIT", "PRAGMA Foreign_Keys = 0",
        ];
        string[] never =
        [
            "ROLLBACK", "ATTACH ':memory:' AS other", "CREATE TEMP VIEW v AS SELECT 1", "PRAGMA user_version = 1", "PRAGMA main.user_version",
            "PRAGMA data_version", "SELECT count FROM veche_counter", "DELETE FROM veche_counter", "CREATE TABLE VECHE_mine (a)", "RELEASE veche_command",
            "CREATE INDEX i ON veche_counter (count)", "ALTER TABLE veche_counter ADD b", "INSERT OR ROLLBACK INTO items VALUES (1)", "SELECT random()",
            "SELECT total_changes()", "SELECT sqlite_compileoption_used('x')", "SELECT date(0, 'utc')", "SELECT strftime('%s', 0, '+1 day', 'localtime')",
            "CREATE INDEX i ON items (date(a)); SELECT date('now')", "CREATE TABLE t (a, b AS (\"date\"(a))); SELECT date()",
        ];
        using var writer = new Writer(":memory:", static _ => { });
        writer.Connection.Run(Schema);
        var random = new Random(1);
        foreach (string sql in random.GetItems<string>([.. always, .. inMigrations, .. never], 400))
        {
            bool isMigration = random.Next(2) == 0, isAllowed = always.Contains(sql) || (isMigration && inMigrations.Contains(sql));
            writer.Begin(isMigration, new CommandContext(unixMs: 1000, session: 1, index: 1), maxSteps: 1_000_000);
            Exception thrown = Record.Exception(() => writer.Connection.Run(sql)) ?? new OperationCanceledException();
            Assert.True(writer.TryRollBack(ref thrown));
            Assert.True(isAllowed == thrown is OperationCanceledException, $"{sql}, in a migration: {isMigration}: {thrown.Message}");
        }
    }

    [Theory]
    [InlineData(SQLitePCL.raw.SQLITE_ERROR, false, false)]
    [InlineData(SQLitePCL.raw.SQLITE_CONSTRAINT, false, false)]
    [InlineData(SQLitePCL.raw.SQLITE_CORRUPT_VTAB, false, false)]
    [InlineData(SQLitePCL.raw.SQLITE_CONSTRAINT_UNIQUE, false, false)]
    [InlineData(SQLitePCL.raw.SQLITE_FULL, true, false)]
    [InlineData(SQLitePCL.raw.SQLITE_IOERR_READ, true, false)]
    [InlineData(SQLitePCL.raw.SQLITE_CORRUPT, true, true)]
    [InlineData(SQLitePCL.raw.SQLITE_NOTADB, true, true)]
    public void An_error_of_this_machine_is_never_a_commands_result_even_if_the_handler_has_caught_it(int code, bool isLocal, bool isDamage)
    {
        var error = new SqliteException("met", code & 0xFF, code);
        Assert.Equal(isDamage, SqliteErrors.DamageIn(new InvalidOperationException("wrapped", error)) is not null);
        using var writer = new Writer(":memory:", static _ => { });
        writer.Commit(syncs: false);
        void Begin() => writer.Begin(isMigration: false, CommandContext.Inactive, maxSteps: 1_000_000);
        Begin();
        Assert.Throws<SqliteException>(void () => throw error);
        Assert.False(writer.TryReject(new FormatException()));
        Assert.Equal(!isLocal, writer.TryReject(new SqliteException("taken", SQLitePCL.raw.SQLITE_CONSTRAINT, SQLitePCL.raw.SQLITE_CONSTRAINT_UNIQUE)));
        if (isLocal)
        {
            Exception thrown = Assert.Throws<InvalidOperationException>(writer.End);
            Assert.False(writer.TryRollBack(ref thrown));
            Assert.Same(error, Assert.IsType<IOException>(thrown).InnerException);
            writer.Connection.Run("ROLLBACK");
            Assert.False(writer.TryBeginAgain());
            writer.Connection.Run("BEGIN");
        }

        Begin();
        writer.End();
    }

    [Fact]
    public void Each_command_has_its_own_steps_and_one_that_has_used_them_up_is_not_taken_for_a_violated_constraint()
    {
        using var writer = new Writer(":memory:", static _ => { });
        foreach (bool hasEnough in new Random(1).GetItems([false, true], 10))
        {
            writer.Begin(isMigration: false, CommandContext.Inactive, maxSteps: hasEnough ? 500_000 : 20_000);
            Exception? thrown = Record.Exception(() => writer.Connection.Run($"{Numbers(5000)} SELECT max(i) FROM n"));
            Assert.Equal((hasEnough, hasEnough), (thrown is null, writer.TryReject(new SqliteException("taken", SQLitePCL.raw.SQLITE_CONSTRAINT))));
            Assert.True(thrown is null || (writer.TryRollBack(ref thrown) && thrown is InvalidOperationException));

            // The engine's own SQL has no limit.
            Assert.Equal(5000L, writer.Connection.Run($"{Numbers(5000)} SELECT max(i) FROM n"));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_an_interrupted_write_the_earlier_commands_are_run_again_or_the_state_is_given_up(bool isRepeatable)
    {
        using var state = new Scripted(_directory) { RollsBack = true };
        Apply(state, new Sql(Insert));
        state.Flush();
        Apply(state, new Sql($"SELECT 1; SELECT 2; {Insert}"));
        Apply(state, new Sql(Insert));
        state.Refused = isRepeatable ? null : Insert;
        var failure = Assert.Throws<StateMachineFailedException>(() => Apply(state, new Sql($"{Numbers(50_000)} INSERT INTO items SELECT i FROM n")));
        Assert.Equal((isRepeatable, !isRepeatable, !isRepeatable), (failure.IsRolledBack, state.IsBroken, failure.InnerException is IOException));
        if (isRepeatable)
        {
            Assert.Throws<StateMachineFailedException>(() => Apply(state, new Sql($"{Insert}; SELECT 1; SELECT json('{{')")));
            Assert.Equal([1, 1, 1], state.Items);
        }
    }

    [Theory]
    [InlineData("", "", null)]
    [InlineData("PRAGMA page_size = 512", "CREATE TABLE __EFMigrationsLock (a)", null)]
    [InlineData("PRAGMA encoding = 'UTF-16'", "", "not UTF-8")]
    [InlineData("PRAGMA foreign_keys = OFF", "INSERT INTO items VALUES (2, 9)", "a row of items violates a foreign key")]
    [InlineData("", "DROP TABLE items", "the table items is `missing`")]
    [InlineData("", "ALTER TABLE items ADD c", ", c )`, and `CREATE")]
    public void A_plain_file_is_imported_only_if_the_code_could_have_written_it(string before, string after, string? flaw)
    {
        const string Keyed = "CREATE TABLE items (a PRIMARY KEY, b REFERENCES items)";
        string plain = Path.Combine(_directory, "plain.db");
        void Change(string sql) =>
            LentConnection.With(plain, SqliteOpenMode.ReadWriteCreate, configure: null, database => database.Run($"PRAGMA synchronous = OFF; {sql}"));
        Change($"{before}; {Keyed}; {after}; SELECT 1");
        using var shop = new Shop(_directory, new ShopRelease(Keyed));
        long OriginOfBackup()
        {
            byte[] head = new byte[20];
            shop.WithBackupOf(plain, backup => backup.ReadExactly(head), default);
            return BitConverter.ToInt64(head, 12);
        }

        if (flaw is not null)
        {
            Assert.Contains(flaw, Assert.Throws<InvalidDataException>(() => OriginOfBackup()).Message, StringComparison.Ordinal);
            return;
        }

        // Members that were given different files must refuse each other.
        long origin = OriginOfBackup();
        Change("INSERT INTO items VALUES (1, 1)");
        Assert.NotEqual(origin, OriginOfBackup());
    }

    [Fact]
    public async Task A_member_without_a_leader_exports_and_compacts_nothing_and_one_with_a_state_restores_nothing()
    {
        await using var hosts = new ManualHosts();
        var settings = new ReplicaSettings { Id = 1, ClusterId = 42, InMemory = true, Members = { ["1"] = $"127.0.0.1:{TestPorts.Free()}" }, Join = true };
        ReplicaHostOptions options = hosts.Include(settings.ToOptions()) with { LogSegmentBytes = 1 << 16 };
        Shop filled = Open("filled");
        Apply(filled, new Sql(Insert));
        await using ReplicaService<Shop> waiting = new("waiting", Open(), options, loggers: null), holding = new("holding", filled, options, loggers: null);
        await Assert.ThrowsAsync<InvalidOperationException>(() => holding.RestoreAsync(Stream.Null));
        await Assert.ThrowsAsync<InvalidOperationException>(() => holding.ImportDatabaseAsync(Path.Combine(_directory, "missing")));
        await Assert.ThrowsAsync<ArgumentException>(() => waiting.ImportDatabaseAsync(string.Empty));

        await waiting.StartingAsync(default);
        Task[] calls = [waiting.ExportDatabaseAsync(Stream.Null), waiting.CompactAsync(), waiting.ExportAsync(Stream.Null), waiting.SnapshotAsync()];
        ((ReplicaHost)waiting.Host).EndWaits();
        await Assert.AllAsync(calls, static call => Assert.ThrowsAsync<RefusedException>(() => call));
    }

    private static string Numbers(int count) => $"WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT {count})";

    private static void Copy(Shop from, Shop to)
    {
        using IStateImage image = from.Capture();
        using var sent = new MemoryStream();
        image.WriteTo(sent);
        to.Restore(new MemoryStream(sent.ToArray()), image.Applied);
    }

    private static void Apply(SqliteStateMachine shop, ICommand command)
    {
        long index = shop.Applied.Index + 1;
        var batch = new ApplyBatch();
        CommandBuffer encoded = shop.Encode(command, new RequestId(RequestId.SessionAt(index, 0)));
        batch.Add(new Committed(new LogPosition(index, 1), EntryKind.Command, encoded.Memory, WantsResult: false));
        shop.Apply(batch);
    }

    private Shop Open(string name = "") => new(Path.Combine(_directory, name), new ShopRelease(Schema));

    private sealed class Scripted : SqliteStateMachine
    {
        public Scripted(string directory)
            : base(directory, ShopFormats.Default, Schema) =>
            Handle<Sql, string?>("sql", sql => sql.Text == Refused ? throw new FormatException() : $"{Execute(sql.Text)}");

        public string? Refused { get; set; }

        public IReadOnlyList<int> Items => Query("SELECT a FROM items", static row => row.GetInt32(0));

        protected override long MaxStepsPerCommand => 20_000;
    }
}
