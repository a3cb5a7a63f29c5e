using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace Veche.ReportPage;

/// <summary>Members that run as processes of their own, as users start them.</summary>
internal sealed class Cluster : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly List<Process> _members = [];
    private readonly HttpClient _http = new();
    private readonly string _directory;

    private Cluster(string directory) => _directory = directory;

    /// <summary>Where clients reach the first member.</summary>
    public Uri Address { get; private set; } = null!;

    /// <summary>Where its dashboard is.</summary>
    public Uri Dashboard => new(Address, "ui/");

    /// <summary>Starts m1 and so on, and waits until they serve.</summary>
    public static async Task<Cluster> StartAsync(int members, string directory, params string[] flags)
    {
        var cluster = new Cluster(Path.Combine(directory, Guid.NewGuid().ToString("N")));
        int[] ports = TestPorts.Free(members * 2);
        string all = string.Join(',', Enumerable.Range(0, members).Select(i => $"m{i + 1}=http://127.0.0.1:{ports[members + i]}"));
        cluster.Address = new Uri($"http://127.0.0.1:{ports[0]}/");
        for (int i = 0; i < members; i++)
        {
            string peer = $"http://127.0.0.1:{ports[members + i]}";
            cluster.Start(
                ports[i], [$"--name=m{i + 1}", $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}", $"--initial-cluster={all}", .. flags]);
        }

        foreach (int port in ports[..members])
        {
            await cluster.UntilServesAsync(port, "health");
        }

        return cluster;
    }

    /// <summary>Calls a member that runs in the test's process.</summary>
    public static Cluster At(string endpoint, string directory) =>
        new(Directory.CreateDirectory(Path.Combine(directory, Guid.NewGuid().ToString("N"))).FullName) { Address = new Uri(endpoint) };

    /// <summary>Starts one more, with flags that somebody was told to start it with.</summary>
    public void Start(int port, IEnumerable<string> flags)
    {
        var start = new ProcessStartInfo("dotnet") { RedirectStandardError = true };
        string client = $"http://127.0.0.1:{port}";
        foreach (string argument in (string[])[
            Veche.Built,
            "serve",
            .. flags,
            $"--data-dir={Path.Combine(_directory, $"{port}")}",
            $"--listen-client-urls={client}",
            $"--advertise-client-urls={client}"])
        {
            start.ArgumentList.Add(argument);
        }

        Process member = Process.Start(start)!;
        member.BeginErrorReadLine();
        _members.Add(member);
    }

    public Task UntilServesAsync(int port, string path) =>
        UntilAsync(async () => (await _http.GetAsync($"http://127.0.0.1:{port}/{path}")).IsSuccessStatusCode);

    /// <summary>Asks the first member something over its JSON gateway.</summary>
    public async Task<JsonElement> AskAsync(string path, object question)
    {
        using HttpResponseMessage response = await _http.PostAsJsonAsync(new Uri(Address, $"v3/{path}"), question);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonDocument.Parse(text).RootElement;
    }

    public Task PutAsync(string key, string value) => AskAsync("kv/put", new { key = Base64(key), value = Base64(value) });

    public Task DeleteAsync(string key) => AskAsync("kv/deleterange", new { key = Base64(key) });

    /// <summary>Creates empty keys, up to 100 in a transaction.</summary>
    public async Task CreateAsync(params IEnumerable<string> keys)
    {
        foreach (string[] some in keys.Chunk(100))
        {
            await AskAsync("kv/txn", new { success = some.Select(static key => new { request_put = new { key = Base64(key) } }) });
        }
    }

    /// <summary>Turns authentication on. Besides root there is alice, who may read app/ and write inbox/. Passwords equal names.</summary>
    public async Task AddUsersAsync()
    {
        await AskAsync("auth/role/add", new { name = "alice" });
        foreach ((string permType, string name) in ((string, string)[])[("READ", "app"), ("WRITE", "inbox")])
        {
            await AskAsync("auth/role/grant", new { name = "alice", perm = new { permType, key = Base64($"{name}/"), range_end = Base64($"{name}0") } });
        }

        foreach (string name in (string[])["root", "alice"])
        {
            await AskAsync("auth/user/add", new { name, password = name });
            await AskAsync("auth/user/grant", new { user = name, role = name });
        }

        await AskAsync("auth/enable", new { });
        await LogInAsync("root");
    }

    public async Task LogInAsync(string password)
    {
        _http.DefaultRequestHeaders.Remove("Authorization");
        string? token = (await AskAsync("auth/authenticate", new { name = "root", password })).GetProperty("token").GetString();
        _http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", token);
    }

    /// <summary>The value of a key; null when there is none.</summary>
    public async Task<string?> GetAsync(string key) =>
        (await AskAsync("kv/range", new { key = Base64(key) })).TryGetProperty("kvs", out JsonElement kvs)
            ? Encoding.UTF8.GetString(kvs[0].GetProperty("value").GetBytesFromBase64())
            : null;

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        foreach (Process member in _members)
        {
            member.Kill();
            await member.WaitForExitAsync();
            member.Dispose();
        }

        Directory.Delete(_directory, recursive: true);
    }

    public static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var limit = new CancellationTokenSource(Patience);
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (true)
        {
            try
            {
                if (await holds())
                {
                    return;
                }
            }
            catch (Exception exception) when (exception is HttpRequestException or SocketException)
            {
                // It does not listen yet.
                Assert.All(_members, static member => Assert.False(member.HasExited));
            }

            await ticks.WaitForNextTickAsync(limit.Token);
        }
    }
}
