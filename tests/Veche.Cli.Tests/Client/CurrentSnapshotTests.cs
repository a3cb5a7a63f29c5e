using Veche.Client;

namespace Veche.Cli.Tests.Client;

/// <summary>The first of three members has missed a write, and has restarted without a quorum.</summary>
public sealed class CurrentSnapshotTests
{
    [Fact]
    public async Task A_stale_member_replaces_no_backup_unless_asked()
    {
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions { Members = 3, OnDisk = true });
        string file = Path.Combine(cluster.Directory, "backup.db");
        await cluster.StopAsync(cluster.Members[0]);
        await Run.CommandAsync("put", "k", "missed", "--endpoints", cluster.Endpoints[1]);
        await cluster.StopAsync(cluster.Members[1]);
        await cluster.StopAsync(cluster.Members[2]);
        await cluster.Members[0].StartAsync();
        await File.WriteAllTextAsync(file, "good");

        string[] save = ["snapshot", "save", file, "--endpoints", cluster.Endpoints[0]];
        Task<Ended> refusing = Run.CommandAsync([.. save, "--timeout", "1s"]);
        await cluster.Members[0].AdvanceUntilAsync(() => refusing.IsCompleted);
        Assert.Contains("Nothing was saved", (await refusing).Error, StringComparison.Ordinal);
        Assert.Equal((4, "good"), ((await refusing).Code, await File.ReadAllTextAsync(file)));

        await using var client = new VecheClient(new VecheClientOptions { Endpoints = [cluster.Endpoints[0]], Timeout = TimeSpan.FromSeconds(1) });
        await Assert.ThrowsAnyAsync<VecheException>(() => client.Maintenance.SaveSnapshotAsync(Stream.Null));
        await using var patient = new VecheClient(Clusters.ClientOptions(cluster.Endpoints[0]));
        Assert.NotEqual(0, await patient.Maintenance.SaveStaleSnapshotAsync(Stream.Null));

        Ended stale = await Run.CommandAsync([.. save, "--allow-stale"]);
        Assert.Equal(0, stale.Code);
        Assert.Contains("may lack the latest writes", stale.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_that_has_come_back_empty_replaces_no_backup()
    {
        await using TestCluster full = await Clusters.StartAsync(new TestClusterOptions { Members = 1, OnDisk = true });
        await using TestCluster empty = await Clusters.StartAsync(new TestClusterOptions { Members = 1 });
        string file = Path.Combine(full.Directory, "backup.db");
        await Run.CommandAsync("put", "k", "v", "--endpoints", full.Endpoints[0]);
        Assert.Equal(0, (await Run.CommandAsync("snapshot", "save", file, "--endpoints", full.Endpoints[0])).Code);
        byte[] good = await File.ReadAllBytesAsync(file);
        Assert.Contains("Nothing was saved", (await Run.CommandAsync("snapshot", "save", file, "--endpoints", empty.Endpoints[0])).Error, StringComparison.Ordinal);
        Assert.Equal(good, await File.ReadAllBytesAsync(file));
    }

    [Fact]
    public async Task A_fenced_cluster_gives_a_confirmed_snapshot()
    {
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions { Members = 1, OnDisk = true });
        string file = Path.Combine(cluster.Directory, "backup.db");
        await Run.CommandAsync("put", "k", "v", "--endpoints", cluster.Endpoints[0]);
        Assert.Equal(0, (await Run.CommandAsync("standby", "fence", "--endpoints", cluster.Endpoints[0])).Code);
        Assert.Equal(new Ended(0, $"saved {file}\n", string.Empty), await Run.CommandAsync("snapshot", "save", file, "--endpoints", cluster.Endpoints[0]));
        Assert.Equal(0, (await Run.CommandAsync("snapshot", "status", file, "-o", "json")).Code);
    }

    [Fact]
    public async Task An_endpoint_without_a_quorum_is_passed_over()
    {
        await using TestCluster cut = await Clusters.StartAsync(new TestClusterOptions { Members = 3, OnDisk = true });
        await using TestCluster healthy = await Clusters.StartAsync(new TestClusterOptions { Members = 1 });
        await Run.CommandAsync("put", "k", "acknowledged", "--endpoints", healthy.Endpoints[0]);
        foreach (TestMember member in cut.Members)
        {
            await cut.StopAsync(member);
        }

        await cut.Members[0].StartAsync();
        string file = Path.Combine(cut.Directory, "backup.db");
        Task<Ended> saving = Run.CommandAsync("snapshot", "save", file, "--endpoints", $"{cut.Endpoints[0]},{healthy.Endpoints[0]}");
        await cut.Members[0].AdvanceUntilAsync(() => saving.IsCompleted);
        Assert.Equal(new Ended(0, $"saved {file}\n", string.Empty), await saving);
        Assert.True((await File.ReadAllBytesAsync(file)).AsSpan().IndexOf("acknowledged"u8) > 0);
    }
}
