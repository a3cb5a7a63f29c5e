using System.Text.Json;
using System.Text.RegularExpressions;
using PuppeteerSharp;

namespace Veche.ReportPage;

/// <summary><c>veche lab play</c> in a real browser, as a person uses it.</summary>
public sealed partial class PlayPageTests(Browser browser) : IClassFixture<Browser>
{
    [Fact]
    public async Task A_person_chooses_a_system_cuts_the_power_and_sees_what_is_lost()
    {
        await using Play play = await Play.Start("raft");
        await using OpenReport page = await browser.Open(play.Address);
        await Asked(page, () => page.Page.SelectAsync("#system", "kafka"));
        Assert.Equal("broker 1", await page.Text(".machine .name"));
        Assert.Equal("No promise is broken", await page.Text("#headline"));
        await page.Screenshot("play-begin");

        await Asked(page, () => page.Page.ClickAsync("[data-step='power-off all']"));
        await page.Screenshot("play-dark");
        Assert.Matches("^[0-9,]+ acknowledged writes are gone$", await page.Text("#headline"));
        Assert.Contains("it was not synced, and the power is gone", await page.Text("#why"), StringComparison.Ordinal);
        Assert.Equal(3, await page.Count(".machine[data-state=dark]"));
        Assert.True(await page.Count("tr[data-state=lost]") > 0);

        // And back: it had not happened.
        await page.Click("#tab-script");
        Assert.EndsWith("at 10s power-off all\nat 10s heal", await page.Text("#lines"), StringComparison.Ordinal);
        await Asked(page, () => page.Page.ClickAsync("#back"));
        Assert.Equal("No promise is broken", await page.Text("#headline"));
        Assert.Equal("10.0000 s", await page.Text("#clock"));
        page.AssertQuiet();
    }

    [Fact]
    public async Task What_was_clicked_is_saved_and_loses_the_same_writes_on_the_command_line()
    {
        await using Play play = await Play.Start("kafka", "--set", "acks=1", "--seed", "5");
        await using OpenReport page = await browser.Open(play.Address);
        await Asked(page, () => page.Page.ClickAsync("#next"));
        await Asked(page, () => page.Page.ClickAsync(".machine[data-role=leader] [data-verb=cut]"));
        await Asked(page, () => page.Page.ClickAsync("[data-pass='1000000000']"));
        Assert.Equal(3, await page.Count(".link[data-state=cut]"));
        await page.Click(".machine[data-role=leader] .name");
        await page.Screenshot("play-cut");
        await Asked(page, () => page.Page.ClickAsync("[data-pass='10000000000']"));
        await Asked(page, () => page.Page.ClickAsync("[data-step=heal]"));
        await Asked(page, () => page.Page.ClickAsync("[data-pass='10000000000']"));
        string headline = await page.Text("#headline");
        await Asked(page, () => page.Page.ClickAsync("#judge"));
        string verdict = await page.Text("#verdict");
        await page.Screenshot("play-healed");
        int lost = int.Parse(Lost().Match(verdict).Groups[1].Value, System.Globalization.CultureInfo.InvariantCulture);
        Assert.True(lost > 0, verdict);
        Assert.Equal($"{lost} acknowledged writes are gone", headline);

        await Asked(page, () => page.Page.ClickAsync("#why .key"));
        Assert.Contains("the client is told that", await page.Text("#tale-lines"), StringComparison.Ordinal);
        await page.Screenshot("play-tale");
        await page.Press("Escape");

        // The file that a person gets, run by the command that the page names.
        await page.Click("#tab-script");
        string script = await Saved(page);
        string file = Path.Combine(browser.Directory, "kafka.txt");
        await File.WriteAllTextAsync(file, script);
        string[] command = (await page.Text("#command")).Split(' ');
        Assert.Equal(["veche", "lab", "run"], command[..3]);
        Assert.Equal("kafka.txt", command[^1]);
        List<string> printed = await Veche.Run(Veche.Built, [.. command[1..^1], file, "--json"]);
        JsonElement run = JsonDocument.Parse(string.Concat(printed)).RootElement[0];
        Assert.Equal(lost, run.GetProperty("lost").GetArrayLength());

        // And loaded into a page that had begun with something else.
        await using Play other = await Play.Start("raft");
        await using OpenReport again = await browser.Open(other.Address);
        await Asked(again, async () => await (await again.Page.QuerySelectorAsync("#file")).UploadFileAsync(file));
        Assert.Equal("acks=1", await again.Text("#changed"));
        Assert.Equal(headline, await again.Text("#headline"));
        page.AssertQuiet();
        again.AssertQuiet();
    }

    [Fact]
    public async Task Time_runs_until_it_is_paused_and_messages_are_seen_on_their_way()
    {
        await using Play play = await Play.Start("raft");
        await using OpenReport page = await browser.Open(play.Address);
        await page.Press("Space");
        await page.Page.WaitForFunctionAsync(
            "() => document.querySelectorAll('.flights circle').length > 2 && parseFloat(document.getElementById('clock').textContent) > 10");
        await page.Press("Space");
        Assert.Equal("Run", await page.Text("#run"));
        await page.Screenshot("play-flying");
        page.AssertQuiet();
    }

    [Fact]
    public async Task A_step_may_be_typed_and_what_makes_no_sense_stays_text()
    {
        await using Play play = await Play.Start("postgresql");
        await using OpenReport page = await browser.Open(play.Address);
        await page.Page.TypeAsync("#step", "write <img/src=x> <b>1</b> through leader");
        await Asked(page, () => page.Page.Keyboard.PressAsync("Enter"));
        await Asked(page, () => page.Page.ClickAsync("[data-pass='100000000']"));
        Assert.Contains("write <img/src=x> = <b>1</b>", await page.Text("#story"), StringComparison.Ordinal);
        Assert.Contains("<img/src=x>✓ written", await page.Text("#rows"), StringComparison.Ordinal);
        Assert.Equal(0, await page.Count("img, b b"));

        await page.Page.TypeAsync("#step", "kill <b>nobody</b>");
        await Asked(page, () => page.Page.Keyboard.PressAsync("Enter"));
        Assert.StartsWith("'<b>nobody</b>' names no server here; there are leader, ", await page.Text("#error"), StringComparison.Ordinal);
        page.AssertQuiet(refused: 1);
    }

    [Fact]
    public async Task A_link_is_cut_from_the_keyboard()
    {
        await using Play play = await Play.Start("raft", "--servers", "5");
        await using OpenReport page = await browser.Open(play.Address);
        await page.Page.FocusAsync("[data-link='1-2']");
        await Asked(page, () => page.Page.Keyboard.PressAsync("Enter"));
        Assert.Equal("server 1 and server 2: cut", await page.Text("[data-link='1-2'] title"));
        Assert.Equal(1, await page.Count(".link[data-state=cut]"));
        await page.Screenshot("play-five");
        page.AssertQuiet();
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("postgresql")]
    [InlineData("multi-paxos")]
    [InlineData("redis-cluster")]
    [InlineData("ping")]
    public async Task Seven_servers_are_legible_on_a_laptop(string system)
    {
        await using Play play = await Play.Start(system, "--servers", "7");
        await using OpenReport page = await browser.Open(play.Address, 1366, 768);
        await Asked(page, () => page.Page.ClickAsync("[data-pass='10000000000']"));
        await page.Screenshot($"play-seven-{system}");
        Assert.True(await page.Count(".machine") >= 7);
        Assert.Empty(await page.Page.EvaluateFunctionAsync<string[]>("""
            () => {
              const cards = [...document.querySelectorAll('.machine')].map(card => ({ name: card.ariaLabel, box: card.getBoundingClientRect() }));
              const meet = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
              return cards.flatMap((one, i) => cards.slice(i + 1).filter(other => meet(one.box, other.box)).map(other => `${one.name} on ${other.name}`));
            }
            """));
        Assert.Empty(await page.Clipped(".machine, .wide"));
        page.AssertQuiet();
    }

    [Theory]
    [InlineData("postgresql", 3)]
    [InlineData("raft", 7)]
    public async Task It_fits_a_phone_in_the_dark(string system, int servers)
    {
        await using Play play = await Play.Start(system, "--servers", $"{servers}");
        await using OpenReport page = await browser.Open(play.Address, 390, 844);
        await page.Page.EmulateMediaFeaturesAsync([new MediaFeatureValue { MediaFeature = MediaFeature.PrefersColorScheme, Value = "dark" }]);
        await page.Click("#settings-button");
        await page.Screenshot($"play-phone-settings-{system}");
        Assert.True(
            await page.Page.EvaluateFunctionAsync<bool>("() => document.documentElement.scrollWidth <= innerWidth"), "the page is wider than the phone");
        await page.Click("#settings-button");
        await page.Screenshot($"play-phone-{system}", isWhole: true);
        string[] hidden = await page.Page.EvaluateFunctionAsync<string[]>("""
            () => [...document.querySelectorAll('.machine button')].filter(button => {
              button.scrollIntoView({ block: 'center' });
              const box = button.getBoundingClientRect();
              return !button.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2));
            }).map(button => button.getAttribute('aria-label') ?? button.textContent)
            """);
        Assert.Empty(hidden);
        page.AssertQuiet();
    }

    [Fact]
    public async Task Everything_that_can_be_operated_has_a_name()
    {
        await using Play play = await Play.Start("redis");
        await using OpenReport page = await browser.Open(play.Address);
        await page.Click("#settings-button");
        await page.Screenshot("play-settings");
        string[] nameless = await page.Page.EvaluateFunctionAsync<string[]>("""
            () => [...document.querySelectorAll('button, input:not([hidden]), select, output, [role=button], [role=group], dialog, section')]
              .filter(element => !(element.getAttribute('aria-label') || element.getAttribute('aria-labelledby') || element.textContent.trim() || element.labels?.[0]?.textContent.trim()))
              .map(element => element.outerHTML.slice(0, 100))
            """);
        Assert.Empty(nameless);
        page.AssertQuiet();
    }

    /// <summary>Does something that the page asks its server about, and waits until the answer is drawn.</summary>
    private static Task Asked(OpenReport page, Func<Task> action) => page.Do(async () =>
    {
        string before = await page.Page.EvaluateFunctionAsync<string>("() => document.documentElement.dataset.answers");
        await action();
        await page.Page.WaitForFunctionAsync(
            "before => document.documentElement.dataset.answers !== before && document.documentElement.dataset.waiting === '0'", before);
    });

    /// <summary>What a click on Save would write to a file.</summary>
    private static async Task<string> Saved(OpenReport page) => await page.Page.EvaluateFunctionAsync<string>("""
        () => new Promise(saved => {
          const make = URL.createObjectURL;
          URL.createObjectURL = blob => {
            blob.text().then(saved);
            URL.createObjectURL = make;
            return make.call(URL, blob);
          };
          document.getElementById('save').click();
        })
        """);

    [GeneratedRegex("^Of [0-9,]+ acknowledged writes: ([0-9]+) lost")]
    private static partial Regex Lost();
}
