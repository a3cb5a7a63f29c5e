using Veche.Server;
using Veche.Server.Options;

namespace Veche.ReportPage;

/// <summary>The page of keys changes only what the user saw, shows as current only what is, and offers only what the user may do.</summary>
public sealed class DashboardKeysTests(Browser browser) : IClassFixture<Browser>, IAsyncLifetime
{
    private const string Save = "article .strong";
    private const string Confirm = "dialog button[type=submit]";

    private readonly ServerOptions _options = QuickServer.Options;
    private VecheServer _server = null!;
    private Cluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await QuickServer.StartAsync(_options);
        _cluster = Cluster.At(_server.ClientAddresses[0], browser.Directory);
        await _cluster.PutAsync("app/a", "v1");
        await _cluster.PutAsync("secret/b", "hidden");
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Delete_spares_a_value_that_arrives_while_the_dialog_is_open()
    {
        await using OpenReport page = await OpenKeyAsync();
        await DeleteAsync(page, async () =>
        {
            await _cluster.PutAsync("app/a", "new");
            await UntilValueAsync(page, "new");
        });
        await page.Until("() => !document.querySelector('dialog .notice[hidden]')");
        Assert.Equal("new", await _cluster.GetAsync("app/a"));
        Assert.Contains("Another client has just changed", await page.Text("dialog .notice"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_draft_survives_other_pages_and_is_still_based_on_what_the_user_saw()
    {
        await using OpenReport page = await OpenKeyAsync();
        await page.Fill("textarea", "draft");
        await page.UntilText("#tree .row", "secret/");
        await page.Click("[title='secret/']");
        await page.Until("() => document.querySelector('[title=\"secret/b\"]')");
        await page.Click("[title='secret/b']");
        await UntilValueAsync(page, "hidden");
        await page.Click("nav a[href='#cluster']");
        Assert.False(await page.Page.EvaluateExpressionAsync<bool>("dispatchEvent(new Event('beforeunload', { cancelable: true }))"));
        await _cluster.PutAsync("app/a", "theirs");
        await page.Click("nav a[href='#keys']");
        await page.UntilText("#drafts", "app/a");
        await page.Click("#drafts a");
        await page.UntilText(".conflict", "Another client changed");
        await UntilValueAsync(page, "draft");
        await page.Click(".conflict button");
        await UntilValueAsync(page, "theirs");
        Assert.True(await page.Page.EvaluateExpressionAsync<bool>("dispatchEvent(new Event('beforeunload', { cancelable: true }))"));
    }

    [Fact]
    public async Task Text_typed_during_a_save_stays()
    {
        await using OpenReport page = await OpenKeyAsync();
        await page.Page.EvaluateExpressionAsync("""
            const [send, gate] = [fetch, new Promise(open => { window.release = open; })];
            window.fetch = async (url, options) => { if (url.endsWith("txn")) await gate; return send(url, options); };
            """);
        await page.Fill("textarea", "v2");
        await page.Click(Save);
        await page.Fill("textarea", "v3");
        await page.Page.EvaluateExpressionAsync("release()");
        await page.Until("() => !document.querySelector('article .strong').disabled");
        await UntilValueAsync(page, "v3");
        await page.Click(Save);
        await page.UntilText(".facts", "3 versions");
        Assert.Equal("v3", await _cluster.GetAsync("app/a"));
    }

    [Fact]
    public async Task An_ended_session_leaves_nothing_and_a_draft_returns_only_to_its_user()
    {
        await _cluster.AddUsersAsync();
        await using OpenReport page = await OpenKeyAsync("secret/b", "root");
        await page.Fill("textarea", "draft");
        await _cluster.AskAsync("auth/user/changepw", new { name = "root", password = "new" });
        await page.Until("() => document.querySelector('dialog')");
        Assert.Equal(0, await page.Count("textarea, #tree .row, #members tbody tr"));
        await page.Press("Escape");
        await page.Press("Escape");
        Assert.Equal(1, await page.Count("dialog[open]"));
        await LogInAsync(page, "root", "new");
        await UntilValueAsync(page, "draft");

        await page.Click("nav a[href='#leases']");
        await _cluster.LogInAsync("new");
        await _cluster.AskAsync("auth/user/changepw", new { name = "root", password = "newer" });
        await LogInAsync(page, "alice", "alice");
        Assert.DoesNotContain("secret", await page.Text("#keys"), StringComparison.Ordinal);
        await page.Click("nav a[href='#keys']");
        await page.UntilText("#place .facts", "1 key");
        Assert.DoesNotContain("secret", await page.Text("#keys"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_expired_token_asks_for_a_login_and_the_draft_can_be_saved_after_it()
    {
        await _cluster.AddUsersAsync();
        await using OpenReport page = await OpenKeyAsync(user: "root");
        await page.Fill("textarea", "draft");
        _options.Advance(TimeSpan.FromMinutes(6));
        await LogInAsync(page, "root", "root");
        await UntilValueAsync(page, "draft");
        await page.UntilText(".facts", "1 version");
        await page.Click(Save);
        await page.UntilText(".facts", "2 versions");
        await _cluster.LogInAsync("root");
        Assert.Equal("draft", await _cluster.GetAsync("app/a"));
    }

    [Fact]
    public async Task A_key_is_read_again_after_a_compaction_and_the_cut_neither_lingers_nor_hides_a_conflict()
    {
        await using OpenReport page = await OpenKeyAsync();
        await CutAndCompactAsync(page, "Live updates have stopped");
        await UntilValueAsync(page, "v3");
        await page.Until("() => !document.querySelector('.live').hidden && !document.querySelector('.missed').hidden");
        Assert.False(await page.Shows(".stopped"));

        await page.Fill("textarea", "draft");
        await _cluster.PutAsync("app/a", "theirs");
        await page.UntilText(".conflict", "Another client changed");
        await CutAsync(page, "Live updates have stopped");
        Assert.True(await page.Shows(".conflict"));
    }

    [Fact]
    public async Task A_watch_of_a_prefix_says_what_it_missed()
    {
        await using OpenReport page = await OpenAsync("#keys/under/app%2F");
        await WatchAsync(page);
        await CutAndCompactAsync(page, "Not watching");
        await page.UntilText(".missed:not([hidden])", "may have missed changes");
        await page.UntilText("#place", "Watching.");
        await _cluster.PutAsync("app/a", "later");
        await page.UntilText(".timeline", "later");
        Assert.Equal(1, await page.Count(".timeline li"));
    }

    [Fact]
    public async Task Export_and_watch_follow_the_prefix()
    {
        await using OpenReport page = await OpenAsync("#keys");
        await page.Fill("#prefix", "ap");
        await page.Click("#begin button");
        await page.UntilText("#place .facts", "1 key ");
        await WatchAsync(page);
        await _cluster.CreateAsync("other", "apple");
        await page.UntilText(".timeline", "ple");
        Assert.Equal(1, await page.Count(".timeline li"));
        await page.Click("#export");
        Assert.Equal("Export ap", await page.Text("dialog h2"));
    }

    [Theory]
    [InlineData(false, "The key did not exist before this.")]
    [InlineData(true, "The history before this is compacted.")]
    public async Task History_reaches_across_deletions(bool isCompacted, string end)
    {
        await _cluster.DeleteAsync("app/a");
        await _cluster.PutAsync("app/a", "v2");
        await _cluster.DeleteAsync("app/a");
        if (isCompacted)
        {
            await _cluster.AskAsync("kv/compaction", new { revision = 3 });
        }

        await _cluster.AddUsersAsync();
        await using OpenReport page = await OpenKeyAsync(user: "root");
        await page.Click(".timeline + button");
        await page.UntilText(".timeline", end);
        Assert.Equal(["revision 6deleted", "revision 5v22 B", "revision 4deleted", "revision 2v12 B", end], await page.Texts(".timeline li"));
        await page.Click(".timeline .line");
        await page.Click("[name=edit]");
        await page.Click(Save);
        await page.UntilText(".facts", "1 version");
        Assert.Equal("v2", await _cluster.GetAsync("app/a"));
    }

    [Fact]
    public async Task Seven_tabs_work_and_a_hidden_one_catches_up()
    {
        List<OpenReport> tabs = [];
        while (tabs.Count < 7)
        {
            tabs.Add(await OpenKeyAsync());
        }

        await tabs[^1].Fill("textarea", "v2");
        await tabs[^1].Click(Save);
        await tabs[^1].UntilText(".facts", "2 versions");
        await tabs[0].Page.BringToFrontAsync();
        await UntilValueAsync(tabs[0], "v2");
        Assert.Equal(2, await tabs[0].Count(".timeline li"));
        await Task.WhenAll(tabs.Select(static tab => tab.Page.CloseAsync()));
    }

    [Fact]
    public async Task Counts_lists_and_search_results_follow_changes()
    {
        await _cluster.CreateAsync("t/a/1", "t/b/1");
        await using OpenReport page = await OpenAsync("#keys/under/t%2F");
        await page.UntilText("#tree .row", "a/");
        await page.Click("[title='t/a/']");
        await page.Until("() => document.querySelector('[title=\"t/a/1\"]')");
        await page.Click("[title='t/b/']");
        await page.Click("nav a[href='#keys']");
        await WatchAsync(page);
        await page.Page.FocusAsync("[title='t/a/1']");
        await _cluster.CreateAsync("t/a/2", "t/b/2");
        await page.Until("() => document.querySelectorAll('[title$=\"/2\"]').length === 2 && document.querySelector('[title=\"t/\"]').dataset.count === '4'");
        Assert.Equal("t/a/1", await page.Page.EvaluateExpressionAsync<string>("document.activeElement.title"));

        await page.Fill("#contains", "b/2");
        await page.Click("#begin button");
        await page.UntilText("#found", "1 match in 6 keys.");
        await page.Click("#tree .row");
        await page.UntilText(".facts", "1 version");
        await DeleteAsync(page);
        await page.UntilText("#found", "0 matches in 5 keys.");
        Assert.Equal(0, await page.Count("#tree .row"));
    }

    [Fact]
    public async Task Every_parent_counts_a_key_that_the_user_creates_or_deletes()
    {
        const string counts = "count => ['app/', 'app/x/'].map(name => document.querySelector(`[title='${name}']`)?.dataset.count).join() === count";
        await _cluster.CreateAsync("app/x/1");
        await using OpenReport page = await OpenKeyAsync("app/x/2");
        await page.Until(counts, "2,1");
        await page.Click(Save);
        await page.Until(counts, "3,2");
        await DeleteAsync(page);
        await page.Until(counts, "2,1");
        Assert.Equal(0, await page.Count("[title='app/x/2']"));
    }

    [Fact]
    public async Task The_tree_reveals_a_far_key_and_keeps_its_pages_and_the_tile_is_exact()
    {
        await _cluster.CreateAsync(Enumerable.Range(0, 2026).Select(static i => $"d/{i:0000}"));
        await using OpenReport page = await OpenKeyAsync("d/0150");
        await page.UntilText("#tree [aria-current]", "0150");
        await page.Click("#tree .more");
        await page.UntilText("#tree .row", "0199");
        await DeleteAsync(page);
        await page.UntilText("#tree .row", "0200");
        Assert.Equal(203, await page.Count("#tree .row"));
        await page.Screenshot("dashboard-tree");
        await page.Click("nav a[href='#cluster']");
        await page.UntilText("#totals", "2,027Keys");
    }

    [Fact]
    public async Task On_a_phone_export_and_watch_stay_in_sight()
    {
        await _cluster.CreateAsync(Enumerable.Range(0, 80).Select(static i => $"d{i:00}/k"));
        await using OpenReport page = await browser.Open(new Uri(_cluster.Dashboard, "#keys"), 360, 740);
        await page.UntilText("#tree .row", "d40/");
        await page.Click("[title='d40/']");
        await page.UntilText("#place h2", "d40/");
        await page.Screenshot("dashboard-phone-folder");
        Assert.InRange(await page.Page.EvaluateExpressionAsync<double>("document.querySelector('#export').getBoundingClientRect().top"), 0, 300);
    }

    [Fact]
    public async Task A_reader_is_not_invited_to_edit_a_writer_can_create_and_a_revoked_watch_is_explained()
    {
        await _cluster.PutAsync("app/a", "{}");
        await _cluster.AddUsersAsync();
        await using OpenReport page = await OpenKeyAsync(user: "alice");
        Assert.Equal(1, await page.Count("textarea[readonly]"));
        Assert.DoesNotContain("to edit", await page.Text("article"), StringComparison.Ordinal);
        await page.UntilText(".read-only", "your roles do not let you write");
        await page.Screenshot("dashboard-read-only");
        await _cluster.DeleteAsync("app/a");
        await page.UntilText(".facts", "no such key");
        Assert.Equal("There is no such key.", await page.Text(".facts"));
        await _cluster.AskAsync("auth/role/revoke", new { role = "alice", key = Cluster.Base64("app/"), range_end = Cluster.Base64("app0") });
        await _cluster.PutAsync("app/a", "unseen");
        await page.UntilText(".stopped", "stopped: you do not have permission");

        await NewKeyAsync(page, "inbox/x");
        await page.UntilText(".facts", "but not read it");
        await page.Fill("textarea", "letter");
        await page.Click(Save);
        await page.UntilText(".outcome", "Saved.");
        Assert.Equal("letter", await _cluster.GetAsync("inbox/x"));
    }

    [Fact]
    public async Task Broken_JSON_and_a_name_that_is_taken_are_pointed_out()
    {
        await _cluster.PutAsync("app/a", """{"a":1}""");
        await using OpenReport page = await OpenKeyAsync();
        await page.Page.SelectAsync("article select", "text");
        await page.Fill("textarea", """{"a":1,""");
        await page.Click(Save);
        Assert.Equal("This is not valid JSON", await page.Text("dialog h2"));
        await page.Click(Confirm);
        await page.Until("() => !document.querySelector('dialog')");
        Assert.Equal("""{"a":1,""", await _cluster.GetAsync("app/a"));
        await NewKeyAsync(page, "secret/b");
        await page.UntilText("dialog .notice", "exists already");
    }

    [Fact]
    public async Task A_cut_snapshot_is_told_in_plain_words()
    {
        await using OpenReport page = await OpenAsync("#cluster");
        await page.Page.EvaluateExpressionAsync("""
            const send = fetch;
            const cut = () => new Response(new ReadableStream({ pull: stream => stream.error(new TypeError("network error")) }));
            window.fetch = async (url, options) => url.endsWith("snapshot") ? cut() : send(url, options);
            """);
        await page.Click("#snapshot");
        await page.Click(Confirm);
        await page.UntilText("dialog .notice", "the connection to this member was lost");
        Assert.Equal(0, await page.Count("dialog .notice.good"));
    }

    private static Task UntilValueAsync(OpenReport page, string value) => page.Until("value => document.querySelector('textarea')?.value === value", value);

    private static async Task LogInAsync(OpenReport page, string user, string password)
    {
        await page.LogIn(user, password);
        await page.Until("() => !document.querySelector('dialog')");
    }

    private static async Task DeleteAsync(OpenReport page, Func<Task>? meanwhile = null)
    {
        await page.Click("article > .bar .space ~ button:last-child");
        await (meanwhile?.Invoke() ?? Task.CompletedTask);
        await page.Click(Confirm);
    }

    private static async Task NewKeyAsync(OpenReport page, string name)
    {
        await page.Click("#new-key");
        await page.Fill("dialog input", name);
        await page.Click(Confirm);
    }

    private static async Task WatchAsync(OpenReport page)
    {
        await page.UntilText("#place .facts", " at ");
        await page.Click("button.watch");
        await page.UntilText("#place", "Watching.");
    }

    /// <summary>Going offline refuses only new requests, so the open ones are stopped too.</summary>
    private static async Task CutAsync(OpenReport page, string notice)
    {
        await page.Page.SetOfflineModeAsync(true);
        await page.Page.EvaluateExpressionAsync("stop()");
        await page.UntilText("#place", notice);
    }

    private async Task CutAndCompactAsync(OpenReport page, string notice)
    {
        await CutAsync(page, notice);
        await _cluster.PutAsync("app/a", "v2");
        await _cluster.PutAsync("app/a", "v3");
        await _cluster.PutAsync("secret/b", "later");
        await _cluster.AskAsync("kv/compaction", new { revision = 6 });
        await page.Page.SetOfflineModeAsync(false);
    }

    private Task<OpenReport> OpenAsync(string place) => browser.Open(new Uri(_cluster.Dashboard, place), 1280, 800);

    private async Task<OpenReport> OpenKeyAsync(string key = "app/a", string? user = null)
    {
        OpenReport page = await OpenAsync($"#keys/key/{Uri.EscapeDataString(key)}");
        if (user is not null)
        {
            await LogInAsync(page, user, user);
        }

        await page.Until("() => document.querySelector('.live:not([hidden])')");
        return page;
    }
}
