using Veche.Client;

namespace Veche.Tests;

/// <summary>A cluster of one member at a fixed address, for the client's tests that run both in process and against real programs.</summary>
public abstract class ServerUnderTest : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-client-").FullName;
    private readonly int[] _ports = TestPorts.Free(2);
    private int _restores;

    public string Endpoint => $"http://127.0.0.1:{_ports[0]}";

    public int TokenSeconds { get; set; } = 300;

    /// <summary>Finite only for a server that may leave a call unanswered.</summary>
    public virtual TimeSpan AttemptTimeout { get; set; } = Never;

    protected string PeerUrl => $"http://127.0.0.1:{_ports[1]}";

    protected string DataDirectory => Path.Combine(_directory, $"data-{_restores}");

    protected string SnapshotFile => Path.Combine(_directory, "snapshot.db");

    protected string ClusterToken { get; private set; } = "first";

    /// <summary>A client that outlasts a slow restart. The user's password is the user's name.</summary>
    public VecheClient ClientOf(string? user = null) => new(Patient(new VecheClientOptions { Endpoints = [Endpoint], User = user, Password = user }));

    public virtual VecheClientOptions Patient(VecheClientOptions options) =>
        options with { Timeout = Never, AttemptTimeout = AttemptTimeout, ConnectTimeout = Never, RetryBudget = 1000 };

    public abstract Task StartAsync();

    /// <summary>For a member whose clock stands still otherwise.</summary>
    public virtual void LetTimePass()
    {
    }

    public async Task RestartAsync()
    {
        await KillAsync();
        await StartAsync();
    }

    public async Task SaveSnapshotAsync(IVecheClient client)
    {
        await using FileStream file = File.Create(SnapshotFile);
        Assert.Equal(await client.Maintenance.SaveSnapshotAsync(file), file.Length);
    }

    /// <summary>Replaces the member with one from the saved snapshot, without a revision bump. The token decides the cluster ID.</summary>
    public async Task RestoreAsync(string clusterToken)
    {
        await KillAsync();
        _restores++;
        ClusterToken = clusterToken;
        await UnpackSnapshotAsync();
        await StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Directory.Delete(_directory, recursive: true);
        GC.SuppressFinalize(this);
    }

    protected abstract Task KillAsync();

    protected abstract Task UnpackSnapshotAsync();
}
