using System.Net.Http.Json;

namespace Veche.Libraries.Tests;

/// <summary>Work that one of three processes is to do: DbUp's scripts, Quartz's jobs, and the relay of the outbox sample.</summary>
[Trait("Category", "Slow")]
public sealed class OnlyOnceTests
{
    private static readonly int[] All = [1, 2, 3];

    [Fact]
    public async Task DbUp_runs_each_script_once_and_Quartz_runs_at_one_member_through_restarts()
    {
        using var members = new Members(isPlain: false);
        using IDisposable report = TimeLimit.Report(() => string.Join('\n', members.Lines.TakeLast(40)));
        await Task.WhenAll(All.Select(id => members.StartAsync(id, release: 2)));
        Assert.Equal("500", await RowsAsync(3, "SELECT Value FROM Prices"));
        await UntilAsync(async () => await LongRunsAsync(1) > 0);

        // The start of a scheduler runs the jobs again that were running. So that of a follower must start none.
        int follower = (await LeaderAsync() % 3) + 1;
        members.Kill(follower);
        await members.StartAsync(follower, release: 2);

        await UntilAsync(async () =>
        {
            // A slow machine may change the leader by itself.
            string[] outcomes = await Task.WhenAll(All.Select(id => members.Http.GetStringAsync(members.Url(id, "/late-write"))));
            int leader = await LeaderAsync();
            bool runs = await RowsAsync(leader, "SELECT max(Term) = max(iif(Job = 'long', Term, 0)) FROM Runs") == "1";
            using HttpResponseMessage? response = runs && outcomes.All(static outcome => outcome == "none")
                ? await members.Http.PostAsync(members.Url(leader, "/resign"), null)
                : null;
            return outcomes.Any(static outcome => outcome != "none");
        });

        await UntilAsync(async () => await LongRunsAsync(1) > 1);

        // A deposed scheduler's last writes fail. The next scheduler of that process must start nevertheless.
        int former = int.Parse(await RowsAsync(1, "SELECT Member FROM Runs WHERE Job = 'long' ORDER BY Term LIMIT 1"));
        await UntilAsync(async () =>
        {
            int leader = await LeaderAsync();
            using HttpResponseMessage? response = leader == former ? null : await members.Http.PostAsync(members.Url(leader, $"/resign?to={former}"), null);
            return await RowsAsync(1, $"SELECT count(*) > 1 FROM Runs WHERE Job = 'long' AND Member = {former}") == "1";
        });

        int before = await LongRunsAsync(1);
        Array.ForEach(All, members.Kill);
        await Task.WhenAll(All.Select(id => members.StartAsync(id, release: 3)));
        Assert.Equal("501", await RowsAsync(1, "SELECT Value FROM Prices"));
        await UntilAsync(
            async () => await LongRunsAsync(2) > before && await RowsAsync(2, "SELECT max(Term) = max(iif(Job = 'tick', Term, 0)) FROM Runs") == "1");

        Assert.Empty(await RowsAsync(2, "SELECT Term FROM Runs WHERE Job = 'long' GROUP BY Term HAVING count(*) > 1"));
        Assert.Empty(await RowsAsync(2, "SELECT Due FROM Runs WHERE Job = 'tick' GROUP BY Due HAVING count(*) > 1"));
        Assert.Empty(await RowsAsync(2, "SELECT Term FROM Runs WHERE Job = 'late'"));

        Task<string> RowsAsync(int id, string sql) => members.Http.GetStringAsync(members.Url(id, $"/rows?sql={Uri.EscapeDataString(sql)}"));

        async Task<int> LongRunsAsync(int id) => int.Parse(await RowsAsync(id, "SELECT count(*) FROM Runs WHERE Job = 'long'"));

        async Task<int> LeaderAsync()
        {
            int leader = 0;
            await UntilAsync(async () => (leader = await members.Http.GetFromJsonAsync<int>(members.Url(1, "/leader"))) > 0);
            return leader;
        }
    }

    [Fact]
    public async Task The_sample_empties_every_cache_and_sends_every_message_whichever_member_dies()
    {
        using var members = new Members(isPlain: false) { Program = Path.Combine(AppContext.BaseDirectory, "Veche.Samples.Outbox.dll") };
        await Task.WhenAll(All.Select(id => members.StartAsync(id)));
        foreach (int dying in All)
        {
            int[] others = [.. All.Except([dying])];
            await Task.WhenAll(others.Select(PricesAsync));
            using HttpResponseMessage response = await members.Http.PutAsync(members.Url(dying, $"/prices/tea?cents={dying}"), null);
            response.EnsureSuccessStatusCode();
            members.Kill(dying);
            await UntilAsync(async () => (await Task.WhenAll(others.Select(PricesAsync))).All(prices => prices == $"{{\"tea\":{dying}}}"));
            await UntilAsync(() => members.Lines.Contains($"sent {dying}: tea costs {dying}"));
            await members.StartAsync(dying);
        }

        Task<string> PricesAsync(int id) => members.Http.GetStringAsync(members.Url(id, "/prices"));
    }
}
