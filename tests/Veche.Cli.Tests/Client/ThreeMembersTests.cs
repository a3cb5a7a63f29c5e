using System.CommandLine;
using System.Text.Json;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server;

namespace Veche.Cli.Tests.Client;

/// <summary>What the command does when members come and go, with three of them in this process.</summary>
public sealed class ThreeMembersTests : IAsyncLifetime
{
    private TestCluster _cluster = null!;

    /// <summary>The check would want five seconds of health before each change; it has tests of its own.</summary>
    public async ValueTask InitializeAsync() => _cluster = await Clusters.StartAsync(new TestClusterOptions
    {
        Members = 3,
        Spares = 1,
        FirstNumber = 0,
        OnDisk = true,
        Configure = static member => member with { StrictReconfigCheck = false },
    });

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_watch_goes_on_at_another_member_when_its_own_leads_and_stops()
    {
        int leader = Leader();
        string everybody = string.Join(',', new[] { leader }.Concat(Enumerable.Range(0, 3).Where(member => member != leader)).Select(Client));
        using var stop = new CancellationTokenSource();
        var seen = new Lines();
        Task<Ended> watching = Run.InvokeAsync(seen, stop.Token, "watch", "--prefix", "w/", "--rev", "1", "--endpoints", everybody);

        // It watches at the first of its members: there what is written next is seen.
        await PutAsync(everybody, 0);
        await seen.HasAsync(3);
        await _cluster.StopAsync(_cluster.Members[leader]);
        for (int i = 1; i < 20; i++)
        {
            await PutAsync(everybody, i);
        }

        await seen.HasAsync(3 * 20);
        await stop.CancelAsync();
        Assert.Equal(0, (await watching).Code);
        Assert.Equal(Enumerable.Range(0, 20).SelectMany(static i => (string[])["PUT", "w/" + i, "v" + i]), seen.All);
        Assert.Contains($"{Client(leader)} is unavailable", (await watching).Error, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task One_of_three_is_replaced(bool leads)
    {
        int leader = Leader();
        int old = leads ? leader : (leader + 1) % 3;
        string everybody = string.Join(',', Enumerable.Range(0, 4).Select(Client));
        await PutAsync(everybody, 0);

        // It is added, and somebody has to start it.
        Ended first = await ReplaceAsync(old, "1s", everybody);
        Assert.Equal(1, first.Code);
        Assert.Contains("m3 is a learner", first.Error, StringComparison.Ordinal);
        await _cluster.Members[3].StartAsync();
        Ended second = await ReplaceAsync(old, "1h", everybody);
        Assert.True(second.Code == 0, second.Error);
        Assert.Contains($"done: m3 votes, and m{old} is no member any more", second.Error, StringComparison.Ordinal);

        // The others wait a moment before they tell it.
        await UntilAsync(async () =>
        {
            await (await _cluster.LeaderAsync()).AdvanceAsync(TimeSpan.FromSeconds(1));
            return Server(old).Failure.IsCompleted;
        });
        var reason = Assert.IsType<MemberExpelledException>(await Server(old).Failure);
        Assert.Equal(PeerVerdict.Removed, reason.Verdict);
        await PutAsync(Client(3), 1);
        Assert.Equal("w/0\nv0\nw/1\nv1\n", (await Run.CommandAsync("get", "--prefix", "w/", "--endpoints", Client(3))).Output);
        Assert.Equal(
            Enumerable.Range(0, 4).Where(member => member != old).Select(static member => $"m{member}"),
            (await Run.CommandAsync("member", "list", "--endpoints", Client(3))).Output
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(static line => line.Split(", ")[2])
                .Order());
    }

    [Fact]
    public async Task A_learner_is_shown_as_well_as_it_is()
    {
        string everybody = string.Join(',', Enumerable.Range(0, 4).Select(Client));
        Assert.Equal(0, (await Run.CommandAsync("member", "add", "m3", "--learner", "--peer-urls", Peer(3), "--endpoints", everybody)).Code);
        await _cluster.Members[3].StartAsync();
        await UntilAsync(() => Server(3).IsPublished && !Server(3).Status.Leader.IsNone);
        Ended status = await Run.CommandAsync("status", "-o", "json", "--endpoints", everybody);
        Assert.Equal(0, status.Code);
        JsonElement learner = JsonDocument.Parse(status.Output).RootElement[3];
        Assert.Equal(
            ("m3", "learner", "healthy"),
            (learner.GetProperty("name").GetString(), learner.GetProperty("role").GetString(), learner.GetProperty("health").GetString()));
    }

    [Fact]
    public async Task One_endpoint_is_enough_to_see_the_cluster()
    {
        int leader = Leader();
        Ended table = await Run.CommandAsync("status", "--endpoints", Client(leader));
        Assert.Equal(0, table.Code);
        Assert.Contains("3 of 3 healthy, quorum 2: 1 more may fail", table.Output, StringComparison.Ordinal);
        int away = (leader + 1) % 3;
        await _cluster.StopAsync(_cluster.Members[away]);
        Ended status = await Run.CommandAsync("status", "-o", "json", "--endpoints", Client(leader));
        Assert.Equal(0, status.Code);
        JsonElement[] rows = [.. JsonDocument.Parse(status.Output).RootElement.EnumerateArray()];
        Assert.Equal(["m0", "m1", "m2"], rows.Select(static row => row.GetProperty("name").GetString()).Order());
        JsonElement first = rows[0];
        Assert.True(
            first.GetProperty("sizeBytes").GetInt64() >= 0 && first.GetProperty("latencyMs").GetDouble() > 0 && first.GetProperty("priority").GetInt32() == 1);
        JsonElement gone = rows.Single(row => row.GetProperty("name").GetString() == $"m{away}");
        Assert.Equal((JsonValueKind.Null, Client(away)), (gone.GetProperty("term").ValueKind, gone.GetProperty("endpoint").GetString()));
        Assert.Contains(
            "2 of 3 healthy, quorum 2: not one more may fail",
            (await Run.CommandAsync("status", "--endpoints", $"{Client(away)},{Client(leader)}")).Output,
            StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Without_a_majority_a_person_is_told_that_nobody_leads_and_what_to_do()
    {
        foreach (int down in (int[])[0, 1])
        {
            await _cluster.StopAsync(_cluster.Members[down]);
        }

        await _cluster.Members[2].AdvanceUntilAsync(() => Server(2).Status.Leader.IsNone);
        string everybody = string.Join(',', Enumerable.Range(0, 3).Select(Client));
        Ended read = await Run.CommandAsync("get", "a", "--timeout", "2s", "--endpoints", everybody);
        Assert.Equal(4, read.Code);
        Assert.StartsWith($"veche: the cluster has no leader: {Client(2)} answers, and reaches too few of the others ({Client(0)}: connection refused; {Client(1)}: connection refused). `veche status` shows which members are down", read.Error, StringComparison.Ordinal);
        Ended written = await Run.CommandAsync("put", "a", "1", "--timeout", "2s", "--endpoints", everybody);
        Assert.Equal(3, written.Code);
        Assert.Contains("The cluster has no leader now. `veche status` shows which members are down", written.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leadership_is_handed_to_a_member_by_its_name()
    {
        int leader = Leader();
        int next = (leader + 1) % 3;
        Ended moved = await Run.CommandAsync("move-leader", $"m{next}", "--endpoints", Client((leader + 2) % 3));
        Assert.True(moved.Code == 0, moved.Error);
        Assert.StartsWith("Leadership transferred from ", moved.Output, StringComparison.Ordinal);
        await UntilAsync(() => Server(next).Status.Role == Role.Leader);
        Assert.Equal(1, (await Run.CommandAsync("move-leader", "abc", "--endpoints", Client(next))).Code);
        Assert.Equal(
            3,
            JsonDocument.Parse((await Run.CommandAsync("endpoint", "status", "--cluster", "-o", "json", "--endpoints", Client(next))).Output).RootElement
                .GetArrayLength());
    }

    private static async Task PutAsync(string endpoints, int i)
    {
        Ended put = await Run.CommandAsync("put", $"w/{i}", $"v{i}", "--endpoints", endpoints);
        Assert.True(put.Code == 0, put.Error);
    }

    private Task<Ended> ReplaceAsync(int old, string wait, string endpoints) =>
        Run.CommandAsync("member", "replace", $"m{old}", "--name", "m3", "--peer-urls", Peer(3), "--wait", wait, "--endpoints", endpoints);

    private int Leader() => _cluster.Members.ToList().IndexOf(_cluster.Leader!);

    private VecheServer Server(int member) => _cluster.Members[member].Server;

    private string Peer(int member) => _cluster.Members[member].PeerUrl;

    private string Client(int member) => _cluster.Endpoints[member];
}
