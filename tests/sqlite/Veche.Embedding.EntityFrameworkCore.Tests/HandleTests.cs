using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>What a connection holds at its member, and what its commits ask of the others.</summary>
public sealed class HandleTests : IAsyncLifetime
{
    private Databases _members = null!;

    private delegate nint MutexOf(nint connection);

    private DatabaseMember Member => DatabaseRegistration.Of(_members.Cluster[1]).Member;

    public async ValueTask InitializeAsync() => _members = await Databases.StartAsync(1);

    public ValueTask DisposeAsync() => _members.DisposeAsync();

    [Fact]
    public async Task However_a_connection_stops_using_the_database_it_keeps_neither_the_turn_nor_old_pages()
    {
        var cancelled = new CancellationToken(canceled: true);
        Func<SqliteConnection, DatabaseHandle, Task>[] uses =
        [
            static (connection, _) => Task.FromResult(connection.Run("SELECT v FROM t; INSERT INTO t VALUES (1)")),
            static (connection, _) => Task.FromResult(connection.Run("BEGIN; SELECT v FROM t; INSERT INTO t VALUES (1); COMMIT")),
            static (connection, _) => Task.FromResult(connection.Run("BEGIN IMMEDIATE; INSERT INTO t VALUES (1); ROLLBACK")),
            static async (_, handle) => handle.Withdraw((await handle.ReserveAsync(0, isInteractive: true, default))!),
            static async (_, handle) => await handle.FindTurnAsync(default),
            async (_, handle) => await Record.ExceptionAsync(async () => await handle.ReserveAsync(0, isInteractive: false, cancelled)),
            static async (_, handle) =>
            {
                await handle.ReserveAsync(0, isInteractive: true, default);
                await handle.ReserveAsync(0, isInteractive: true, default);
                handle.EndCall();
            },
            static async (connection, handle) =>
            {
                await handle.ReserveAsync(0, isInteractive: true, default);
                connection.Close();
            },
            static async (connection, handle) =>
            {
                await handle.BeginBatchAsync(default);
                connection.Run("INSERT INTO t VALUES (1); BEGIN; SELECT v FROM t");
                handle.EndBatch(connection, commits: false);
            },
            static async (connection, handle) =>
            {
                await handle.BeginBatchAsync(default);
                connection.Run("INSERT INTO t VALUES (1)");
                connection.Close();
            },
            async (connection, _) =>
            {
                connection.Run("BEGIN; SELECT v FROM t");
                await _members.RunAsync(1, "INSERT INTO t VALUES (1)");
                connection.Fails(TransactionFailedException.Code, "INSERT INTO t VALUES (1)");
                connection.Run("ROLLBACK");
            },
        ];
        foreach ((int number, var use) in uses.Index())
        {
            using SqliteConnection connection = _members.Open(1);
            await use(connection, VfsFiles.DatabaseOf(connection)!);
            await _members.RunAsync(1, "INSERT INTO t VALUES (2)");
            Member.Store.Flush();
            Assert.True(Member.Store.OldestPinnedIndex == Member.Store.DurableIndex, $"use {number} keeps a version");
        }
    }

    [Fact]
    public async Task A_commit_erases_only_with_secure_delete_or_a_change_of_the_schema()
    {
        using SqliteConnection connection = _members.Open(1);
        bool Erases(string sql)
        {
            long before = Member.Store.ErasedIndex;
            connection.Run(sql);
            return Member.Store.ErasedIndex > before;
        }

        foreach (string off in new[] { "0", "OFF", "no", "false" })
        {
            Assert.True(Erases("PRAGMA secure_delete = ON; PRAGMA secure_delete; INSERT INTO t VALUES (1)"));
            Assert.False(Erases("BEGIN IMMEDIATE; COMMIT"));
            Assert.False(Erases($"PRAGMA secure_delete = {off}; PRAGMA secure_delete; INSERT INTO t VALUES (1)"));
        }

        Assert.True(Erases("CREATE TABLE u (v); DROP TABLE u"));
        Assert.False(Erases("DELETE FROM t"));
        Assert.Equal("0", await _members.RunAsync(1, "SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task A_statement_that_fails_for_the_VFS_is_reset_and_logged()
    {
        using SqliteConnection connection = _members.Open(1);
        raw.sqlite3_prepare_v2(connection.Handle, "INSERT INTO t VALUES (?)", out sqlite3_stmt insert);
        using (insert)
        {
            raw.sqlite3_bind_int(insert, 1, 1);
            _members.HostOf(1).StateHasRoom = false;
            Assert.Throws<SqliteException>(() => raw.sqlite3_step(insert));
            _members.HostOf(1).StateHasRoom = true;
            Assert.Equal((raw.SQLITE_OK, raw.SQLITE_DONE), (raw.sqlite3_bind_int(insert, 1, 2), raw.sqlite3_step(insert)));
        }

        _members.HostOf(1).StateHasRoom = false;
        Assert.Equal(raw.SQLITE_FULL, Assert.Throws<SqliteException>(() => raw.sqlite3_exec(connection.Handle, "DELETE FROM t")).SqliteErrorCode);
        Assert.Contains(_members.Cluster.Applications.Logged, static line => line.Contains("SQLite error 13: The transaction had no effect", StringComparison.Ordinal));
        Assert.Equal("2", await _members.RunAsync(1, "SELECT v FROM t"));
    }

    /// <summary>The driver runs a command's remaining statements when its reader is disposed of, and discards their errors.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_error_that_the_driver_discards_comes_once_with_the_next_use(bool disposesOfCommand)
    {
        using SqliteConnection connection = _members.Open(1);
        using var command = new SqliteCommand("SELECT 1; INSERT INTO t VALUES (1)", connection);
        _members.HostOf(1).StateHasRoom = false;
        command.ExecuteReader().Dispose();
        _members.HostOf(1).StateHasRoom = true;
        Action next = disposesOfCommand ? command.Dispose : () => connection.Run("INSERT INTO t VALUES (2)");
        Assert.Equal(raw.SQLITE_FULL, Assert.Throws<SqliteException>(next).SqliteErrorCode);
        Assert.Equal("0", connection.Run("SELECT count(*) FROM t"));
    }

    [Fact]
    public void A_connection_admits_one_thread_at_a_time_whatever_its_driver_asks_for()
    {
        Assert.Equal(raw.SQLITE_OK, raw.sqlite3_open_v2(_members.NameOf(1), out sqlite3 db, raw.SQLITE_OPEN_READWRITE | raw.SQLITE_OPEN_NOMUTEX, null));
        using (db)
        {
            nint library = NativeLibrary.Load("e_sqlite3", typeof(Vfs).Assembly, searchPath: null);
            Assert.NotEqual(0, Marshal.GetDelegateForFunctionPointer<MutexOf>(NativeLibrary.GetExport(library, "sqlite3_db_mutex"))(db.DangerousGetHandle()));
        }
    }

    [Fact]
    public async Task A_batch_in_which_a_call_has_failed_commits_nothing()
    {
        using SqliteConnection connection = _members.Open(1);
        DatabaseHandle handle = VfsFiles.DatabaseOf(connection)!;
        await handle.BeginBatchAsync(default);
        await Assert.ThrowsAsync<InvalidOperationException>(() => handle.BeginBatchAsync(default));
        connection.Run("INSERT INTO t VALUES (1)");
        handle.Fail(new IOException("the scratch file is gone"));
        Assert.Contains("scratch file", Assert.Throws<TransactionFailedException>(() => handle.EndBatch(connection, commits: true)).Message);
        Assert.Equal("0", connection.Run("SELECT count(*) FROM t"));
    }

    /// <summary>A write that is known to commit proves its reads. Every other statement needs a confirmation of its own, which its intent asks for.</summary>
    [Theory]
    [InlineData("", "SELECT intent()", "Read")]
    [InlineData("", "INSERT INTO t VALUES (intent()) RETURNING v", "Write")]
    [InlineData("BEGIN", "INSERT INTO t VALUES (intent()) RETURNING v", "Transaction")]
    [InlineData("CREATE TEMP TABLE u (v)", "INSERT INTO t VALUES (intent()) RETURNING v", "ReadOrWrite")]
    [InlineData("ATTACH ':memory:' AS other", "INSERT INTO t VALUES (intent()) RETURNING v", "ReadOrWrite")]
    public void A_running_statement_tells_what_it_will_do(string before, string statement, string expected)
    {
        using SqliteConnection plain = Sql.Open("Data Source=:memory:");
        plain.CreateFunction("intent", () => $"{Native.IntentOf(plain.Handle!.DangerousGetHandle())}");
        Assert.Equal(expected, plain.Run($"CREATE TABLE t (v); {before}; {statement}"));
    }
}
