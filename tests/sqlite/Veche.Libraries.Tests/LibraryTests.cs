using System.Net.Http.Json;

namespace Veche.Libraries.Tests;

/// <summary>Real libraries on three processes. The same steps on a plain file are the control.</summary>
public sealed class LibraryTests
{
    private static readonly int[] All = [1, 2, 3];

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Identity_FluentMigrator_Dapper_linq2db_sqlite_net_and_Hangfire_share_a_database(bool isPlain)
    {
        using var members = new Members(isPlain);

        // On a plain file, EnsureCreated has no lock.
        await (isPlain ? members.StartAsync(1, runsJobs: true) : Task.CompletedTask);
        await Task.WhenAll(All.Skip(isPlain ? 1 : 0).Select(id => members.StartAsync(id, runsJobs: true)));
        Assert.Equal("1", await members.Http.GetStringAsync(members.Url(3, "/keys")));
        var ann = new { email = "ann@example.com", password = "Correct-horse-1" };
        await PostAsync(1, "/register", ann);
        foreach (int id in All)
        {
            await PostAsync(id, "/migrate");
            await PostAsync(id, "/login?useCookies=true", ann);
            Assert.All(await Task.WhenAll(All.Select(other => members.Http.GetStringAsync(members.Url(other, "/me")))), name => Assert.Equal(ann.email, name));
        }

        List<string> calls = await CountAsync(All, "first");
        members.Kill(1);
        calls.AddRange(await CountAsync([2, 3], "second"));
        await members.StartAsync(1, runsJobs: false);
        string[] counted = await ReadAsync(1);
        Assert.Equal([$"{calls.Count}", .. calls.Order()], [counted[0], .. counted[1..].Order()]);
        Assert.Equal(("2", ann.email), (await members.Http.GetStringAsync(members.Url(1, "/users")), await members.Http.GetStringAsync(members.Url(1, "/me"))));
        Assert.Equal(isPlain, File.Exists(members.Database));

        async Task PostAsync(int id, string path, object? body = null)
        {
            using HttpResponseMessage response = await members.Http.PostAsJsonAsync(members.Url(id, path), body);
            Assert.True(response.IsSuccessStatusCode, $"{path} at {id}: {response.StatusCode}");
        }

        async Task<string[]> ReadAsync(int id) => (await members.Http.GetFromJsonAsync<string[]>(members.Url(id, "/counted")))!;

        async Task<List<string>> CountAsync(int[] ids, string round)
        {
            string[] libraries = ["dapper", "batch", "linq2db", "sqlite-net", "hangfire"];
            List<(int Member, string Library, string Id)> all =
                [.. from id in ids from library in libraries from i in Enumerable.Range(0, 4) select (id, library, $"{round}-{library}-{id}-{i}")];
            await Task.WhenAll(all.Select(call => PostAsync(call.Member, $"/count/{call.Library}/{call.Id}")));
            await UntilAsync(async () => !all.Select(static call => call.Id).Except(await ReadAsync(2)).Any());
            return all.ConvertAll(static call => call.Id);
        }
    }
}
