namespace Veche.Server.Tests.Start;

/// <summary>Nobody runs as a second one of a member by starting on a copy of its data directory.</summary>
public sealed class CopiedDirectoryTests : SocketClusterTests
{
    [Fact]
    public async Task Another_member_does_not_start_on_it_whether_the_original_runs_or_not()
    {
        (string Name, Uri Url)[] cluster = await FoundAsync();
        await StopAsync("m2");
        await StopAsync("m0");
        Copy("m0", "copy");
        await RefusedAsync("m2", cluster, "holds the data of member m0 (");
        await StartAsync("m0", cluster);
        await RefusedAsync("m2", cluster, "holds the data of member m0 (");

        // One that was never a member, started beside it.
        await RefusedAsync("m3", [.. cluster, ("m3", new Uri("http://127.0.0.1:1"))], "holds the data of member m0 (");

        // Its own is taken all the same.
        await (await StartAsync("m2", cluster)).Published;
    }

    [Fact]
    public async Task Under_its_own_name_it_starts_only_where_the_original_is_down()
    {
        (string Name, Uri Url)[] cluster = await FoundAsync();
        await StopAsync("m0");
        Copy("m0", "copy");
        await StartAsync("m0", cluster);
        var elsewhere = new Uri($"http://127.0.0.1:{TestPorts.Free()}");
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() =>
            QuickServer.StartAsync(Member("m0").Options with { DataDirectory = In("copy"), ListenPeerUrls = [elsewhere], InitialCluster = cluster }));
        Assert.Contains("is already running: it answers at 127.0.0.1:", refused.Message, StringComparison.Ordinal);

        // A new copy: the original may have acknowledged entries since the first, and a member that lacks those stops itself.
        await StopAsync("m0");
        Copy("m0", "last");
        await (await StartAsync("m0", cluster, options => options with { DataDirectory = In("last") })).Published;
    }

    private async Task<(string Name, Uri Url)[]> FoundAsync()
    {
        (string Name, Uri Url)[] cluster = Places(3);
        await Task.WhenAll(cluster.Select(member => StartAsync(member.Name, cluster)));
        await Task.WhenAll(Servers.Values.Select(static server => server.Published));
        return cluster;
    }

    private async Task RefusedAsync(string name, (string Name, Uri Url)[] cluster, string reason)
    {
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() =>
            StartAsync(name, cluster, options => options with { DataDirectory = In("copy") }));
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    private string In(string name) => Path.Combine(DataDirectory, name);

    private void Copy(string from, string to)
    {
        foreach (string file in Directory.GetFiles(In(from), "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(In(to), Path.GetRelativePath(In(from), file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }
}
