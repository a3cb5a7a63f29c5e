using System.Text;
using Veche.Cli.Embedded;
using Veche.Cli.Tests.Client;
using Veche.Remote;

namespace Veche.Cli.Tests.Embedded;

/// <summary><c>veche sql</c> and <c>veche status URL</c>.</summary>
public sealed class SqlCommandTests : IAsyncLifetime
{
    private const string Endless = "(WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT i FROM n)";

    private ShopApplication _shop = null!;

    public async ValueTask InitializeAsync()
    {
        _shop = await ShopApplication.StartAsync();
        await _shop.WriteAsync("CREATE TABLE t (v UNIQUE); CREATE TABLE c (v REFERENCES t (v) DEFERRABLE INITIALLY DEFERRED); INSERT INTO t VALUES (1), (2)");
    }

    public ValueTask DisposeAsync() => _shop.DisposeAsync();

    [Fact]
    public async Task Values_keep_their_types_in_each_format()
    {
        const string Query = "SELECT 9007199254740993 i, 1.0 r, 1e999 f, NULL n, '' e, 'a,\"é\"' || char(10, 27) t, x'00ff' \"[b]\"; SELECT v FROM t WHERE 0";
        Assert.Equal(new Ended(0, "i,r,f,n,e,t,[b]\n9007199254740993,1.0,9e999,,\"\",\"a,\"\"é\"\"\n\e\",X'00FF'\nv\n", ""), await _shop.SqlAsync(Query));
        Assert.Equal(
            """{"i":9007199254740993,"r":1.0,"f":9e999,"n":null,"e":"","t":"a,\u0022\u00E9\u0022\n\u001B","[b]":{"base64":"AP8="}}""",
            (await _shop.SqlAsync(Query, "-o", "json")).Output.Trim());
        Assert.Matches(@"(?s)\[b\].*NULL.*\\x1b.*│ v │", (await _shop.SqlAsync(Query, "-o", "table")).Output);
        Assert.Equal("name,type\nc,table\nt,table\n", (await _shop.SqlAsync(".tables")).Output);
        Assert.Equal("CREATE TABLE t (v UNIQUE);\n", (await _shop.SqlAsync(".schema T")).Output);
        Assert.Equal(1, (await _shop.SqlAsync(".schema x' OR '1")).Code);
    }

    [Fact]
    public async Task A_script_that_fails_or_is_not_allowed_changes_nothing_and_touches_no_file()
    {
        string file = Path.Combine(_shop.Home, "other.db");
        (string Script, string Reason)[] scripts =
        [
            ("INSERT INTO t VALUES (1), (1)", "line 2: UNIQUE"), ("SELEC", "syntax"), ("INSERT INTO c VALUES (7)", "at the commit"), ("SELECT $x", "parameter"),
            ($"ATTACH '{file}' AS o", "no other file"), ($"VACUUM INTO '{file}'", "VACUUM"), ("SELECT load_extension('x')", "not allowed"),
            ($"PRAGMA temp_store_directory = '{_shop.Home}'", "only be read"), ("PRAGMA hard_heap_limit = 1", "only be read"),
                ("PRAGMA writable_schema = 1", "only be read"),
            ("PRAGMA foreign_keys = 0", "first statement"), ("BEGIN; SELECT 1", "cut short"), ("COMMIT", "without a BEGIN"), ("BEGIN; ROLLBACK", "SAVEPOINT"),
            ("BEGIN; COMMIT; SELEC", "syntax"), ("SELECT zeroblob(100000000)", "too big"), ("SELECT 1\0", "UTF-8"),
            ($"SELECT zeroblob(1000000) FROM {Endless}", "at most 16 MiB"),
        ];
        foreach ((string script, string reason) in scripts)
        {
            Ended ended = await _shop.SqlAsync($"DELETE FROM t;\n{script}", "--write");
            Assert.True(
                ended is (1, "", var error) && error.Contains(reason, StringComparison.Ordinal) && error.Contains("Nothing was changed"), $"{script}: {ended}");
        }

        foreach (string script in (string[])["DELETE FROM t", "WITH x AS (SELECT 1) DELETE FROM t", "PRAGMA user_version = 1", $"VACUUM INTO '{file}'",
            "CREATE TEMP TABLE x (v)"])
        {
            Assert.Equal((script, 1), (script, (await _shop.SqlAsync(script)).Code));
        }

        Assert.Equal("v\n1\n2\n", (await _shop.SqlAsync("SELECT v FROM t")).Output);
        Assert.False(File.Exists(file));
    }

    [Fact]
    public async Task A_dump_with_its_own_transaction_runs()
    {
        Assert.Equal(
            new Ended(0, "v\n7\n", "committed: 1 row changed\n"),
            await _shop.SqlAsync("PRAGMA foreign_keys=OFF;\r\nBEGIN TRANSACTION; INSERT INTO c VALUES (7) RETURNING v; COMMIT; -- end", "--write"));
        Assert.Equal("v\n7\n", (await _shop.SqlAsync("SELECT v FROM c")).Output);
    }

    [Fact]
    public async Task Rows_that_were_rolled_back_are_not_counted_and_no_column_is_dropped()
    {
        const string Script = "SAVEPOINT s; INSERT INTO t VALUES (8), (9); ROLLBACK TO s; INSERT INTO t VALUES (10); SELECT 1 a, 2 a";
        Assert.Equal(new Ended(0, "{\"a\":1,\"a:2\":2}\n", "committed: 1 row changed\n"), await _shop.SqlAsync(Script, "--write", "-o", "json"));
    }

    [Fact]
    public async Task Output_that_fails_stops_a_query_and_does_not_deny_a_commit()
    {
        using var full = new StreamWriter(new FullStream()) { AutoFlush = true };
        Task<int> SendAsync(params string[] words) => CommandLine.RunAsync(
            ["sql", _shop.Url, .. words, "-H", "Key: secret"], new() { Output = full, Error = TextWriter.Null }, CancellationToken.None);
        Assert.Equal(1, await SendAsync($"SELECT i FROM {Endless} WHERE i = 1"));
        Assert.Equal(3, await SendAsync("INSERT INTO t VALUES (11) RETURNING 1", "--write"));
        await UntilAsync(() => _shop.Running == 0);
    }

    [Fact]
    public async Task Rows_come_while_a_query_runs_and_it_stops_when_its_caller_leaves()
    {
        using var leaves = new CancellationTokenSource();
        using var output = new Lines();
        Task<Ended> query = Run.InvokeAsync(output, leaves.Token, "sql", _shop.Url, $"SELECT i FROM {Endless} WHERE i = 1", "-H", "Key: secret");
        await UntilAsync(() => output.All.Contains("1"));
        await _shop.WriteAsync("INSERT INTO t VALUES (3)");
        await leaves.CancelAsync();
        Assert.Equal(1, (await query).Code);
        await UntilAsync(() => _shop.Running == 0);
    }

    [Fact]
    public async Task A_write_whose_caller_leaves_gives_the_turn_back()
    {
        using var leaves = new CancellationTokenSource();
        await UntilAsync(() => _shop.Running == 0);
        Task<Ended> script = Run.CommandAsync(leaves.Token, "sql", _shop.Url, $"DELETE FROM t; SELECT count(*) FROM {Endless}", "--write", "-H", "Key: secret");
        await UntilAsync(() => _shop.Running == 1);
        await leaves.CancelAsync();
        Assert.Equal(3, (await script).Code);
        await UntilAsync(() => _shop.Running == 0);
        Assert.Equal("committed: 2 rows changed\n", (await _shop.SqlAsync("DELETE FROM t", "--write")).Error);
    }

    [Fact]
    public async Task Only_a_whole_answer_of_the_member_is_a_success()
    {
        Task<Ended> AtAsync(string prefix, params string[] more) => Run.CommandAsync(["sql", _shop.Url.Replace("/replica", prefix), "SELECT 1", .. more]);
        Assert.True(await _shop.SqlAsync(
            $"SELECT iif(i < 50000, i, abs(-9223372036854775807 - i / i)) FROM {Endless}") is (1, [_, ..], "veche: line 1: integer overflow\n"));
        Ended[] ended = await Task.WhenAll(AtAsync("/cut"), AtAsync("/cut", "--write"), AtAsync("/proxy", "--write"), AtAsync("/replica"), AtAsync("/x"));
        Assert.Equal([1, 3, 3, 5, 2], ended.Select(static one => one.Code));
        Assert.Equal(4, (await Run.CommandAsync("sql", $"http://127.0.0.1:{TestPorts.Free(1)[0]}", "SELECT 1", "--write")).Code);
    }

    [Fact]
    public async Task Status_names_the_holder_of_the_turn()
    {
        await _shop.WriteAsync("INSERT INTO t VALUES (3)");
        Ended status = await _shop.StatusAsync();
        Assert.Equal(0, status.Code);
        Assert.Matches(@"(?s)leader.*member 1 has the write turn\narchive: none\nmember 1 is healthy", status.Output);

        await ((IAsyncDisposable)_shop.Replica.Host).DisposeAsync();
        Assert.True(await _shop.StatusAsync() is (1, var lines, _) && lines.Contains("is not healthy", StringComparison.Ordinal));
    }
}

/// <summary>What <c>veche sql</c> makes of its input.</summary>
public sealed class SqlInputTests
{
    [Theory]
    [InlineData("SELECT 1;", true)]
    [InlineData("SELECT ';' ; -- it's done", true)]
    [InlineData(".schema t", true)]
    [InlineData("DELETE FROM t", false)]
    [InlineData("DELETE FROM t -- all;", false)]
    [InlineData("SELECT 'a;", false)]
    [InlineData("DELETE FROM t /* a;", false)]
    [InlineData("begin; DELETE FROM t;", false)]
    [InlineData("BEGIN; SAVEPOINT s; ROLLBACK TO s;", false)]
    [InlineData("savepoint s; DELETE FROM t;", false)]
    [InlineData("SAVEPOINT s; SAVEPOINT t; DELETE FROM t; RELEASE t;", false)]
    [InlineData("SAVEPOINT s; DELETE FROM t; ROLLBACK TO s; RELEASE s;", true)]
    [InlineData("BEGIN; SAVEPOINT s; ROLLBACK TO s; COMMIT;", true)]
    [InlineData("BEGIN; DELETE FROM t;\ncommit;", true)]
    [InlineData("CREATE TRIGGER x AFTER DELETE ON t BEGIN SELECT CASE WHEN 1 THEN 2 END;", false)]
    [InlineData("CREATE TRIGGER x AFTER DELETE ON t BEGIN SELECT 1; END;", true)]
    public void The_shell_sends_only_what_is_complete(string input, bool isComplete) => Assert.Equal(isComplete, SqlShell.IsComplete(input));

    [Fact]
    public void A_script_reads_the_same_however_it_was_saved_or_is_refused()
    {
        foreach (Encoding encoding in (Encoding[])[new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode])
        {
            Assert.Equal("SELECT 'é'", SqlCommand.ReadScript(new MemoryStream([.. encoding.Preamble, .. encoding.GetBytes("SELECT 'é'")])));
        }

        Assert.Throws<CommandFailedException>(() => SqlCommand.ReadScript(new MemoryStream(Encoding.Latin1.GetBytes("SELECT 'é'"))));
        Assert.Throws<CommandFailedException>(() => SqlCommand.ReadScript(new MemoryStream(new byte[(16 << 20) + 1])));
    }

    [Fact]
    public void Another_machine_needs_TLS() => Assert.Contains("--allow-http", Assert.Throws<CommandFailedException>(() =>
        RouteOptions.Connect(CommandLine.Create().Parse(["sql", "x"]), "http://shop.invalid/replica")).Message, StringComparison.Ordinal);
}

file sealed class FullStream : MemoryStream
{
    public override void Write(ReadOnlySpan<byte> buffer) => throw new IOException("no space");
}
