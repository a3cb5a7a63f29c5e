using System.Diagnostics;
using System.Net.Http.Json;
using Microsoft.Data.Sqlite;
using Veche.Raft;
using Veche.Replica;
using Veche.Samples.Ledger;

namespace Veche.Embedding.Tests;

/// <summary>A state in SQLite through crashes.</summary>
public sealed class LedgerSampleTests : IDisposable
{
    private static readonly Transfer Gift = new("bank", "ann", 1);

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-ledger-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_crash_leaves_state_position_and_results_at_one_checkpoint()
    {
        using (var ledger = new Ledger(_directory))
        {
            Apply(ledger, Encode(ledger, 1));
            ledger.Flush();
            Assert.Equal("Applied 2", Apply(ledger, Encode(ledger, 2)));
            Assert.Equal(1, ledger.DurableIndex);
        }

        using var restarted = new Ledger(_directory);
        Assert.Equal((1, 1), (restarted.Applied.Index, restarted.BalanceOf("ann")));
        Assert.Equal("Applied 2", Apply(restarted, Encode(restarted, 2)));
        Assert.Equal("Duplicate 1", Apply(restarted, Encode(restarted, 1)));
    }

    [Fact]
    public void The_database_of_the_first_release_is_adopted_once()
    {
        using (var old = new FirstRelease(_directory))
        {
            Apply(old, Encode(old, 1));
            old.Flush();
        }

        foreach (int request in (int[])[2, 3])
        {
            using var ledger = new Ledger(_directory);
            Assert.Equal("Duplicate 1", Apply(ledger, Encode(ledger, 1)));
            Assert.Equal($"Applied {request}", Apply(ledger, Encode(ledger, request)));
            ledger.Flush();
        }
    }

    [Fact]
    public void Rows_without_a_checkpoint_are_not_ignored()
    {
        using (var old = new SqliteConnection($"Data Source={Path.Combine(_directory, "ledger.db")};Pooling=false"))
        {
            old.Open();
            new SqliteCommand("CREATE TABLE checkpoint (bytes); CREATE TABLE accounts AS SELECT 'ann', 5", old).ExecuteNonQuery();
        }

        Assert.Contains("has rows", Assert.Throws<IOException>(() => new Ledger(_directory)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Half_a_batch_is_never_committed()
    {
        using (var ledger = new Ledger(_directory))
        {
            Assert.Throws<StateMachineFailedException>(() => Apply(ledger, Encode(ledger, 1), "no command"u8.ToArray()));
            ledger.Flush();
            Assert.Throws<InvalidOperationException>(ledger.Capture);
        }

        using var restarted = new Ledger(_directory);
        Assert.Equal((0, 0), (restarted.Applied.Index, restarted.BalanceOf("ann")));
    }

    [Fact]
    public void An_image_is_pinned_and_is_installed_completely_or_not_at_all()
    {
        using var source = new Ledger(Path.Combine(_directory, "source"));
        Apply(source, Encode(source, 1));
        using IStateImage image = source.Capture();
        Apply(source, Encode(source, 2));
        source.Flush();
        var bytes = new MemoryStream();
        image.WriteTo(bytes);
        using (var target = new Ledger(_directory))
        {
            Assert.Throws<EndOfStreamException>(() => target.Restore(new MemoryStream(bytes.ToArray()[..^1]), image.Applied));
        }

        using (var target = new Ledger(_directory))
        {
            Assert.Equal(0, target.BalanceOf("ann"));
            target.Restore(new MemoryStream(bytes.ToArray()), image.Applied);
        }

        using var restarted = new Ledger(_directory);
        Assert.Equal((1, 1), (restarted.Applied.Index, restarted.BalanceOf("ann")));
        Assert.Equal("Duplicate 1", Apply(restarted, Encode(restarted, 1)));
    }

    [Fact]
    public async Task A_new_member_gets_the_database_and_all_recover_from_a_crash()
    {
        await using var cluster = new Cluster<Ledger>(1) { Options = static options => options with { SnapshotEntries = 5, TrailingEntries = 0 } };
        await cluster.StartAsync(1, 2);
        Guid key = Guid.CreateVersion7();
        long? balance = await cluster[1].ProposeAsync(Gift, key);
        while (cluster[1].Host.Status.FirstIndex == 1)
        {
            balance = await cluster[1].ProposeAsync(Gift);
        }

        await cluster[1].AddMemberAsync(2, cluster.AddressOf(2));
        Assert.Equal(balance + 1, await cluster[2].ProposeAsync(Gift));
        await cluster.CrashAsync(1, 2);
        await cluster.StartAsync(1, 2);
        foreach (int id in (int[])[1, 2])
        {
            Assert.Equal(1, await cluster[id].ProposeAsync(Gift, key));
            Assert.Equal(balance + 1, await cluster[id].ReadAsync(static ledger => ledger.BalanceOf("ann")));
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Each_transfer_counts_once_when_the_process_is_killed_under_load()
    {
        int[] ports = TestPorts.Free(2);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{ports[1]}") };
        Guid[] keys = [.. Enumerable.Range(0, 300).Select(static _ => Guid.CreateVersion7())];
        var results = new long[keys.Length];
        foreach (int killAt in (int[])[150, int.MaxValue])
        {
            using Process process = Process.Start(
                JobsSampleTests.ProgramOf("Veche.Samples.Ledger"),
                [
                    $"--Replica:DataDirectory={_directory}", $"--Replica:Members:1=127.0.0.1:{ports[0]}", $"--Urls={http.BaseAddress}",
                    "--Replica:RequestTimeout=00:01:00", "--Logging:LogLevel:Default=Error", "--Logging:LogLevel:Microsoft=None",
                ]);
            try
            {
                await JobsSampleTests.UntilAsync(async () => (await http.GetAsync("/health")).IsSuccessStatusCode);
                await Parallel.ForAsync(0, keys.Length, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (i, _) =>
                {
                    if (i == killAt)
                    {
                        process.Kill();
                    }

                    if (await TryTransferAsync(http, keys[i]) is { } balance)
                    {
                        Assert.Contains(results[i], (long[])[0, balance]);
                        results[i] = balance;
                    }
                });
            }
            finally
            {
                process.Kill();
                await process.WaitForExitAsync();
            }
        }

        Assert.Equal(Enumerable.Range(1, keys.Length).Select(static balance => (long)balance), results.Order());
    }

    /// <summary>Null when the process was killed.</summary>
    private static async Task<long?> TryTransferAsync(HttpClient http, Guid key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/transfers?from=bank&to=ann&amount=1") { Headers = { { "Idempotency-Key", $"{key}" } } };
        try
        {
            using HttpResponseMessage answer = await http.SendAsync(request);
            return await answer.Content.ReadFromJsonAsync<long>();
        }
        catch (Exception exception) when (exception is HttpRequestException or System.Net.Sockets.SocketException)
        {
            return null;
        }
    }

    private static ReadOnlyMemory<byte> Encode(TypedStateMachine ledger, int request) =>
        ledger.Encode(Gift, new RequestId(RequestId.SessionAt(request, 0))).Memory;

    private static string? Apply(TypedStateMachine ledger, params ReadOnlyMemory<byte>[] commands)
    {
        var batch = new ApplyBatch();
        foreach (ReadOnlyMemory<byte> command in commands)
        {
            batch.Add(new Committed(new LogPosition(ledger.Applied.Index + batch.Count + 1, 1), EntryKind.Command, command, WantsResult: true));
        }

        ledger.Apply(batch);
        return batch.ResultOf(0)?.ToString();
    }

    private sealed class FirstRelease : DurableStateMachine, IDisposable
    {
        private readonly SqliteConnection _database;

        public FirstRelease(string directory)
            : base(LedgerFormats.Default)
        {
            _database = new SqliteConnection($"Data Source={directory}/ledger.db;Pooling=false");
            _database.Open();
            Run("""
                PRAGMA journal_mode = WAL;
                CREATE TABLE IF NOT EXISTS accounts (name TEXT PRIMARY KEY, balance INTEGER NOT NULL) WITHOUT ROWID;
                CREATE TABLE IF NOT EXISTS checkpoint (id INTEGER PRIMARY KEY, bytes BLOB NOT NULL);
                BEGIN
                """);
            Handle<Transfer, long?>("transfer", _ => Run("INSERT INTO accounts VALUES ('ann', 1)"));
        }

        public void Dispose() => _database.Dispose();

        protected override void Commit(byte[] checkpoint) => Run($"REPLACE INTO checkpoint VALUES (1, x'{Convert.ToHexString(checkpoint)}'); COMMIT; BEGIN");

        protected override IStateImage OpenImage() => throw new NotSupportedException();

        protected override void Load(Stream source) => throw new NotSupportedException();

        private int Run(string sql) => new SqliteCommand(sql, _database).ExecuteNonQuery();
    }
}
