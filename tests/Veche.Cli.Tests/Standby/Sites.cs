using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests.Standby;

/// <summary>Two clusters of one member. Site A has the key k.</summary>
internal sealed class Sites(TestCluster a, TestCluster b) : IAsyncDisposable
{
    public TestCluster A => a;

    public TestCluster B => b;

    public static async Task<Sites> StartAsync()
    {
        var sites = new Sites(await Clusters.StartAsync(), await Clusters.StartAsync());
        await MustAsync(sites.A, "put k v");
        return sites;
    }

    /// <summary>B is the standby of A, and has caught up.</summary>
    public static async Task<Sites> FollowingAsync()
    {
        Sites sites = await StartAsync();
        await sites.FollowAsync();
        return sites;
    }

    public static Task<Ended> RunAsync(TestCluster site, string command) => RunAsync(site.Endpoints[0], command);

    public static Task<Ended> RunAsync(string endpoints, string command) =>
        Run.CommandAsync([.. command.Split(' '), "--endpoints", endpoints]);

    public static async Task<string> MustAsync(TestCluster site, string command)
    {
        Ended ended = await RunAsync(site, command);
        Assert.True(ended.Code == 0, ended.ToString());
        return ended.Output;
    }

    /// <summary>The command exits with that status, and says all of the words.</summary>
    public static async Task ExpectAsync(TestCluster site, string command, int code, params string[] words)
    {
        Ended ended = await RunAsync(site, command);
        Assert.True(ended.Code == code && words.All(word => (ended.Output + ended.Error).Contains(word, StringComparison.Ordinal)), ended.ToString());
    }

    public static async Task<(int Status, string Body)> GetAsync(TestCluster site, string path)
    {
        using var http = new HttpClient();
        using HttpResponseMessage response = await http.GetAsync(new Uri(site.Endpoints[0] + path));
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task FollowAsync()
    {
        await MustAsync(b, $"standby follow --source {a.Endpoints[0]}");
        await UntilAsync(async () => (await MustAsync(a, "standby status")).Contains("standby:", StringComparison.Ordinal));
    }

    public async Task LoseAAsync()
    {
        await a.Members[0].KillAsync();
        await UntilAsync(async () => (await RunAsync(b, "standby status")).Code == 1);
    }

    public async ValueTask DisposeAsync()
    {
        await b.DisposeAsync();
        await a.DisposeAsync();
    }
}
