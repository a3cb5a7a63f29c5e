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
            await cluster.UntilAsync(async () => (await cluster._http.GetAsync($"http://127.0.0.1:{port}/health")).IsSuccessStatusCode);
        }

        return cluster;
    }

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

    /// <summary>Asks the first member something over its JSON gateway.</summary>
    public async Task<JsonElement> AskAsync(string path, object question)
    {
        using HttpResponseMessage response = await _http.PostAsJsonAsync(new Uri(Address, $"v3/{path}"), question);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonDocument.Parse(text).RootElement;
    }

    public Task PutAsync(string key, string value) => AskAsync("kv/put", new { key = Base64(key), value = Base64(value) });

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

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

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
