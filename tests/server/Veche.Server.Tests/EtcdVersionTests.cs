using System.Text;
using Veche.Api;
using Veche.Server.Membership;
using Veche.Server.Options;

namespace Veche.Server.Tests;

/// <summary>Which versions members and clients are told.</summary>
public sealed class EtcdVersionTests : SocketClusterTests
{
    [Theory]
    [InlineData("", EtcdVersion.Server, "", 0)]
    [InlineData("anything at all", EtcdVersion.Server, "", 0)]
    [InlineData("3.5.30 0.1.0 2", "3.5.30", "0.1.0", 2)]
    [InlineData("3.6.7 1.2.0-rc.1 7 more", "3.6.7", "1.2.0-rc.1", 7)]
    public void The_answer_to_a_keep_alive_says_what_a_member_runs(string answer, string etcd, string veche, int level) =>
        Assert.Equal(new MemberVersion(etcd, veche, level), MemberVersion.Decode(Encoding.ASCII.GetBytes(answer)));

    [Fact]
    public void A_member_is_understood_by_its_own_release() => Assert.Equal(MemberVersion.Own, MemberVersion.Decode(MemberVersion.Own.Encode()));

    [Fact]
    public void The_lower_version_is_that_with_the_lower_numbers()
    {
        Assert.Equal("3.5.9", EtcdVersion.Lower("3.5.30", "3.5.9"));
        Assert.Equal("3.4.23", EtcdVersion.Lower("3.4.23", "3.5.30"));
        Assert.Equal("3.4.0", EtcdVersion.ClusterOf("3.4.23"));
    }

    [Theory]
    [InlineData("", EtcdVersion.Server)]
    [InlineData("3.4.0", "3.4.0")]
    [InlineData(" v3.10.2", "3.10.2")]
    public void The_reported_version_is_a_setting(string given, string reported) => Assert.Equal(reported, Parse(given).ReportedEtcdVersion);

    [Theory]
    [InlineData("3.6")]
    [InlineData("3.6.5-0")]
    [InlineData("3.6.5.1")]
    [InlineData("3.06.5")]
    [InlineData("3. 6.5")]
    [InlineData("3.3.27")]
    [InlineData("4.0.0")]
    [InlineData("3.6.99999999999")]
    [InlineData("3.6.5\"")]
    public void A_version_that_clients_or_members_could_misread_is_refused(string given) => Assert.Equal(
        $"--veche-etcd-version is three numbers, 3.4.0 or a later etcd 3, such as 3.5.30; not '{given}'",
        Assert.Throws<OptionException>(() => Parse(given)).Message);

    [Fact]
    public async Task Each_member_reports_its_setting_and_the_cluster_the_lowest_in_both_directions()
    {
        (string Name, Uri Url)[] cluster = Places(2);
        await Task.WhenAll(Start("m0", "3.7.1"), Start("m1", "3.6.5"));
        await Task.WhenAll(Servers.Values.Select(static server => server.Published));
        using var http = new HttpClient { BaseAddress = new Uri(Servers["m0"].ClientAddresses[0]) };
        await Member("m0").AdvanceUntilAsync(async () => await http.GetStringAsync("/version") == VersionsWith("3.6.0"));
        string metrics = await http.GetStringAsync("/metrics");
        Assert.Contains("etcd_server_version{server_version=\"3.7.1\"} 1", metrics, StringComparison.Ordinal);
        Assert.Contains("etcd_cluster_version{cluster_version=\"3.6\"} 1", metrics, StringComparison.Ordinal);
        StatusResponse status = await new Maintenance.MaintenanceClient(ChannelTo("m0")).StatusAsync(new StatusRequest());
        Assert.Equal(("3.7.1", EtcdVersion.Storage), (status.Version, status.StorageVersion));

        // etcd refuses to start below its cluster's version. Here nothing of it is stored.
        await StopAsync("m1");
        await (await Start("m1", "3.4.31")).Published;
        await Member("m0").AdvanceUntilAsync(async () => await http.GetStringAsync("/version") == VersionsWith("3.4.0"));

        static string VersionsWith(string cluster) => $$"""{"etcdserver":"3.7.1","etcdcluster":"{{cluster}}","storage":"{{EtcdVersion.Storage}}"}""";

        Task<VecheServer> Start(string name, string version) => StartAsync(name, cluster, options => options with { ReportedEtcdVersion = version });
    }

    [Fact]
    public async Task Members_hear_each_others_versions_and_tell_what_the_status_has_since_then()
    {
        (string Name, Uri Url)[] cluster = Places(3);
        await Task.WhenAll(cluster.Select(member => StartAsync(member.Name, cluster)));
        using var http = new HttpClient();
        foreach (VecheServer server in Servers.Values)
        {
            await server.Published;
            Assert.Equal("{\"etcdserver\":\"3.5.30\",\"etcdcluster\":\"3.5.0\"}", await http.GetStringAsync(server.ClientAddresses[0] + "/version"));
        }

        StatusResponse status = await new Maintenance.MaintenanceClient(ChannelTo("m1")).StatusAsync(new StatusRequest());
        Assert.Equal(("3.5.30", "3.5.0", 2L << 30, false), (status.Version, status.StorageVersion, status.DbSizeQuota, status.DowngradeInfo.Enabled));
    }

    private static ServerOptions Parse(string version) => ServerOptionsParser.Parse([$"--veche-etcd-version={version}"], static _ => null);
}
