using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Veche.Embedding.Sqlite;
using Veche.Embedding.Tests;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>Microsoft.Data.Sqlite without EF Core.</summary>
public sealed class ConnectionTests
{
    private const int Failed = TransactionFailedException.Code;

    [Theory]
    [InlineData("SELECT v FROM t")]
    [InlineData("INSERT INTO temp.copy SELECT v FROM t")]
    public async Task A_member_that_is_cut_off_serves_only_stale_reads(string read)
    {
        await using Databases members = await Databases.StartAsync(schema: "CREATE TABLE t (v); INSERT INTO t VALUES (1), (1)");
        (int cut, int other, _) = await members.RolesAsync();
        await members.TakeTurnAsync(cut);
        using SqliteConnection older = members.Open(cut, ";Cache=Shared");
        using SqliteConnection newer = members.Open(cut, ";Cache=Shared");
        newer.Run("CREATE TEMP TABLE copy AS SELECT v FROM t");
        older.Run("BEGIN; SELECT v FROM t");
        members.CutOff(cut);
        Task<string> strict = Sql.OnThread(() => newer.Run(read));
        await members.RevokeAsync(other, members.RunAsync(other, "UPDATE t SET v = 2"));

        Assert.Equal("1,1", await members.RunAsync(cut, "SELECT v FROM t", "-stale"));
        await Sql.FailsAsync(Failed, members.TimeOutAsync(cut, strict));
    }

    [Theory]
    [InlineData("scalar")]
    [InlineData("non-query")]
    [InlineData("unread")]
    public async Task An_unconfirmed_statement_that_returns_rows_throws(string call)
    {
        await using Databases members = await Databases.StartAsync();
        (_, int follower, _) = await members.RolesAsync();
        using SqliteConnection connection = members.Open(follower);
        var cut = new TaskCompletionSource();
        connection.CreateFunction("cut", () =>
        {
            members.CutOff(follower);
            cut.SetResult();
            return 1;
        });
        using var insert = new SqliteCommand("INSERT INTO t VALUES (cut()) RETURNING v", connection);
        Task inserted = Sql.OnThread(() =>
        {
            using SqliteDataReader? unread = call == "unread" ? insert.ExecuteReader() : null;
            return call == "scalar" ? insert.ExecuteScalar() : unread is null ? insert.ExecuteNonQuery() : 0;
        });
        await cut.Task;
        SqliteException error = await Assert.ThrowsAnyAsync<SqliteException>(() => members.TimeOutAsync(follower, inserted));
        Assert.Contains(error.SqliteExtendedErrorCode, new[] { Failed, CommitUnknownException.Code });
    }

    [Fact]
    public async Task Any_connection_throws_one_type_for_an_unknown_commit_and_another_for_a_failed_one()
    {
        await using Databases members = await Databases.StartAsync(2);
        int cut = await members.Cluster.LeaderAsync();
        await members.TakeTurnAsync(cut);
        using SqliteConnection connection = members.Open(cut);
        using (SqliteTransaction transaction = connection.BeginTransaction())
        {
            connection.Run("INSERT INTO t VALUES (1)");
            members.CutOff(cut);
            Task commit = Sql.OnThread(() => transaction.CommitAsync()).Unwrap();
            await members.SentAsync(cut);
            await Assert.ThrowsAsync<CommitUnknownException>(() => members.TimeOutAsync(cut, commit));
        }

        await Assert.ThrowsAsync<TransactionFailedException>(() => members.TimeOutAsync(cut, Sql.OnThread(connection.BeginTransaction)));
        await Assert.ThrowsAsync<TransactionFailedException>(() => members.TimeOutAsync(cut, Sql.OnThread(() => connection.Run("DELETE FROM t"))));
        connection.Fails(1, "NO SQL");
    }

    /// <summary>As sqlite-net's RunInTransaction does it.</summary>
    [Fact]
    public async Task A_savepoint_that_could_not_commit_leaves_no_transaction_open()
    {
        await using Databases members = await Databases.StartAsync(2);
        int cut = await members.Cluster.LeaderAsync();
        await members.TakeTurnAsync(cut);
        using SqliteConnection connection = members.Open(cut);
        connection.Run("SAVEPOINT s; INSERT INTO t VALUES (1)");
        members.CutOff(cut);
        Task release = Sql.OnThread(() => connection.Run("RELEASE s"));
        await members.SentAsync(cut);
        await Assert.ThrowsAsync<CommitUnknownException>(() => members.TimeOutAsync(cut, release));
        Assert.Equal(1, SQLitePCL.raw.sqlite3_get_autocommit(connection.Handle));
    }

    [Fact]
    public async Task A_commit_whose_thread_is_interrupted_is_unknown()
    {
        await using Databases members = await Databases.StartAsync(2);
        int cut = await members.Cluster.LeaderAsync();
        await members.TakeTurnAsync(cut);
        using SqliteConnection connection = members.Open(cut);
        connection.Run("BEGIN IMMEDIATE; INSERT INTO t VALUES (1)");
        members.CutOff(cut);
        Thread? caller = null;
        Task commit = Sql.OnThread(() => (caller = Thread.CurrentThread, connection.Run("COMMIT")));
        await members.SentAsync(cut);
        caller!.Interrupt();
        await Sql.FailsAsync(CommitUnknownException.Code, commit);
    }

    /// <summary>The lost commit and the winner have the same change counter.</summary>
    [Fact]
    public async Task A_connection_that_has_read_a_lost_commit_forgets_it()
    {
        await using Databases members = await Databases.StartAsync();
        (int cut, int other, _) = await members.RolesAsync();
        await members.TakeTurnAsync(cut);
        using SqliteConnection loser = members.Open(cut);
        using SqliteConnection witness = members.Open(cut);
        witness.Run("SELECT v FROM t");
        loser.Run("BEGIN IMMEDIATE; INSERT INTO t VALUES ('lost')");
        members.CutOff(cut);
        Task lost = Sql.OnThread(() => loser.Run("COMMIT"));
        Assert.Equal("lost", witness.Run("BEGIN IMMEDIATE; SELECT v FROM t"));

        await members.RevokeAsync(other, members.RunAsync(other, "INSERT INTO t VALUES ('wins')"));
        Assert.Contains(members.Cluster.Applications.Logged, line => line.Contains($"member {cut} has the write turn", StringComparison.Ordinal));
        members.Heal();
        await Sql.FailsAsync(Failed, lost);
        witness.Fails(Failed, "ROLLBACK");
        Assert.Equal(("wins", "wins"), (witness.Run("SELECT v FROM t"), loser.Run("SELECT v FROM t")));
    }

    /// <summary>The lost schema and the winner's have the same cookie.</summary>
    [Fact]
    public async Task No_connection_keeps_a_schema_that_was_lost()
    {
        await using Databases members = await Databases.StartAsync();
        (int cut, int other, _) = await members.RolesAsync();
        await members.TakeTurnAsync(cut);
        using SqliteConnection loser = members.Open(cut);
        using SqliteConnection next = members.Open(cut);
        loser.Run("BEGIN IMMEDIATE; CREATE TABLE lost (v)");
        members.CutOff(cut);
        Task lost = Sql.OnThread(() => loser.Run("COMMIT"));
        Task<string> tables = Sql.OnThread(() => next.Run("BEGIN IMMEDIATE; SELECT name FROM sqlite_schema; ROLLBACK"));

        await members.RevokeAsync(other, members.RunAsync(other, "CREATE TABLE wins (v)"));
        members.Heal();
        await Sql.FailsAsync(Failed, lost);
        Assert.Equal("t,wins", await tables);
        loser.Fails(1, "INSERT INTO lost VALUES (1)");
    }

    [Fact]
    public async Task A_failover_fails_no_transaction_at_a_survivor()
    {
        await using Databases members = await Databases.StartAsync();
        (int leader, int follower, int other) = await members.RolesAsync();
        using SqliteConnection open = members.Open(follower);
        open.Run("BEGIN IMMEDIATE; INSERT INTO t VALUES (1)");
        members.CutOff(leader);
        await Task.WhenAll(members.RunAsync(other, "INSERT INTO t VALUES (2)"), Sql.OnThread(() => open.Run("COMMIT")), members.Cluster.CrashAsync(leader));
        Assert.Equal("1,2", open.Run("SELECT v FROM t"));
    }

    [Fact]
    public async Task A_reader_keeps_its_version_and_may_write_only_while_that_is_the_newest()
    {
        await using Databases members = await Databases.StartAsync(1, $"CREATE TABLE t AS SELECT 1 v, randomblob(3000) b FROM {Sql.Numbers(600)}");
        using SqliteConnection connection = members.Open(1);
        using (SqliteDataReader open = new SqliteCommand("SELECT v FROM t", connection).ExecuteReader())
        {
            connection.Run("PRAGMA cache_size = 10; UPDATE t SET v = 2 WHERE rowid = 1; BEGIN; UPDATE t SET v = 9; ROLLBACK; DELETE FROM t WHERE rowid = 2");
            await members.RunAsync(1, "UPDATE t SET v = 3; UPDATE t SET v = 4; UPDATE t SET v = 5");
            Assert.Equal("600", connection.Run("SELECT sum(v) FROM t"));
            connection.Fails(Failed, "UPDATE t SET v = v + 1");
        }

        Assert.Equal("6,ok", connection.Run("UPDATE t SET v = v + 1; SELECT DISTINCT v FROM t; PRAGMA integrity_check"));
    }

    [Fact]
    public async Task What_would_bypass_the_commit_is_refused()
    {
        await using Databases members = await Databases.StartAsync(1);
        using SqliteConnection connection = members.Open(1);
        connection.Fails(1, "PRAGMA locking_mode = EXCLUSIVE");
        Assert.Equal("delete", connection.Run("PRAGMA journal_mode = WAL"));
        await Sql.FailsAsync(8, members.RunAsync(1, "INSERT INTO t VALUES (1)", ";Mode=ReadOnly"));

        string name = members.NameOf(1);
        using SqliteConnection unlocked = Sql.Open($"Data Source=file:{name}?vfs=veche&nolock=1");
        unlocked.Fails(Failed, "INSERT INTO t VALUES (1)");
        using SqliteConnection local = Sql.Open($"Data Source={new Uri(members.FileOf(1, "local.db"))}");
        local.Run($"CREATE TABLE own (v); ATTACH 'file:{name}?vfs=veche' AS shared");
        local.Fails(Failed, "BEGIN; INSERT INTO own VALUES (1); INSERT INTO t VALUES (1); COMMIT");
        Assert.Equal("2", connection.Run("INSERT INTO t VALUES (2); SELECT v FROM t"));
    }

    [Fact]
    public async Task Bad_registrations_are_refused()
    {
        Assert.All(
            ["Data Source=shop.db", "FILE:shop.db", ":memory:"],
            static name => Assert.Throws<ArgumentException>(() => new ServiceCollection().AddReplicatedSqlite(name)));
        Assert.Throws<InvalidOperationException>(static () => new ServiceCollection().AddReplicatedSqlite("one").AddReplicatedSqlite("two"));
        await using Databases members = await Databases.StartAsync(1);
        Applications applications = members.Cluster.Applications;
        string taken = new SqliteConnectionStringBuilder(members.ConnectionString(1)).DataSource;
        Assert.Throws<InvalidOperationException>(() => applications.Build([], services => services.AddReplicatedSqlite(taken)));
        Assert.Throws<OptionsValidationException>(
            () => applications.Build(new() { ["Replica:Sqlite:WaitTimeout"] = "30" }, static services => services.AddReplicatedSqlite("days")));
    }
}
