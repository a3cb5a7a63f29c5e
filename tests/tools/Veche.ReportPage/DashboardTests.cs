using System.Globalization;
using PuppeteerSharp;

namespace Veche.ReportPage;

/// <summary>The dashboard of a real cluster in a real browser, as a person uses it.</summary>
public sealed class DashboardTests(Browser browser) : IClassFixture<Browser>
{
    private const string Hostile = "<img src=x onerror=document.title='hurt'>";

    [Fact]
    public async Task A_person_sees_the_cluster_and_has_another_member_lead()
    {
        await using Cluster cluster = await Cluster.StartAsync(3, browser.Directory);
        await using OpenReport page = await browser.Open(cluster.Dashboard, 1280, 1000);
        await page.Until("() => document.querySelectorAll('.role[data-role=follower]').length === 2 && document.querySelector('[data-role=leader]')");
        Assert.Equal(3, await page.Count("#members tbody tr"));
        Assert.Equal(1, await page.Count(".role[data-role=leader]"));

        // Calls are in the sums and the pictures once the member has sampled itself.
        await cluster.PutAsync("a", "1");
        Assert.Equal("1", await cluster.GetAsync("a"));
        await page.Until("() => [...document.querySelectorAll('#charts .legend b')].every(value => value.textContent !== '–')");
        Assert.Equal(6, await page.Count("#charts canvas"));
        await page.Screenshot("dashboard");

        string next = await page.Text("tr:has(.role[data-role=follower]) .name");
        string leader = await page.Text("tr:has(.role[data-role=leader]) .name");
        await page.Click("tr:has(.role[data-role=follower]) td:last-child button");
        Assert.Equal($"Transfer leadership from {leader} to {next}", await page.Text("dialog h2"));
        Assert.Contains($"{leader} stays the leader", await page.Text("dialog ul"), StringComparison.Ordinal);

        // The first request times out.
        await page.Page.EvaluateExpressionAsync("""
            const send = fetch;
            window.fetch = async (url, options) => {
              if (!url.endsWith("tune")) return send(url, options);
              window.fetch = send;
              return Response.json({ code: 14, message: "etcdserver: request timed out" }, { status: 503 });
            };
            """);
        await page.Click("dialog button[type=submit]");
        await page.UntilText("dialog .notice", "The transfer was not confirmed: the cluster did not finish the request in time.");
        await page.Click("dialog button[type=submit]");
        await page.Until("name => document.querySelector('tr:has(.role[data-role=leader]) .name')?.textContent === name", next);
        Assert.Equal(0, await page.Count("dialog"));

        await page.Page.EmulateMediaFeaturesAsync([new MediaFeatureValue { MediaFeature = MediaFeature.PrefersColorScheme, Value = "dark" }]);
        string dark = await page.Page.EvaluateFunctionAsync<string>("() => getComputedStyle(document.body).backgroundColor");
        await page.Screenshot("dashboard-dark");
        await page.Page.EmulateMediaFeaturesAsync([new MediaFeatureValue { MediaFeature = MediaFeature.PrefersColorScheme, Value = "light" }]);
        Assert.NotEqual(dark, await page.Page.EvaluateFunctionAsync<string>("() => getComputedStyle(document.body).backgroundColor"));
        page.AssertQuiet();
    }

    [Fact]
    public async Task How_far_the_archive_is_stands_on_the_page_where_there_is_one()
    {
        await using Cluster without = await Cluster.StartAsync(1, browser.Directory);
        await using OpenReport empty = await browser.Open(without.Dashboard);
        await empty.Until("() => document.querySelector('#members tbody tr')");
        Assert.True(await empty.Page.EvaluateFunctionAsync<bool>("() => document.querySelector('#archive').hidden"));

        await using Cluster cluster = await Cluster.StartAsync(
            1, browser.Directory, $"--veche-archive={Path.Combine(browser.Directory, "archive")}", "--veche-archive-interval=1s");
        await cluster.PutAsync("a", "1");
        await using OpenReport page = await browser.Open(cluster.Dashboard);
        await page.Until("() => document.querySelector('#archive p').textContent.startsWith('Archived through ')");
        Assert.Equal("good", await page.Page.EvaluateFunctionAsync<string>("() => document.querySelector('#archive p').dataset.state"));
        page.AssertQuiet();
    }

    [Fact]
    public async Task Another_member_takes_the_place_of_one()
    {
        await using Cluster cluster = await Cluster.StartAsync(3, browser.Directory);
        await cluster.PutAsync("a", "1");
        await using OpenReport page = await browser.Open(cluster.Dashboard, 1280, 1000);
        await page.Until("() => document.querySelectorAll('.role[data-role=follower]').length === 2 && document.querySelector('[data-role=leader]')");
        int[] ports = TestPorts.Free(2);
        await page.Click("tr:nth-child(3) td:last-child button:last-child");
        string old = await page.Text("tr:nth-child(3) .name");
        Assert.Equal($"Replace {old}", await page.Text("dialog h2"));

        // The server refuses, and the server plans.
        await page.Fill("dialog label:first-child input", "m1");
        await page.Fill("dialog label:last-child input", $"http://127.0.0.1:{ports[0]}");
        await page.Click("dialog button[type=submit]");
        await page.UntilText("dialog .notice", "a member has the name 'm1' already");
        await page.Fill("dialog label:first-child input", "m4");
        await page.Click("dialog button[type=submit]");
        await page.UntilText("dialog li", $"{old} hands over leadership");
        await page.Click("dialog button[type=submit]");

        // The page says what to start, and goes on by itself when that runs.
        await page.Until("() => document.querySelector('dialog pre')?.textContent.startsWith('veche serve ')");
        await page.Screenshot("dashboard-replace");
        cluster.Start(ports[1], (await page.Text("dialog pre")).Split([' ', '\\', '\n'], StringSplitOptions.RemoveEmptyEntries)[2..]);
        await page.Until("() => document.querySelector('dialog .notice.good')");
        Assert.Equal("Done: m4 votes, and the old member is removed.", await page.Text("dialog .notice.good"));
        await page.Click("dialog button[type=button]");
        await page.Until("() => document.querySelector('#facts').textContent.includes('3 of 3 members reachable')");
        string[] names = await page.Page.EvaluateFunctionAsync<string[]>(
            "() => [...document.querySelectorAll('#members .name')].map(name => name.textContent)");
        Assert.Equal(["m1", "m2", "m3", "m4"], names.Append(old).Order());
    }

    [Fact]
    public async Task A_snapshot_is_a_file_that_can_be_restored()
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory);
        await cluster.PutAsync("a", new string('x', 100_000));
        await using OpenReport page = await browser.Open(cluster.Dashboard, 1280, 1000);
        string downloads = Directory.CreateDirectory(Path.Combine(browser.Directory, "downloads")).FullName;
        await page.Page.Client.SendAsync("Browser.setDownloadBehavior", new { behavior = "allow", downloadPath = downloads });
        await page.Click("#snapshot");
        Assert.Contains("1 key ", await page.Text("dialog ul"), StringComparison.Ordinal);
        await page.Click("dialog button[type=submit]");
        await page.Until("() => document.querySelector('dialog .notice.good')");
        long size = await page.Number("dialog .notice.good", "size");
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!new DirectoryInfo(downloads).EnumerateFiles("*.db").Any(file => file.Length == size))
        {
            Assert.True(await ticks.WaitForNextTickAsync());
        }

        // Its last bytes are the hash of the others.
        byte[] file = await File.ReadAllBytesAsync(Directory.GetFiles(downloads, "*.db").Single());
        Assert.Equal(System.Security.Cryptography.SHA256.HashData(file.AsSpan(..^32)), file[^32..]);
    }

    [Fact]
    public async Task A_member_is_behind_since_the_leader_went_further()
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory);
        await using OpenReport page = await browser.Open(cluster.Dashboard);

        // 100 entries in ten seconds, then none, then 1,000.
        double[] moments = await page.Page.EvaluateFunctionAsync<double[]>("""
            async () => {
              const { endedAt } = await import("/ui/lag.js");
              const points = [[0, 0], [10000, 100], [20000, 100], [30000, 1100]];
              return [50, 100, 600, 1100, 9999, -5].map(index => endedAt(points, index));
            }
            """);
        Assert.Equal([5000, 20000, 25000, 30000, 30000, 0], moments);
    }

    [Fact]
    public async Task A_key_is_made_changed_watched_and_read_as_it_was()
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory);
        await cluster.PutAsync("/config/other", "x");
        await using OpenReport page = await browser.Open(new Uri(cluster.Dashboard, "#keys"), 1280, 800);
        string key = $"/config/{Hostile}";
        await page.Click("#new-key");
        await page.Page.EvaluateFunctionAsync("key => { document.querySelector('dialog input').value = key; }", key);
        await page.Click("dialog button[type=submit]");
        await page.Until("() => document.querySelector('.facts')?.textContent.startsWith('There is no such key')");
        await page.Until("() => !document.querySelector('.live').hidden");
        await page.Page.TypeAsync("textarea", Hostile);
        await page.Click("article .strong");
        await page.Until("() => document.querySelector('.facts').textContent.includes('1 version')");
        Assert.Equal(Hostile, await cluster.GetAsync(key));

        // It stands in the tree, and text is text.
        await page.Until("text => [...document.querySelectorAll('#tree .row')].some(row => row.textContent === text)", Hostile);
        Assert.Equal(key, await page.Text("#place h2"));
        Assert.Equal(0, await page.Count("main img"));
        Assert.DoesNotContain("hurt", await page.Page.GetTitleAsync(), StringComparison.Ordinal);

        // Somebody else changes it: seen without a click, and not overwritten unseen.
        await cluster.PutAsync(key, "theirs");
        await page.Until("() => document.querySelector('textarea').value === 'theirs'");
        await page.Page.TypeAsync("textarea", " and mine");
        await cluster.PutAsync(key, "newer");
        await page.Until("() => document.querySelector('#place .notice:not([hidden])')?.textContent.startsWith('Another client changed this key')");
        await page.Click("article .strong");
        await page.Until("() => !document.querySelector('article .strong').disabled");
        Assert.Equal("newer", await cluster.GetAsync(key));
        await page.Screenshot("dashboard-conflict");
        await page.Click("#place .notice button:last-child");
        await page.Click("article .strong");
        await page.Until("() => document.querySelector('.facts').textContent.includes('4 versions')");
        Assert.Equal("theirs and mine", await cluster.GetAsync(key));

        // Loaded anew, the page knows only what is now, and asks for what was before.
        await page.Page.ReloadAsync();
        await page.Until("() => document.querySelectorAll('.timeline li').length === 1");
        await page.Click(".timeline + button");
        await page.Until("() => document.querySelectorAll('.timeline .line').length === 4");
        await page.Click(".timeline li:nth-child(4) .line");
        Assert.Equal(Hostile, await page.Text(".timeline li:nth-child(4) pre"));
        await page.Screenshot("dashboard-keys");

        await page.Click("article .bar button:last-child");
        await page.Click("dialog .danger");
        await page.Until("() => document.querySelector('.facts').textContent.startsWith('There is no such key')");
        Assert.Null(await cluster.GetAsync(key));
        Assert.Equal("x", await cluster.GetAsync("/config/other"));
    }

    [Fact]
    public async Task Bytes_that_are_no_text_stay_whole()
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory);
        byte[] value = [.. Enumerable.Range(0, 256).Select(static number => (byte)number)];
        await cluster.AskAsync("kv/put", new { key = Convert.ToBase64String([0xff, 0x2f, 0x00, 0x5c]), value = Convert.ToBase64String(value) });
        await using OpenReport page = await browser.Open(new Uri(cluster.Dashboard, "#keys"));
        await page.Until("() => document.querySelectorAll('#tree .row').length === 2");
        await page.Click("#tree ul ul .row");
        await page.Until("() => document.querySelector('textarea')?.value.startsWith('00 01 02')");
        Assert.Equal(@"\xff/\x00\\", await page.Text("#place h2"));
        await page.Page.FocusAsync("textarea");
        await page.Page.Keyboard.DownAsync("Control");
        await page.Page.Keyboard.PressAsync("End");
        await page.Page.Keyboard.UpAsync("Control");
        await page.Page.Keyboard.TypeAsync(" 0D0a");
        await page.Click("article .strong");
        await page.Until("() => document.querySelector('.facts').textContent.includes('2 versions')");
        System.Text.Json.JsonElement read = await cluster.AskAsync("kv/range", new { key = Convert.ToBase64String([0xff, 0x2f, 0x00, 0x5c]) });
        Assert.Equal([.. value, 0x0d, 0x0a], read.GetProperty("kvs")[0].GetProperty("value").GetBytesFromBase64());
        page.AssertQuiet();
    }

    [Fact]
    public async Task Many_keys_come_page_by_page_and_large_directories_cost_little()
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory);
        for (int directory = 0; directory < 3; directory++)
        {
            foreach (int[] some in Enumerable.Range(0, 500).Chunk(100))
            {
                await cluster.AskAsync(
                    "kv/txn", new { success = some.Select(number => new { request_put = new { key = Key($"/d{directory}/{number:000}"), value = "" } }) });
            }
        }

        await using OpenReport page = await browser.Open(new Uri(cluster.Dashboard, "#keys"));
        await page.Until("() => document.querySelectorAll('#tree .row').length === 4");
        await page.Click("#tree ul ul li:nth-child(2) .row");
        await page.Until("() => document.querySelectorAll('#tree .row').length === 104");
        await page.Click("#tree .more");
        await page.Until("() => document.querySelectorAll('#tree .row').length === 204");
        Assert.Equal(204, await page.Page.EvaluateFunctionAsync<int>("() => new Set([...document.querySelectorAll('#tree .row')].map(row => row.title)).size"));
        page.AssertQuiet();

        static string Key(string text) => Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(text));
    }

    [Theory]
    [InlineData("")]
    [InlineData("#keys")]
    [InlineData("#keys/key/%2Fconfig%2Fa-rather-long-name-of-a-key-that-does-not-fit-into-one-line-of-a-phone")]
    public async Task On_a_phone_nothing_moves_sideways(string place)
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory);
        await cluster.PutAsync("/config/a-rather-long-name-of-a-key-that-does-not-fit-into-one-line-of-a-phone", new string('x', 500));
        await using OpenReport page = await browser.Open(new Uri(cluster.Dashboard, place), 360, 740);
        await page.Until("() => document.querySelector('#charts canvas') || document.querySelector('#tree .row')");
        Assert.Equal(360, await page.Page.EvaluateFunctionAsync<int>("() => document.documentElement.scrollWidth"));
        await page.Screenshot($"dashboard-phone{place.Length.ToString(CultureInfo.InvariantCulture)}", isWhole: true);
        page.AssertQuiet();
    }

    [Fact]
    public async Task Where_there_are_users_nothing_is_shown_before_one_logs_in()
    {
        await using Cluster cluster = await Cluster.StartAsync(1, browser.Directory);
        await cluster.PutAsync("secret", "x");
        foreach (string name in (string[])["root", "alice"])
        {
            await cluster.AskAsync("auth/user/add", new { name, password = name });
        }

        await cluster.AskAsync("auth/user/grant", new { user = "root", role = "root" });
        await cluster.AskAsync("auth/enable", new { });
        await using OpenReport page = await browser.Open(cluster.Dashboard, until: "() => document.querySelector('dialog')");
        Assert.Equal(0, await page.Count("#members tbody tr"));
        await page.LogIn("alice", "wrong");
        await page.Until("() => document.querySelector('dialog .notice:not([hidden])')?.textContent.includes('invalid user ID or password')");
        await page.LogIn("alice", "alice");
        await page.Until("() => document.querySelectorAll('#members tbody tr').length === 1 && !document.querySelector('dialog')");
        Assert.Equal("alice", await page.Text("#who"));

        // She has no role, and the page is no way around that.
        await page.Click("nav a[href='#keys']");
        await page.UntilText("#readable", "Your roles let you read no keys.");
        Assert.Equal(0, await page.Count("#tree .row"));
        await Task.WhenAll(page.Page.WaitForNavigationAsync(), page.Page.ClickAsync("#log-out"));
        await page.Until("() => document.querySelector('dialog')");
        await page.LogIn("root", "root");
        await page.Until("() => document.querySelector('#tree .row')?.textContent === 'secret'");
    }
}
