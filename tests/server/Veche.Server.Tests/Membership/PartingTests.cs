using System.Security.Cryptography;
using Veche.Api;

namespace Veche.Server.Tests.Membership;

/// <summary>A member neither leaves a cluster that runs by mistake, nor founds one beside it.</summary>
public sealed class PartingTests : SocketClusterTests
{
    [Fact]
    public async Task A_member_does_not_part_from_others_that_run_unless_it_is_told_twice()
    {
        (string Name, Uri Url)[] cluster = Places(3);
        foreach ((string name, _) in cluster)
        {
            await StartAsync(name, cluster);
        }

        await new KV.KVClient(ChannelTo("m0")).PutAsync(new PutRequest { Key = B("k"), Value = B("v") });
        await Task.WhenAll(Servers.Values.Select(static server => server.Published));
        await StopAsync("m2");
        string before = HashOf("m2");

        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() =>
            StartAsync("m2", cluster, static options => options with { ForceNewCluster = true }));
        Assert.Contains("one of them answers at http://127.0.0.1:", refused.Message, StringComparison.Ordinal);
        Assert.Equal(before, HashOf("m2"));

        await StartAsync("m2", cluster);
        Assert.Equal(3, (await new Cluster.ClusterClient(ChannelTo("m2")).MemberListAsync(new MemberListRequest { Linearizable = true })).Members.Count);
        await StopAsync("m2");

        await StartAsync("m2", cluster, static options => options with { ForceNewCluster = true, ForceNewClusterAlthoughOthersRun = true });
        Assert.Single((await new Cluster.ClusterClient(ChannelTo("m2")).MemberListAsync(new MemberListRequest { Linearizable = true })).Members);
        await StopAsync("m2");

        // It has no others any more, so the flag may stay in its unit file.
        await StartAsync("m2", cluster, static options => options with { ForceNewCluster = true });
    }

    [Fact]
    public async Task A_new_member_that_names_a_running_cluster_is_told_how_to_join()
    {
        (string Name, Uri Url)[] places = Places(2);
        await StartAsync("m0", places[..1]);
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync("m1", places));
        Assert.Contains(
            $"etcdctl member add m1 --peer-urls={places[1].Url.ToString().TrimEnd('/')}, then start with --initial-cluster-state=existing",
            refused.Message,
            StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(DataDirectory, "m1")));
    }

    /// <summary>Of every file and its place.</summary>
    private string HashOf(string member)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (string file in Directory.EnumerateFiles(Path.Combine(DataDirectory, member), "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            hash.AppendData(System.Text.Encoding.UTF8.GetBytes(file));
            hash.AppendData(File.ReadAllBytes(file));
        }

        return Convert.ToHexString(hash.GetHashAndReset());
    }
}
