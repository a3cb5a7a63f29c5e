namespace Veche.Hosting.Tests;

/// <summary>A member that is shut down cleanly does not start with an older state than it had shown, even if it then finds no leader.</summary>
public sealed class CleanStopTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("veche-stop-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task The_last_applied_entry_is_known_to_be_committed_after_a_restart()
    {
        await using var cluster = new HostCluster(2, _directory.FullName);
        cluster.Start(1);
        cluster.Start(2);
        await cluster.ElectAsync();
        await cluster[1].ProposeAsync(Adder.Add(5));
        await cluster.StopAsync(1);
        await cluster.StopAsync(2);

        var state = new Adder();
        ReplicaHost host = cluster.Start(1, state);
        Assert.Equal(host.Status.LastIndex, host.Status.CommitIndex);
        await UntilAsync(() => state.Total == 5);
    }
}
