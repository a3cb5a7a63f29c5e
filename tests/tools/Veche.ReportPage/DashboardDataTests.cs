using System.Text;
using System.Text.Json;
using PuppeteerSharp;

namespace Veche.ReportPage;

/// <summary>Search, counts, export, formatted JSON, diffs, leases and users in the dashboard.</summary>
public sealed class DashboardDataTests(Browser browser) : IClassFixture<Browser>
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    [Theory]
    [InlineData(1280)]
    [InlineData(360)]
    public async Task The_load_page_shows_a_loop_without_a_reload(int width)
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory);
        await using OpenReport page = await browser.Open(new Uri(cluster.Dashboard, "#load"), width, 800);
        await page.UntilText("#load", "Busiest prefixes");
        await UntilAsync(async () =>
        {
            await cluster.PutAsync($"jobs/{Markup}/1", "x");
            return (await page.Text("#load")).Contains($"jobs/{Markup}/", StringComparison.Ordinal);
        });
        await page.Screenshot($"dashboard-load-{width}");
        Assert.Equal(0, await page.Count("main img"));
        await page.Until("() => document.documentElement.scrollWidth <= innerWidth");
        await page.Page.EvaluateExpressionAsync("document.querySelector('#load a').click()");
        await page.UntilText("#load b", "bytes");
        page.AssertQuiet();
    }

    [Fact]
    public async Task Twenty_thousand_keys_are_counted_searched_and_exported()
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory, "--max-txn-ops=2000");
        foreach (int[] some in Enumerable.Range(0, 20_000).Chunk(2000))
        {
            await cluster.AskAsync("kv/txn", new { success = some.Select(i => new { request_put = new { key = Base64($"d{i % 2}/{i:00000}"), value = "" } }) });
        }

        await cluster.PutAsync($"z/Ключ {Markup}", "текст");
        await cluster.AskAsync("kv/put", new { key = Convert.ToBase64String([0xff]), value = Convert.ToBase64String([0xfe]) });
        await using OpenReport page = await browser.Open(new Uri(cluster.Dashboard, "#keys"), 1280, 800);
        await page.UntilText("#place .facts", "20,002 keys");
        await page.Until("() => [...document.querySelectorAll('[data-count]')].map(row => row.dataset.count).join(' ') === '10,000 10,000 1'");

        await SearchAsync(page, "", "ключ <", "1 match in 20,002 keys.");
        Assert.Equal([$"z/Ключ {Markup}"], await page.Texts("#tree .row"));
        await SearchAsync(page, "d1/", "9", " matches in 10,000 keys. The first 200 are shown.");
        Assert.Equal(200, await page.Count("#tree .row"));
        await page.Screenshot("dashboard-search");
        Assert.Equal(0, await page.Count("main img"));

        await SearchAsync(page, "d1/0001", "9", "1 match in 5 keys.");
        await page.UntilText("#place h2", "d1/0001");
        Assert.Equal(["d1/00011", "d1/00013", "d1/00015", "d1/00017", "d1/00019"], (await ExportAsync(page)).Select(static kv => $"{kv.GetProperty("key")}"));

        await SearchAsync(page, "", "ключ <", "1 match in 20,002 keys.");
        await page.UntilText("#place h2", "All keys");
        JsonElement[] exported = await ExportAsync(page);
        Assert.Equal(20_002, exported.Select(static kv => kv.GetRawText()).Distinct().Count());
        Assert.Equal(($"z/Ключ {Markup}", "текст"), (exported[^2].GetProperty("key").GetString(), exported[^2].GetProperty("value").GetString()));
        Assert.Equal("""{"key_base64":"/w==","value_base64":"/g=="}""", exported[^1].GetRawText());
        page.AssertQuiet();
    }

    [Fact]
    public async Task JSON_is_formatted_and_compared_and_no_form_changes_a_byte()
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory);
        await cluster.PutAsync("k", $$"""{"id":12345678901234567890,"note":"a,{\"b\":","tags":[],"x":"{{Markup}}"}""");
        await cluster.PutAsync("k", """{"id":12345678901234567891,"note":"a,{\"b\":","tags":[],"x":1.0}""");
        await using OpenReport page = await browser.Open(new Uri(cluster.Dashboard, "#keys/key/k"), 1280, 800);
        await page.UntilText(".facts", "2 versions");
        Assert.Equal("{\n  \"id\": 12345678901234567891,\n  \"note\": \"a,{\\\"b\\\":\",\n  \"tags\": [],\n  \"x\": 1.0\n}", await page.Text(".json"));
        Assert.Equal(1, await page.Count("article .strong:disabled"));
        await page.Click(".timeline .line");
        await page.Click("[name=previous]");
        await page.UntilText(".whole", "Changes from revision 2 to 3");
        Assert.Equal(["-   \"id\": 12345678901234567890,", $"-   \"x\": \"{Markup}\""], await page.Texts(".diff del"));
        Assert.Equal(["+   \"id\": 12345678901234567891,", "+   \"x\": 1.0"], await page.Texts(".diff ins"));
        Assert.Equal(0, await page.Count("main img"));

        foreach ((string stored, string shown, string saved) in ((string, string, string)[])[
            ("a\r\nb", "a\nb", "a\r\nb\r\nc"), ("a\r\nb\n\\", "a\\x0d\nb\n\\\\", "a\r\nb\n\\\nc")])
        {
            await cluster.PutAsync("k", stored);
            await page.Until("shown => document.querySelector('textarea').value === shown", shown);
            await page.Fill("textarea", shown + "\nc");
            await page.Click("article .strong");
            await UntilAsync(async () => await cluster.GetAsync("k") == saved);
            await page.Until("() => document.querySelector('article .strong + button').disabled");
        }

        // Names that look alike are shown apart, and each can be typed as it is shown.
        string[] names = ["a", "a ", " a", "a b", "a  b", "a\u00a0b", "a /b", "a\u200b", "a\ufe0f", "\u00e9", "e\u0301"];
        Assert.Equal(
            ["a", @"a\x20", @"\x20a", "a b", @"a\x20\x20b", @"a\xc2\xa0b", @"a\x20/b", @"a\xe2\x80\x8b", @"a\xef\xb8\x8f", "\u00e9", @"e\xcc\x81"],
            await page.Page.EvaluateFunctionAsync<string[]>("""
                async names => {
                  const { areEqual, bytesOfEscaped, bytesOfText, keyText } = await import("/ui/bytes.js");
                  return names.map(bytesOfText).filter(key => areEqual(bytesOfEscaped(keyText(key)), key)).map(keyText);
                }
                """, (object)names));

        // Beyond the limits nothing is formatted or compared.
        Assert.Equal("null null", await page.Page.EvaluateFunctionAsync<string>("""
            async () => {
              const [{ formatJson }, { diffLines }] = await Promise.all([import("/ui/json.js"), import("/ui/diff.js")]);
              return `${formatJson(`${"[".repeat(33)}1${"]".repeat(33)}`)} ${diffLines(Array(2001).fill("a"), ["b"])}`;
            }
            """));
        page.AssertQuiet();
    }

    [Fact]
    public async Task A_limited_user_sees_its_own_keys_and_roles_and_root_sees_all_users_and_leases()
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory);
        foreach (string key in (string[])["app/a", "app/b", "inbox/x", "secret", "shared/one", "shared/two"])
        {
            await cluster.PutAsync(key, "v");
        }

        for (int id = 1; id <= 51; id++)
        {
            await cluster.AskAsync("lease/grant", new Dictionary<string, int> { ["ID"] = id, ["TTL"] = 3600 });
        }

        await cluster.AskAsync("kv/put", new { key = Base64(Markup), lease = 1 });
        await cluster.AskAsync("auth/role/add", new { name = Markup });
        foreach ((string type, string key, string end) in ((string, string, string)[])[
            ("READWRITE", "app/", "app0"), ("READ", "app/a", "app/c"), ("WRITE", "inbox/", "inbox0"), ("READ", "none/", "none0"), ("READ", "shared/one", "")])
        {
            await cluster.AskAsync("auth/role/grant", new { name = Markup, perm = new { permType = type, key = Base64(key), range_end = Base64(end) } });
        }

        foreach ((string user, string role) in ((string, string)[])[("root", "root"), ("alice", Markup)])
        {
            await cluster.AskAsync("auth/user/add", new { name = user, password = user });
            await cluster.AskAsync("auth/user/grant", new { user, role });
        }

        await cluster.AskAsync("auth/enable", new { });
        await using OpenReport page = await browser.Open(new Uri(cluster.Dashboard, "#keys"), 1280, 800);
        await page.LogIn("alice", "alice");
        await page.UntilText("#place .facts", "3 keys");
        await page.Until("() => document.querySelectorAll('[data-count]').length === 2");
        Assert.Equal(["app/", "shared/"], await page.Texts("#tree .row"));
        Assert.Equal("You may read: prefix app/, prefix none/, key shared/one", await page.Text("#readable"));
        await SearchAsync(page, "", "e", "1 match in 3 keys.");
        Assert.Equal(["app/a", "app/b", "shared/one"], (await ExportAsync(page)).Select(static kv => kv.GetProperty("key").GetString()));
        await page.Click("nav a[href='#leases']");
        await page.UntilText("#leases", "needs permission to read all keys");
        await page.Click("nav a[href='#users']");
        await page.UntilText("#users", "write: prefix inbox/");
        Assert.Equal(["alice", Markup], await page.Texts("#users td:first-child"));

        await Task.WhenAll(page.Page.WaitForNavigationAsync(), page.Page.ClickAsync("#log-out"));
        await page.LogIn("root", "root");
        await page.UntilText("#users", "2 users");
        Assert.Equal(0, await page.Count("main img"));
        await AssertFitsAsync(page, "users");
        await page.Click("nav a[href='#leases']");
        await page.UntilText("#leases", "51 leases");
        Assert.Equal(50, await page.Count("#leases tbody tr"));
        await page.Click("#leases table + button");
        await page.Until("() => document.querySelectorAll('#leases tbody tr').length === 51");
        Assert.Equal([Markup], await page.Texts("#leases a"));
        await AssertFitsAsync(page, "leases");
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private static async Task SearchAsync(OpenReport page, string prefix, string text, string result)
    {
        await page.Fill("#prefix", prefix);
        await page.Fill("#contains", text);
        await page.Click("#begin button");
        await page.UntilText("#found", result);
    }

    /// <summary>On a phone the page does not scroll sideways.</summary>
    private static async Task AssertFitsAsync(OpenReport page, string name)
    {
        await page.Do(() => page.Page.SetViewportAsync(new ViewPortOptions { Width = 360, Height = 740 }));
        Assert.Equal(360, await page.Page.EvaluateExpressionAsync<int>("document.documentElement.scrollWidth"));
        await page.Screenshot($"dashboard-{name}-phone");
        await page.Do(() => page.Page.SetViewportAsync(new ViewPortOptions { Width = 1280, Height = 800 }));
        await page.Screenshot($"dashboard-{name}");
    }

    private async Task<JsonElement[]> ExportAsync(OpenReport page)
    {
        string downloads = Directory.CreateDirectory(Path.Combine(browser.Directory, Guid.NewGuid().ToString("N"))).FullName;
        await page.Page.Client.SendAsync("Browser.setDownloadBehavior", new { behavior = "allow", downloadPath = downloads });
        await page.Click("#export");
        await page.Click("dialog button[type=submit]");
        await page.UntilText("dialog .notice.good", "downloads");
        await page.Click("dialog button[type=button]");
        await UntilAsync(() => new DirectoryInfo(downloads).EnumerateFiles().ToArray() is [{ Extension: ".json", Length: > 0 }]);
        return [.. JsonDocument.Parse(await File.ReadAllTextAsync(Directory.GetFiles(downloads).Single())).RootElement.GetProperty("kvs").EnumerateArray()];
    }
}
