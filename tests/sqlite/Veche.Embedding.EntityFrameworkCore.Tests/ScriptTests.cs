using System.Text;
using Veche.Embedding.Sqlite;
using Veche.Embedding.Sqlite.Scripts;
using Veche.Hosting;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>An operator's scripts, as a member runs them.</summary>
public sealed class ScriptTests : IAsyncLifetime
{
    private const string Endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)";

    private Databases _members = null!;

    private DatabaseMember Member => DatabaseRegistration.Of(_members.Cluster[1]).Member;

    public async ValueTask InitializeAsync() => _members = await Databases.StartAsync(
        1, "CREATE TABLE t (v UNIQUE); CREATE TABLE child (v REFERENCES t (v) DEFERRABLE INITIALLY DEFERRED); INSERT INTO t VALUES (1)");

    public ValueTask DisposeAsync() => _members.DisposeAsync();

    [Fact]
    public async Task Each_script_gives_its_lines_or_its_refusal()
    {
        (string Script, string Outcome)[] reads =
        [
            ("-- nothing", "{'changes':0}"),
            ("SELECT 1 a, 2.0 b, 1e300 c, 1.5 d, 9e999 e, -9e999 f, 'x' g, x'01' h, NULL i",
                "{'columns':['a','b','c','d','e','f','g','h','i']} [1,2.0,1E+300,1.5,9e999,-9e999,'x',{'base64':'AQ=='},null] {'changes':0}"),
            ("SELECT v FROM t WHERE v = 0; PRAGMA foreign_keys", "{'columns':['v']} {'columns':['foreign_keys']} [1] {'changes':0}"),
            ("PRAGMA foreign_keys = OFF; PRAGMA foreign_keys", "{'columns':['foreign_keys']} [0] {'changes':0}"),
            ("PRAGMA page_size", "{'columns':['page_size']} [4096] {'changes':0}"),
            ("PRAGMA PAGE_SIZE = 512", "line 1: PRAGMA PAGE_SIZE can only be read here"),
            ("PRAGMA foreign_keys = ON;\n\n  DELETE FROM t", "line 3: this statement writes"),
            ("SELECT ?", "line 1: the statement has a parameter"),
            ("SELECT abs(-9223372036854775807 - v) FROM t", "line 1: integer overflow"),
            ("SELECT zeroblob(65 << 20)", "line 1: string or blob too big"),
            ("SELECT load_extension('x')", "line 1: load_extension is not allowed"),
            ("ATTACH ':memory:' AS other", "line 1: a script reaches no other file"),
            ("SELECT 1\0", "The script is not text in UTF-8"),
        ];
        (string Script, string Outcome)[] writes =
        [
            ("BEGIN; INSERT INTO t VALUES (2); COMMIT; BEGIN; INSERT INTO t VALUES (3); COMMIT", "{'changes':2}"),
            ("SAVEPOINT a; DELETE FROM t WHERE v = 3; RELEASE a; SAVEPOINT b; DELETE FROM t; ROLLBACK TO B; ROLLBACK TO b", "{'changes':1}"),
            ("PRAGMA user_version = 3; PRAGMA user_version", "{'columns':['user_version']} [3] {'changes':0}"),
            ("DELETE FROM t; BEGIN", "the script ends between a BEGIN and its COMMIT"),
            ("DELETE FROM t; BEGIN; BEGIN", "line 1: BEGIN comes twice"),
            ("DELETE FROM t; COMMIT", "line 1: COMMIT comes without a BEGIN"),
            ("DELETE FROM t; ROLLBACK", "line 1: a script is one transaction. To try"),
            ("DELETE FROM t; PRAGMA foreign_keys = OFF", "line 1: a script is one transaction, so PRAGMA foreign_keys"),
            ("DELETE FROM t; UPDATE sqlite_schema SET sql = ''", "line 1: table sqlite_master may not be modified"),
            ("INSERT INTO child VALUES (9)", "at the commit: SQLite Error 19"),
            ("DELETE FROM t; SELECT zeroblob(13 << 20)", "line 1: a script that writes may return at most 16 MiB"),
        ];
        foreach (((string script, string outcome), bool isWrite) in reads.Select(static one => (one, false)).Concat(writes.Select(static one => (one, true))))
        {
            Assert.StartsWith(outcome, await OutcomeAsync(Encoding.UTF8.GetBytes(script), isWrite), StringComparison.Ordinal);
        }

        Assert.StartsWith("The script is not text in UTF-8", await OutcomeAsync([.. "SELECT '"u8, 0xE9, (byte)'\''], writes: false), StringComparison.Ordinal);
        Assert.Contains("'opcode'", await OutcomeAsync([.. "EXPLAIN DELETE FROM t"u8], writes: false), StringComparison.Ordinal);
        Assert.Equal("1,2", await _members.RunAsync(1, "SELECT v FROM t"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rows_are_sent_and_flushed_early_unless_the_script_writes(bool writes)
    {
        using var client = new Client();
        await ScriptRunner.RunAsync(Member, Encoding.UTF8.GetBytes($"SELECT printf('%.40000c', 'x') FROM {Sql.Numbers(3)}"), writes, client, default);
        Assert.Equal(writes ? [3] : [1, 2, 3], client.Flushes.Select(static bytes => bytes / 40_000).Where(static rows => rows > 0).Distinct());
        Assert.Equal(client.Length, client.Flushes[^1]);
    }

    [Fact]
    public async Task An_error_after_the_first_rows_is_the_last_line()
    {
        string outcome = await OutcomeAsync([.. "SELECT printf('%.40000c', 'x');\nSELECT abs(-9223372036854775807 - v) w FROM t"u8], writes: false);
        Assert.EndsWith("x'] {'error':'line 2: integer overflow'}", outcome, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_query_that_computes_sends_its_first_row_and_ends_when_its_caller_leaves()
    {
        using var leaving = new CancellationTokenSource();
        using var client = new Client(leaving.Cancel);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => ScriptRunner.RunAsync(Member, Encoding.UTF8.GetBytes($"{Endless} SELECT i FROM n WHERE i = 1"), writes: false, client, leaving.Token));
        Assert.Equal("{'columns':['i']} [1]", client.Lines);
    }

    [Fact]
    public async Task Eight_scripts_run_at_a_time_and_each_gives_its_place_back()
    {
        using var leaving = new CancellationTokenSource();
        Task[] waiting;
        using (var holder = _members.Open(1))
        {
            holder.Run("BEGIN IMMEDIATE");
            waiting = [.. Enumerable.Range(0, 8).Select(_ => ScriptRunner.RunAsync(Member, "DELETE FROM t"u8.ToArray(), true, Stream.Null, leaving.Token))];
            RefusedException refused = await Assert.ThrowsAsync<RefusedException>(() => OutcomeAsync([.. "SELECT 1"u8], writes: false));
            Assert.Equal(RefusalReason.TooBusy, refused.Reason);
            await UntilAsync(() => Member.Writes.Waiting == 8);
            await leaving.CancelAsync();
            await Task.WhenAll(waiting.Select(static script => Assert.ThrowsAnyAsync<OperationCanceledException>(() => script)));
        }

        Assert.Equal("{'columns':['v']} [1] {'changes':0}", await OutcomeAsync([.. "SELECT v FROM t"u8], writes: true));
    }

    private async Task<string> OutcomeAsync(byte[] script, bool writes)
    {
        using var client = new Client();
        try
        {
            await ScriptRunner.RunAsync(Member, script, writes, client, default);
            return client.Lines;
        }
        catch (ArgumentException refusal)
        {
            Assert.Equal(0, client.Length);
            return refusal.Message;
        }
    }

    private sealed class Client(Action? afterFlush = null) : MemoryStream
    {
        /// <summary>How many bytes had been written at each.</summary>
        public List<long> Flushes { get; } = [];

        public string Lines => Encoding.UTF8.GetString(ToArray()).Replace('"', '\'').Replace('\n', ' ').TrimEnd();

        public override void Flush()
        {
            Flushes.Add(Length);
            afterFlush?.Invoke();
        }
    }
}
