namespace Veche.Client.Tests;

/// <summary>One member for the tests of a class; each test uses keys of its own.</summary>
public sealed class OneCluster : IAsyncLifetime
{
    private TestCluster _cluster = null!;

    public VecheClient Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await Clusters.StartAsync();
        Client = new VecheClient(Clusters.ClientOptions(_cluster.Endpoints));
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await _cluster.DisposeAsync();
    }
}
