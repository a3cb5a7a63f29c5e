using Veche.Client;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Tests;

/// <summary>A cluster of one that is replaced, at the same address, by one with another history: what a client sees of a restore without a bump.</summary>
internal sealed class RestorableMember : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-restorable-").FullName;
    private VecheServer? _server;
    private ServerOptions _options = null!;
    private int _lives;

    public string Endpoint { get; } = $"http://127.0.0.1:{TestPorts.Free(1)[0]}";

    /// <param name="token">Decides the cluster id.</param>
    /// <param name="puts">The history, as KEY=VALUE; a key alone is deleted.</param>
    public static async Task<RestorableMember> StartAsync(string token, params string[] puts)
    {
        var member = new RestorableMember();
        await member.RestoreAsync(token, puts);
        return member;
    }

    /// <summary>The new history is complete before any client can connect.</summary>
    public async Task RestoreAsync(string token, params string[] puts)
    {
        _options = QuickServer.Options with { Memory = false, DataDirectory = Path.Combine(_directory, $"life-{_lives++}"), InitialClusterToken = token };
        await using (VecheServer aside = await QuickServer.StartAsync(_options))
        {
            await WriteAsync(aside.ClientAddresses[0], puts);
        }

        await RestartAsync();
    }

    public async Task RestartAsync()
    {
        await StopAsync();
        _server = await QuickServer.StartAsync(_options with { ListenClientUrls = [new Uri(Endpoint)] });
    }

    public Task PutAsync(params string[] puts) => WriteAsync(Endpoint, puts);

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private static async Task WriteAsync(string endpoint, string[] puts)
    {
        using var client = new VecheClient(Clusters.ClientOptions(endpoint));
        foreach (string[] put in puts.Select(static put => put.Split('=')))
        {
            await (put.Length == 1 ? (Task)client.DeleteAsync(put[0]) : client.PutAsync(put[0], put[1]));
        }
    }

    private async Task StopAsync()
    {
        if (_server is not null)
        {
            await _server.DisposeAsync();
        }
    }
}
