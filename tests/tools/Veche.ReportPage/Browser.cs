using System.Globalization;
using PuppeteerSharp;

namespace Veche.ReportPage;

/// <summary>Debian's Chromium, started once.</summary>
public sealed class Browser : IAsyncLifetime
{
    /// <summary>How long the browser may take for anything before it is taken for dead.</summary>
    private const int PatienceMs = 120_000;

    private IBrowser? _browser;

    /// <summary>Where reports are written while the tests run.</summary>
    internal string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("veche-report-").FullName;

    public async ValueTask InitializeAsync() => _browser = await Puppeteer.LaunchAsync(new LaunchOptions
    {
        ExecutablePath = Environment.GetEnvironmentVariable("VECHE_BROWSER") ?? "/usr/bin/chromium",
        Args = ["--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--disable-quic", "--disable-component-update"],
        Timeout = PatienceMs,

        // Members with TLS have certificates of the tests' own CA.
        AcceptInsecureCerts = true,
        DefaultViewport = new ViewPortOptions { Width = 1600, Height = 1000 },
    });

    public async ValueTask DisposeAsync()
    {
        await _browser!.CloseAsync();
        System.IO.Directory.Delete(Directory, recursive: true);
    }

    /// <summary>Opens a report, and waits until it is drawn.</summary>
    internal Task<OpenReport> Open(string file) => Open(new Uri($"file://{file}"));

    /// <summary>Opens a page, and waits until it is drawn.</summary>
    internal async Task<OpenReport> Open(
        Uri address, int width = 1600, int height = 1000, string until = "() => document.documentElement.dataset.ready === 'true'")
    {
        IPage page = await _browser!.NewPageAsync();
        page.DefaultTimeout = PatienceMs;
        await page.SetViewportAsync(new ViewPortOptions { Width = width, Height = height });
        var report = new OpenReport(page, address.IsFile ? "file://" : address.GetLeftPart(UriPartial.Authority));
        await page.GoToAsync(address.AbsoluteUri);
        await page.WaitForFunctionAsync(until);
        return report;
    }
}

/// <summary>A report in a tab. It must not say anything to the console, and must not ask for anything but itself.</summary>
internal sealed class OpenReport : IAsyncDisposable
{
    private readonly List<string> _complaints = [];
    private readonly List<string> _requests = [];

    private readonly string _home;

    /// <param name="page">The tab.</param>
    /// <param name="home">What every address begins with that it may ask for.</param>
    public OpenReport(IPage page, string home)
    {
        Page = page;
        _home = home;
        page.Console += (_, said) => _complaints.Add($"{said.Message.Type}: {said.Message.Text}");
        page.PageError += (_, error) => _complaints.Add(error.Message);
        page.Request += (_, asked) => _requests.Add(asked.Request.Url);
    }

    public IPage Page { get; }

    public async Task<string> Text(string selector) =>
        await Page.EvaluateFunctionAsync<string>("selector => document.querySelector(selector).textContent", selector);

    public async Task<int> Count(string selector) => await Page.EvaluateFunctionAsync<int>("selector => document.querySelectorAll(selector).length", selector);

    public async Task<bool> Shows(string selector) =>
        await Page.EvaluateFunctionAsync<bool>("selector => document.querySelector(selector).checkVisibility()", selector);

    /// <summary>A number that the page keeps beside an element.</summary>
    public async Task<long> Number(string selector, string name) =>
        long.Parse(
            await Page.EvaluateFunctionAsync<string>("(selector, name) => document.querySelector(selector).dataset[name]", selector, name),
            CultureInfo.InvariantCulture);

    /// <summary>The stretch of time in the picture, in nanoseconds.</summary>
    public async Task<(long From, long To)> Range() => (await Number("#picture", "from"), await Number("#picture", "to"));

    /// <summary>The texts of the rows of the list that exist now.</summary>
    public async Task<string[]> Rows() =>
        await Page.EvaluateFunctionAsync<string[]>("() => [...document.querySelectorAll('.row')].map(row => row.textContent)");

    /// <summary>Does something, and waits for the picture to be drawn after it.</summary>
    public async Task Do(Func<Task> action)
    {
        await action();
        await Page.EvaluateFunctionAsync("() => new Promise(drawn => requestAnimationFrame(() => requestAnimationFrame(drawn)))");
    }

    public Task Click(string selector) => Do(() => Page.ClickAsync(selector));

    public Task Until(string holds, params object[] arguments) => Page.WaitForFunctionAsync(holds, arguments);

    /// <summary>Waits until some element has a text in it, and says what the page shows when none does in time.</summary>
    public async Task UntilText(string selector, string text)
    {
        try
        {
            await Until("(selector, text) => [...document.querySelectorAll(selector)].some(element => element.textContent.includes(text))", selector, text);
        }
        catch (WaitTaskTimeoutException)
        {
            Assert.Fail($"no '{text}' in {selector}: {await Page.EvaluateExpressionAsync<string>("document.body.innerText")}");
        }
    }

    public Task<string[]> Texts(string selector) =>
        Page.EvaluateFunctionAsync<string[]>("selector => [...document.querySelectorAll(selector)].map(element => element.textContent)", selector);

    /// <summary>The texts of those elements that are too small to show them.</summary>
    public Task<string[]> Clipped(string selector) => Page.EvaluateFunctionAsync<string[]>(
        """
        selector => [...document.querySelectorAll(selector)]
          .filter(element => element.scrollWidth > element.clientWidth + 1 || element.scrollHeight > element.clientHeight + 1)
          .map(element => element.textContent)
        """,
        selector);

    /// <summary>Replaces the text of a field.</summary>
    public Task Fill(string selector, string text) => Page.EvaluateFunctionAsync(
        "(selector, text) => Object.assign(document.querySelector(selector), { value: text }).dispatchEvent(new Event('input'))", selector, text);

    /// <summary>Fills in the dashboard's login dialog.</summary>
    public async Task LogIn(string user, string password)
    {
        await Until("() => document.querySelector('dialog [name=user]')");
        await Fill("dialog [name=user]", user);
        await Fill("dialog [name=password]", password);
        await Click("dialog button[type=submit]");
    }

    public Task Press(string key) => Do(() => Page.Keyboard.PressAsync(key));

    /// <summary>Keeps a picture of the page when the caller of the tests wants some.</summary>
    public async Task Screenshot(string name, bool isWhole = false)
    {
        if (Environment.GetEnvironmentVariable("VECHE_REPORT_SCREENSHOTS") is { Length: > 0 } directory)
        {
            await Page.ScreenshotAsync(Path.Combine(directory, $"{name}.png"), new ScreenshotOptions { FullPage = isWhole });
        }
    }

    /// <param name="refused">So many requests were refused, as they should be; a browser says each in its console.</param>
    public void AssertQuiet(int refused = 0)
    {
        Assert.Equal(refused, _complaints.Count(static complaint => complaint.Contains("status of 400", StringComparison.Ordinal)));
        Assert.Equal(refused, _complaints.Count);
        Assert.All(_requests, url => Assert.True(url.StartsWith(_home, StringComparison.Ordinal) || url.StartsWith("data:", StringComparison.Ordinal), url));
    }

    public async ValueTask DisposeAsync() => await Page.CloseAsync();
}
