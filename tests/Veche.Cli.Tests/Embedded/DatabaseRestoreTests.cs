using Microsoft.Data.Sqlite;
using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests.Embedded;

/// <summary><c>veche restore</c> and <c>veche backup verify</c> on the archive of a replicated database.</summary>
public sealed class DatabaseRestoreTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-restore-").FullName;

    private string Archive => At("archive");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Each_time_restores_the_rows_of_a_model_as_a_plain_file_and_as_a_new_cluster()
    {
        const string Rows = "SELECT coalesce(group_concat(k, ' '), 'none') k FROM t";
        var (random, model, points) = (new Random(108), new SortedSet<int>(), new List<(string Time, string Rows)>());
        await using (ShopApplication shop = await ShopApplication.StartAsync(Archive))
        {
            await shop.WriteAsync("CREATE TABLE t (k INTEGER PRIMARY KEY, v)");
            for (int i = 0; i < 8; i++)
            {
                int key = random.Next(6);
                await shop.WriteAsync(model.Add(key)
                    ? $"INSERT INTO t VALUES ({key}, randomblob({random.Next(2_000_000)}))"
                    : $"DELETE FROM t WHERE k = {key} AND {model.Remove(key)}");
                await shop.ArchivedAsync();
                long nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
                points.Add(($"{nowMs}", model.Count == 0 ? "none" : string.Join(' ', model)));
                await UntilAsync(() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > nowMs);
            }

            await shop.WriteAsync("DROP TABLE t");
            await shop.ArchivedAsync();
        }

        foreach ((string time, string rows) in points)
        {
            Ended ended = await Run.CommandAsync(
                "restore", "--from", Archive, "--to-time", time, "--sqlite", At($"{time}.db"), "--backup", At($"{time}.backup"));
            Assert.True(ended.Code == 0, ended.Error);
            using var file = new SqliteConnection($"Data Source={At($"{time}.db")};Pooling=False");
            file.Open();
            using var query = new SqliteCommand($"SELECT integrity_check || ' ' || ({Rows}) FROM pragma_integrity_check", file);
            Assert.Equal($"ok {rows}", query.ExecuteScalar());
        }

        await using ShopApplication restored = await ShopApplication.StartAsync(backup: At($"{points[4].Time}.backup"));
        Assert.Equal($"k\n{points[4].Rows} 9\n", (await restored.SqlAsync($"INSERT INTO t VALUES (9, 0); {Rows}", "--write")).Output);
        Assert.True(await Run.CommandAsync("backup", "verify", Archive) is (0, var verdict, _) && verdict.Contains("was restored", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_restore_that_cannot_be_exact_writes_nothing()
    {
        await using (ShopApplication shop = await ShopApplication.StartAsync(Archive))
        {
            foreach (string script in (string[])["CREATE TABLE t (v)", "INSERT INTO t VALUES (1)", "INSERT INTO t VALUES (2)"])
            {
                await shop.ArchivedAsync();
                await shop.WriteAsync(script);
            }
        }

        await File.WriteAllTextAsync(At("old.db-wal"), "kept");
        await RefusedAsync(2, "exists already", "--sqlite", At("old.db"));
        await RefusedAsync(2, "server's member", "--sqlite", At("new.db"), "--data-dir", At("data"));
        await RefusedAsync(1, "another kind of cluster", "--data-dir", At("data"));
        await RefusedAsync(1, "is not in", "--sqlite", At("new.db"), "--to-time", "2020-01-01T00:00:00Z");
        File.Delete(Directory.GetFiles(Archive, "log-*", SearchOption.AllDirectories).Order().First());
        await RefusedAsync(1, "has a hole", "--sqlite", At("new.db"));
        Assert.Equal(1, (await Run.CommandAsync("backup", "verify", Archive)).Code);
        Assert.Equal([Archive, At("old.db-wal")], Directory.GetFileSystemEntries(_directory).Except([At("data")]).Order());

        async Task RefusedAsync(int code, string reason, params string[] options)
        {
            Ended ended = await Run.CommandAsync(["restore", "--from", Archive, .. options]);
            Assert.True(ended.Code == code && ended.Error.Contains(reason, StringComparison.Ordinal), $"{ended}");
        }
    }

    private string At(string name) => Path.Combine(_directory, name);
}
