using System.Diagnostics;

namespace Veche.ReportPage;

/// <summary>The dashboards of a primary and its standby.</summary>
public sealed class DashboardStandbyTests(Browser browser) : IClassFixture<Browser>
{
    [Fact]
    public async Task A_standby_shows_its_lag_and_its_keys_and_is_healthy_only_while_it_follows()
    {
        await using Cluster standby = await Cluster.StartAsync(1, browser.Directory);
        await using (Cluster primary = await Cluster.StartAsync(1, browser.Directory))
        {
            await primary.PutAsync("copied", "value");
            using Process follow = Process.Start(
                "dotnet", [Veche.Built, "standby", "follow", $"--source={primary.Address}", $"--endpoints={standby.Address}", "--timeout=60s"]);
            await follow.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.Equal(0, follow.ExitCode);

            await using OpenReport first = await browser.Open(primary.Dashboard, 1280, 800);
            await first.UntilText("#standby p", standby.Address.Authority);
            await using OpenReport second = await browser.Open(standby.Dashboard, 1280, 800);
            await second.UntilText("#condition", "Healthy standby, 0 revisions and");
            await second.Screenshot("dashboard-standby");
        }

        await using OpenReport page = await browser.Open(standby.Dashboard, 1280, 800);
        await page.UntilText("#condition", "The standby does not follow");
        await page.UntilText("#standby p", "0 revisions behind at the last contact");
        Assert.Equal(0, await page.Count("#cluster [data-state=good]"));
        await page.Screenshot("dashboard-standby-stopped");
        await page.Click("nav a[href='#keys']");
        await page.UntilText("#tree .row", "copied");
        await page.UntilText("#trouble", "This cluster is a standby");
        await page.Click("#tree .row");
        await page.UntilText(".facts", "1 version");
        Assert.False(await page.Shows("#new-key"));
        Assert.False(await page.Shows("article .strong"));
        Assert.Equal(1, await page.Count("textarea[readonly]"));
    }
}
