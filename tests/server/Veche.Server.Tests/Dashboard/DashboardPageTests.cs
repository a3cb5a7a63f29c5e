using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Veche.Server.Options;
using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests.Dashboard;

/// <summary>The files of the page, and where they are not.</summary>
public sealed partial class DashboardPageTests
{
    [Fact]
    public async Task The_page_and_all_that_it_names_come_from_the_member_and_may_do_nothing_else()
    {
        await using AuthServer server = await AuthServer.StartAsync();
        using HttpClient http = To(server);
        using HttpResponseMessage page = await http.GetAsync("/ui");
        Assert.Equal((HttpStatusCode.OK, "/ui/"), (page.StatusCode, page.RequestMessage!.RequestUri!.AbsolutePath));
        string html = await page.Content.ReadAsStringAsync();
        string[] files = [.. Named().Matches(html).Select(static match => match.Groups[1].Value)];
        Assert.Contains("main.js", files);
        Assert.Contains("uplot.js", files);
        foreach (string file in files.Append(string.Empty).Append("calls.js").Append("uplot.licence.txt"))
        {
            using HttpResponseMessage response = await http.GetAsync("/ui/" + file);
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            string policy = Assert.Single(response.Headers.GetValues("Content-Security-Policy"));
            Assert.StartsWith("default-src 'none'; script-src 'self';", policy, StringComparison.Ordinal);
            Assert.Contains("frame-ancestors 'none'", policy, StringComparison.Ordinal);
            Assert.DoesNotContain("unsafe", policy, StringComparison.Ordinal);
            Assert.Equal("nosniff", Assert.Single(response.Headers.GetValues("X-Content-Type-Options")));
        }

        using HttpResponseMessage nothing = await http.GetAsync("/ui/../ui/appsettings.json");
        Assert.Equal(HttpStatusCode.NotFound, nothing.StatusCode);
    }

    [Fact]
    public async Task What_a_browser_has_is_not_sent_again()
    {
        await using AuthServer server = await AuthServer.StartAsync();
        using HttpClient http = To(server);
        using HttpResponseMessage first = await http.GetAsync("/ui/main.js");
        using var again = new HttpRequestMessage(HttpMethod.Get, "/ui/main.js");
        again.Headers.IfNoneMatch.Add(new EntityTagHeaderValue(first.Headers.ETag!.Tag));
        using HttpResponseMessage second = await http.SendAsync(again);
        Assert.Equal((HttpStatusCode.NotModified, 0), (second.StatusCode, (await second.Content.ReadAsByteArrayAsync()).Length));
    }

    [Fact]
    public async Task One_flag_turns_it_off()
    {
        ServerOptions off = ServerOptionsParser.Parse(["--veche-ui=false"], static _ => null);
        Assert.False(off.ServesDashboard);
        await using AuthServer server = await AuthServer.StartAsync(QuickServer.Options with { ServesDashboard = off.ServesDashboard });
        using HttpClient http = To(server);
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync("/ui")).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync("/ui/main.js")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/version")).StatusCode);
    }

    [Fact]
    public async Task Addresses_for_metrics_do_not_serve_it()
    {
        string metrics = $"http://127.0.0.1:{TestPorts.Free()}";
        await using AuthServer server = await AuthServer.StartAsync(QuickServer.Options with { ListenMetricsUrls = [new Uri(metrics)] });
        using HttpClient http = To(server);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(metrics + "/metrics")).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(metrics + "/ui/")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/ui/")).StatusCode);
    }

    private static HttpClient To(AuthServer server) => new() { BaseAddress = new Uri(server.Server.ClientAddresses[0]) };

    [GeneratedRegex("(?:src|href)=\"([a-z.]+)\"")]
    private static partial Regex Named();
}
