using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Veche.Embedding.Sqlite;
using Veche.Embedding.Tests;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Forks;
using Veche.Replica.Integrity;

namespace Veche.Embedding.EntityFrameworkCore.Tests.Handlers;

/// <summary>
/// What two clusters of the removed SqliteStateMachine wrote, a book in plain SQL and a shop in EF Core: a backup from part of the way, and directories as
/// after a kill. Member 3 had applied all commands, and member 1 had not.
/// </summary>
public sealed class HandlerImportTests : IAsyncDisposable
{
    private const string Book = "SELECT count(*) FROM lines; SELECT sum(cents) FROM lines; SELECT count(*) FROM words('zoe odd')";

    private readonly Cluster<ReplicatedSqlite> _cluster = new(1);
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-handlers-").FullName;

    public HandlerImportTests()
    {
        using var archive = new GZipStream(File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Handlers", "data.tar.gz")), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, _directory, overwriteFiles: false);
        _cluster.Services = (_, services) => services.AddReplicatedSqlite(At("new.db"));
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData("book/3", "36,74000,16", "37")]
    [InlineData("book/backup", "27,42000,12", "28")]
    public async Task All_rows_arrive_with_their_indexes_triggers_and_counters(string source, string expected, string nextId)
    {
        string before = HashOfBook();
        await _cluster.StartAsync(1);
        Assert.True(await _cluster[1].ImportDatabaseAsync(At(source)));
        Assert.Equal(expected, Run(Book));
        Assert.Equal($"{nextId},1", Run("INSERT INTO lines VALUES (NULL, 'new', 1) RETURNING id; SELECT count(*) FROM words('new')"));
        Assert.Equal("0", Run("SELECT count(*) FROM sqlite_schema WHERE name GLOB 'veche_*'"));
        Assert.False(await _cluster[1].ImportDatabaseAsync(At(source)));
        Assert.Equal(before, HashOfBook());
        Assert.Empty(Directory.GetDirectories(Path.Combine(_cluster.DirectoryOf(1), "state")));
    }

    [Theory]
    [InlineData("shop/3", 27)]
    [InlineData("shop/backup", 18)]
    public async Task Generated_keys_and_times_arrive_as_they_were_written(string source, int rows)
    {
        await _cluster.StartAsync(1);
        await _cluster[1].ImportDatabaseAsync(At(source));
        Assert.Equal(
            string.Join(';', File.ReadLines(At("shop/rows")).Take(rows)),
            Run("SELECT group_concat(concat_ws('|', Id, Number, Token, At, Stamp, Due), ';' ORDER BY Number) FROM Orders"));
    }

    [Theory]
    [InlineData("book/1", "Start the previous build")]
    [InlineData("shop/1", "Start the previous build")]
    [InlineData("book/1/state/state.db", "Pass the member's DataDirectory")]
    [InlineData("book", "Pass the DataDirectory")]
    [InlineData("cut", "damaged or incomplete")]
    [InlineData("empty", "has no tables")]
    [InlineData("pages", "RestoreAsync")]
    [InlineData("book/3", "another process")]
    [InlineData("shop/3", "differs")]
    public async Task A_source_that_may_lack_writes_is_refused_and_left_as_it_is(string source, string advice)
    {
        await _cluster.StartAsync(1);
        await File.WriteAllBytesAsync(At("cut"), (await File.ReadAllBytesAsync(At("book/backup")))[..^1]);
        await File.WriteAllBytesAsync(At("shop/3/state-differs"), []);
        await File.WriteAllBytesAsync(At("empty"), []);
        await using (FileStream backup = File.Create(At("pages")))
        {
            await _cluster[1].ExportAsync(backup);
        }

        string before = HashOfBook();
        using (new RealDisk(At("book/3")))
        {
            Assert.Contains(advice, (await Assert.ThrowsAsync<IOException>(() => _cluster[1].ImportDatabaseAsync(At(source)))).Message);
        }

        Assert.Equal((before, "0"), (HashOfBook(), Run("SELECT count(*) FROM sqlite_schema")));
    }

    [Fact]
    public async Task A_member_with_later_commands_than_the_imported_ones_says_so()
    {
        await _cluster.StartAsync(1);
        await _cluster[1].ImportDatabaseAsync(At("book/backup"));
        Assert.Contains("lacks commands", (await Assert.ThrowsAsync<IOException>(() => _cluster[1].ImportDatabaseAsync(At("book/3")))).Message);
    }

    /// <summary>A restart, which the refusal advises, adds such entries.</summary>
    [Theory]
    [InlineData("book/3", true)]
    [InlineData("book/1", false)]
    public async Task Entries_without_a_command_neither_are_missed_nor_hide_a_command(string source, bool isComplete)
    {
        await _cluster.StartAsync(1);
        using (var disk = new RealDisk(At(source)))
        {
            LogIdentity identity = StoppedLog.Read(disk)!.Identity;
            using WriteAheadLog log = WriteAheadLog.Open(disk, new() { Identity = identity, InitialBase = new(LogPosition.Zero, Configuration.Empty) }).Log;
            (long index, long term) = (log.Last.Index, log.Last.Term);
            log.Write(new LogWrite
            {
                WriteId = 1, Entries = [new(index + 1, term, EntryKind.Command, StateHasher.Check), new(index + 2, term, EntryKind.NoOp, default)],
            });
            log.Sync();
        }

        Exception? refusal = await Record.ExceptionAsync(() => _cluster[1].ImportDatabaseAsync(At(source)));
        Assert.Contains(isComplete ? "36,74000,16" : "Start the previous build", refusal?.Message ?? Run(Book));
    }

    [Fact]
    public async Task A_directory_whose_log_was_copied_in_part_is_refused()
    {
        await _cluster.StartAsync(1);
        string log = At("shop/1/wal-0000000000000001.log");
        await File.WriteAllBytesAsync(log, (await File.ReadAllBytesAsync(log))[..383]);
        Assert.Contains("interrupted copy", (await Assert.ThrowsAsync<IOException>(() => _cluster[1].ImportDatabaseAsync(At("shop/1")))).Message);
    }

    [Theory]
    [InlineData("shop/3", "from another cluster. If")]
    [InlineData("shop/backup", "another version of the schema")]
    public async Task Another_clusters_source_does_not_pass_for_imported(string other, string cause)
    {
        await _cluster.StartAsync(1);
        await _cluster[1].ImportDatabaseAsync(At("book/3"));
        Assert.False(await _cluster[1].ImportDatabaseAsync(At("book/backup")));
        Assert.Contains(cause, (await Assert.ThrowsAsync<IOException>(() => _cluster[1].ImportDatabaseAsync(At(other)))).Message);
    }

    [Fact]
    public async Task A_database_that_was_migrated_first_does_not_pass_for_imported()
    {
        await _cluster.StartAsync(1);
        Run("CREATE TABLE lines (id)");
        Assert.Contains("lacks commands", (await Assert.ThrowsAsync<IOException>(() => _cluster[1].ImportDatabaseAsync(At("book/3")))).Message);
    }

    [Fact]
    public void A_start_on_the_old_directory_changes_nothing()
    {
        string before = HashOfBook();
        Assert.Contains("ImportDatabaseAsync", Assert.Throws<IOException>(() => new ReplicatedSqlite(At("book/3/state"))).Message);
        Assert.Equal(before, HashOfBook());
    }

    private string At(string path) => Path.Combine(_directory, path);

    /// <summary>A reader of a database changes its shared memory, which holds no data.</summary>
    private string HashOfBook() => string.Concat(Directory.GetFiles(At("book"), "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
        .Where(static path => !path.EndsWith("-shm", StringComparison.Ordinal))
        .Select(static path => path + Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))));

    private string Run(string sql)
    {
        using SqliteConnection connection = Sql.Open($"Data Source={At("new.db")}");
        return connection.Run(sql);
    }
}
