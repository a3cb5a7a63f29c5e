using System.Buffers.Binary;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Members;
using Veche.Hosting;
using Veche.Server.Dashboard;
using Veche.Server.Leases;
using Veche.Server.Tests.Auth;
using Veche.Server.Writes;

namespace Veche.Server.Tests.Dashboard;

/// <summary>What members say of themselves and of each other.</summary>
public sealed class OverviewTests : SocketClusterTests
{
    [Fact]
    public async Task Any_member_tells_of_all_and_says_who_is_silent()
    {
        (string Name, Uri Url)[] cluster = Places(3);
        await Task.WhenAll(cluster.Select(member => StartAsync(member.Name, cluster, static options => options with { ElectionTimeoutMs = 10_000 })));
        await UntilAsync(() => Servers.Values.All(static server => server.IsPublished));
        string leader = await LeaderAsync();
        string asked = Servers.Keys.First(name => name != leader);
        await new KV.KVClient(ChannelTo(asked)).PutAsync(new PutRequest { Key = B("a"), Value = B("1") });

        // The first samples are taken five seconds after the start.
        long commit = Servers[leader].Status.LastIndex;
        await UntilAsync(() => Servers.Values.All(server => server.Status.AppliedIndex >= commit));
        await Task.WhenAll(cluster.Select(member => Member(member.Name).AdvanceAsync(TimeSpan.FromSeconds(5))));
        var members = new Members.MembersClient(ChannelTo(asked));
        OverviewReply reply = null!;
        await UntilAsync(async () => (reply = await members.OverviewAsync(new OverviewRequest())).Members.All(static member => member.Samples.Count > 0)
            && reply.Members.Any(static member => member.Samples.Any(static sample => sample.Writes > 0)));
        Assert.Equal(Servers[leader].MemberId.Value, reply.Cluster.Leader);
        Assert.Equal(1, reply.MayFail);
        Assert.Equal(Servers.Values.Select(static server => server.MemberId.Value).Order(), reply.Members.Select(static member => member.Id).Order());
        Assert.All(reply.Members, member =>
        {
            Assert.Empty(member.Silence);
            Assert.Equal((1, reply.Cluster.Leader), (member.Now.Keys, member.Now.Leader));
            Assert.Equal(Urls.Plain(cluster.Single(place => Servers[place.Name].MemberId.Value == member.Id).Url), Assert.Single(member.PeerUrls));
        });
        MemberReport writer = reply.Members.Single(member => member.Id == Servers[asked].MemberId.Value);
        Sample written = Assert.Single(writer.Samples, static sample => sample.Writes > 0);
        Assert.Equal(1, written.Writes);
        Assert.InRange(written.WriteP99Us, 1, 60_000_000);

        // Whoever has samples asks for the later ones alone.
        long last = reply.Members.SelectMany(static member => member.Samples).Max(static sample => sample.AtMs);
        Assert.All((await members.OverviewAsync(new OverviewRequest { SinceMs = last })).Members, member =>
            Assert.All(member.Samples, sample => Assert.True(sample.AtMs > last)));

        string gone = Servers.Keys.First(name => name != leader && name != asked);
        ulong id = Servers[gone].MemberId.Value;
        await StopAsync(gone);
        await UntilAsync(async () => (reply = await members.OverviewAsync(new OverviewRequest())).Members.Single(member => member.Id == id).Now is null);
        Assert.Equal("does not answer", reply.Members.Single(member => member.Id == id).Silence);
        Assert.Equal(0, reply.MayFail);
    }

    [Fact]
    public async Task Leadership_moves_when_any_member_is_asked_for_it()
    {
        (string Name, Uri Url)[] cluster = Places(3);
        await Task.WhenAll(cluster.Select(member => StartAsync(member.Name, cluster)));
        await UntilAsync(() => Servers.Values.All(static server => server.IsPublished));
        string leader = await LeaderAsync();
        string[] others = [.. Servers.Keys.Where(name => name != leader)];
        ulong wanted = Servers[others[0]].MemberId.Value;
        var members = new Members.MembersClient(ChannelTo(others[1]));
        Assert.Equal(wanted, (await members.TuneAsync(new TuneRequest { Leader = wanted })).Leader);
        Assert.Equal(Raft.Role.Leader, Servers[others[0]].Status.Role);

        // Asked once more, the leader has nothing to do.
        Assert.Equal(wanted, (await members.TuneAsync(new TuneRequest { Leader = wanted })).Leader);
        RpcException refused = await Assert.ThrowsAsync<RpcException>(async () => await members.TuneAsync(new TuneRequest { Leader = 77 }));
        Assert.Equal(StatusCode.FailedPrecondition, refused.StatusCode);
    }

    /// <summary>Such a member has the leases' keeper answer whatever it does not know.</summary>
    [Fact]
    public async Task A_member_of_an_earlier_version_refuses_the_question()
    {
        using var member = new LaggingMember();
        byte[] question = OtherReports.Question(long.MaxValue);
        Assert.Equal(long.MaxValue, BinaryPrimitives.ReadInt64LittleEndian(question.AsSpan(1)));
        await Assert.ThrowsAsync<RefusedException>(async () => await new LeaseKeeper(member.Context).HandleAsync(member.Id, question, default));
    }

    [Fact]
    public void An_hour_is_kept()
    {
        using var member = new LaggingMember();
        member.Context.Metrics = new ReplicaMetrics();
        var samples = new MemberSamples(member.Context, archive: null, member.Admission, new WriteMetrics());
        for (int i = 0; i < MemberSamples.Kept + 10; i++)
        {
            samples.Take();
        }

        Assert.Equal(MemberSamples.Kept, samples.Report(0).Samples.Count);
    }
}
