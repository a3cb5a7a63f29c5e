using System.Text;
using Veche.Api;
using Veche.Server.Membership;

namespace Veche.Server.Tests;

/// <summary>Which versions members and clients are told.</summary>
public sealed class EtcdVersionTests : SocketClusterTests
{
    [Theory]
    [InlineData("", "3.4.23", null, 0)]
    [InlineData("3.5.30", "3.5.30", null, 1)]
    [InlineData("3.6.7", "3.6.7", null, 1)]
    [InlineData("3.5", EtcdVersion.Server, null, 1)]
    [InlineData("anything at all", EtcdVersion.Server, null, 1)]
    [InlineData("3.5.30 0.1.0 2", "3.5.30", "0.1.0", 2)]
    [InlineData("3.6.7 1.2.0-rc.1 7 more", "3.6.7", "1.2.0-rc.1", 7)]
    public void The_answer_to_a_keep_alive_says_what_a_member_runs(string answer, string etcd, string? veche, int level) =>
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

    [Fact]
    public async Task Members_hear_each_others_versions_and_tell_what_the_status_has_since_then()
    {
        (string Name, Uri Url)[] cluster = Places(3);
        await Task.WhenAll(cluster.Select(member => StartAsync(member.Name, cluster)));
        using var http = new HttpClient();
        foreach (VecheServer server in Servers.Values)
        {
            await server.Published.WaitAsync(Patience);
            Assert.Equal("{\"etcdserver\":\"3.5.30\",\"etcdcluster\":\"3.5.0\"}", await http.GetStringAsync(server.ClientAddresses[0] + "/version"));
        }

        StatusResponse status = await new Maintenance.MaintenanceClient(ChannelTo("m1")).StatusAsync(new StatusRequest());
        Assert.Equal(("3.5.30", "3.5.0", 2L << 30, false), (status.Version, status.StorageVersion, status.DbSizeQuota, status.DowngradeInfo.Enabled));
    }
}
