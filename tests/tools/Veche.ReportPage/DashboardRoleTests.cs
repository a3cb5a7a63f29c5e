using System.Text.Json;

namespace Veche.ReportPage;

/// <summary>The pages of a learner and a witness offer only what these members serve.</summary>
public sealed class DashboardRoleTests(Browser browser) : IClassFixture<Browser>
{
    [Fact]
    public async Task A_witness_shows_the_cluster_and_offers_nothing_else()
    {
        // The check refuses a new voter until the others have been connected for five seconds.
        await using Cluster cluster = await Cluster.StartAsync(2, browser.Directory, "--strict-reconfig-check=false");
        Uri address = await AddAsync(cluster, "witness");

        // A witness knows no users, so it asks for no login.
        await cluster.AddUsersAsync();
        await using OpenReport page = await browser.Open(address, 1280, 800);
        await page.UntilText("#trouble", "extra is a witness");
        await page.UntilText("#condition", "Healthy");
        await page.Screenshot("dashboard-witness");
        Assert.Equal(["Cluster"], await page.Texts("nav a:not([hidden]), #cluster button:not([hidden])"));
    }

    [Fact]
    public async Task A_learner_offers_a_snapshot_and_keys_to_read_also_after_a_login()
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory);
        await cluster.PutAsync("app/a", "v1");
        await using OpenReport page = await browser.Open(await AddAsync(cluster, "learner"), 1280, 800);
        await page.UntilText("#trouble", "extra is a learner");
        await page.Screenshot("dashboard-learner");
        Assert.Equal(["Cluster", "Keys", "Take a snapshot…"], await page.Texts("nav a:not([hidden]), #cluster button:not([hidden])"));
        await page.Click("nav a[href='#keys']");
        await page.UntilText("#place .facts", "1 key");
        Assert.False(await page.Shows("button.watch"));
        await page.Until("() => document.querySelector('[title=\"app/a\"]')");
        await page.Click("[title='app/a']");
        await page.UntilText(".stopped", "a learner does not serve this");
        await AssertReadOnlyAsync(page);

        // A learner gives only local logins. The history needs more than one, and must not end the session.
        await cluster.AddUsersAsync();
        await page.LogIn("alice", "alice");
        await page.UntilText(".stopped", "this needs a login at a voting member");
        await page.Click(".timeline + button");
        await page.UntilText("#place", "Earlier versions cannot be read: this needs a login at a voting member");
        await page.Screenshot("dashboard-learner-key");
        Assert.Equal(0, await page.Count("dialog"));
        await AssertReadOnlyAsync(page);
    }

    private static async Task AssertReadOnlyAsync(OpenReport page)
    {
        Assert.Equal("v1", await page.Page.EvaluateExpressionAsync<string>("document.querySelector('textarea[readonly]').value"));
        Assert.Equal(["Cluster", "Keys"], await page.Texts("nav a:not([hidden])"));
        Assert.False(await page.Shows("#new-key"));
        Assert.False(await page.Shows("article .strong"));
    }

    /// <summary>Adds the member "extra", waits until the first member's page calls it healthy, and returns the address of its own page.</summary>
    private async Task<Uri> AddAsync(Cluster cluster, string role)
    {
        int[] ports = TestPorts.Free(2);
        string peer = $"http://127.0.0.1:{ports[1]}";
        List<string> printed = await Veche.Run(
            Veche.Built, "member", "add", "extra", $"--{role}", $"--peer-urls={peer}", $"--endpoints={cluster.Address}", "--timeout=60s");
        Assert.NotEmpty(printed);
        IEnumerable<string> members = (await cluster.AskAsync("cluster/member/list", new { })).GetProperty("members").EnumerateArray()
            .Select(static member => $"{(member.TryGetProperty("name", out JsonElement name) ? $"{name}" : "extra")}={member.GetProperty("peerURLs")[0]}");
        cluster.Start(ports[0], [
            "--name=extra", $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}", $"--initial-cluster={string.Join(',', members)}",
            "--initial-cluster-state=existing", .. role == "witness" ? (string[])["--witness"] : []]);
        await cluster.UntilServesAsync(ports[0], "ui/");
        await using OpenReport first = await browser.Open(cluster.Dashboard);
        await first.UntilText($"tr:has([data-role={role}]) .health[data-state=good]", "healthy");
        return new Uri($"http://127.0.0.1:{ports[0]}/ui/");
    }
}
