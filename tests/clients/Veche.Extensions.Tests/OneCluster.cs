[assembly: AssemblyFixture(typeof(Veche.Extensions.Tests.OneCluster))]

namespace Veche.Extensions.Tests;

/// <summary>One member for all tests that do not stop it; each uses keys of its own.</summary>
public sealed class OneCluster : IAsyncLifetime
{
    public TestCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await Clusters.StartAsync();

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}
