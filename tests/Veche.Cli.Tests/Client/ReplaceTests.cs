
namespace Veche.Cli.Tests.Client;

/// <summary><c>veche member replace</c>, with members in this process.</summary>
public sealed class ReplaceTests
{
    [Fact]
    public async Task The_only_member_is_replaced_and_an_interrupted_run_goes_on()
    {
        await using TestCluster cluster = await StartAsync(members: 1);
        string Peer(int member) => cluster.Members[member].PeerUrl;
        Assert.Equal("OK\n", (await VecheAsync(cluster.Members[0], "put", "k", "v")).Output);
        Ended refused = await ReplaceAsync(cluster, "nobody", "1h");
        Assert.Equal(1, refused.Code);
        Assert.Contains("no member has the id or name 'nobody'", refused.Error, StringComparison.Ordinal);
        Assert.Contains("nothing was changed", (await ReplaceAsync(cluster, "m0", "1h", name: "m0")).Error, StringComparison.Ordinal);

        Ended first = await ReplaceAsync(cluster, "m0", "300ms");
        Assert.Equal(1, first.Code);
        Assert.Contains("m1 is added as a learner", first.Error, StringComparison.Ordinal);

        // Members are listed by their ids, whose order nobody knows before.
        string start = first.Error.Split('\n').Single(static line => line.Contains("veche serve --name=m1 ", StringComparison.Ordinal));
        Assert.True(
            start.Contains($"--initial-cluster=m0={Peer(0)},m1={Peer(1)} ", StringComparison.Ordinal)
                || start.Contains($"--initial-cluster=m1={Peer(1)},m0={Peer(0)} ", StringComparison.Ordinal),
            start);
        Assert.EndsWith($" --initial-advertise-peer-urls={Peer(1)} --initial-cluster-state=existing", start, StringComparison.Ordinal);
        Assert.Contains("Where it stands: m1 is a learner", first.Error, StringComparison.Ordinal);

        await cluster.Members[1].StartAsync();
        Ended second = await ReplaceAsync(cluster, "m0", "1h");
        Assert.True(second.Code == 0, second.Error);
        Assert.Contains("m1 has caught up, and votes", second.Error, StringComparison.Ordinal);
        Assert.Contains("done: m1 votes, and m0 is no member any more", second.Error, StringComparison.Ordinal);
        Assert.Equal("k\nv\n", (await VecheAsync(cluster.Members[1], "get", "k")).Output);
        string member = Assert.Single((await VecheAsync(cluster.Members[1], "member", "list")).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Contains($", started, m1, {Peer(1)}, {cluster.Endpoints[1]}, false", member, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_lost_its_disk_is_replaced_under_its_name_and_URL()
    {
        await using TestCluster cluster = await StartAsync(members: 3);
        TestMember lost = cluster.Members[1];
        await cluster.StopAsync(lost);
        Directory.Delete(lost.Options.DataDirectory, recursive: true);

        Task<Ended> replacing = ReplaceAsync(cluster, "m1", "1h");
        await UntilAsync(() => replacing.IsCompleted || cluster.Members.Count(static member =>
            member.Status is { Configuration.Learners.Count: 1 } status && status.AppliedIndex == status.LastIndex) == 2);
        Assert.False(replacing.IsCompleted);
        await lost.StartAsync(static options => options with { JoinExisting = true });
        Ended ended = await replacing;
        Assert.True(ended.Code == 0, ended.Error);
        Assert.Contains("done: m1 votes", ended.Error, StringComparison.Ordinal);
    }

    private static Task<Ended> ReplaceAsync(TestCluster cluster, string old, string wait, string name = "m1") => Run.CommandAsync(
        "member", "replace", old, "--name", name, "--peer-urls", cluster.Members[1].PeerUrl, "--wait", wait,
        "--endpoints", string.Join(',', cluster.Endpoints.Take(2)));

    private static Task<Ended> VecheAsync(TestMember member, params string[] args) => Run.CommandAsync([.. args, "--endpoints", member.Endpoint]);

    /// <summary>The check would want five seconds of health before the removal; it has tests of its own.</summary>
    private static Task<TestCluster> StartAsync(int members) => Clusters.StartAsync(new TestClusterOptions
    {
        Members = members,
        Spares = 1,
        FirstNumber = 0,
        OnDisk = true,
        Configure = static member => member with { StrictReconfigCheck = false },
    });
}
