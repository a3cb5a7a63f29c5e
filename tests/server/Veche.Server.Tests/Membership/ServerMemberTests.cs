using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Members;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Tests.Integrity;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;

namespace Veche.Server.Tests.Membership;

/// <summary>With the strict check on.</summary>
[Trait("Category", "Slow")]
public sealed class ServerMemberTests : MemberSuite<RpcException>
{
    private const int StateRepaired = 301;

    private readonly EventLog[] _logs = [new(), new(), new(), new()];
    private readonly TestCluster _cluster = Clusters.Create(new TestClusterOptions
    {
        Members = 3,
        Spares = 1,
        OnDisk = true,
        Configure = static member => member with { StateHashInterval = TimeSpan.FromMilliseconds(200) },
    });

    protected override (string NoQuorum, string NotFound) Texts => ("etcdserver: unhealthy cluster", "etcdserver: member not found");

    public override ValueTask DisposeAsync() => _cluster.DisposeAsync();

    protected override ReplicaHost Host(int member) => Member(member).Server.Host;

    protected override string DirectoryOf(int member) => Member(member).Options.DataDirectory;

    protected override long RepairsOf(int member) => _logs[member - 1].Said(StateRepaired).IsCompleted ? 1 : 0;

    protected override async Task StartAsync(params int[] members)
    {
        foreach (int member in members)
        {
            Member(member).Loggers = _logs[member - 1];
            await Member(member).StartAsync();
        }
    }

    protected override Task KillAsync(params int[] members) => Task.WhenAll(members.Select(member => Member(member).KillAsync()));

    protected override async Task RestartWithOtherValueAsync(int member)
    {
        await _cluster.StopAsync(Member(member));
        using (var engine = new RocksEngine(Path.Combine(DirectoryOf(member), "member/store", "store-1")))
        {
            byte[] key = [KeyLayout.Current, .. "value"u8];
            using var view = engine.OpenView();
            engine.Batch.Put(key, new KeyValue(KeyValue.Parser.ParseFrom(view.Get(key))) { Value = B("8") }.ToByteArray());
            engine.Commit();
            engine.Flush();
        }

        await StartAsync(member);
    }

    protected override Task AdvanceAsync(int member, TimeSpan time) => Member(member).AdvanceAsync(time);

    protected override async Task WriteAsync(int at, long value)
    {
        await Task.WhenAll(_cluster.Members.Where(static member => member.IsRunning).Select(static member => member.Server.Published));
        await new KV.KVClient(Member(at).Connect()).PutAsync(new PutRequest { Key = B("value"), Value = B($"{value}") });
    }

    protected override async Task<long> ReadAsync(int at) => long.Parse(
        (await new KV.KVClient(Member(at).Connect()).RangeAsync(new RangeRequest { Key = B("value") })).Kvs[0].Value.Span, CultureInfo.InvariantCulture);

    protected override async Task AddSpareAsync(int at)
    {
        await new Cluster.ClusterClient(Member(at).Connect()).MemberAddAsync(new MemberAddRequest { PeerURLs = { Member(4).PeerUrl } });
        await StartAsync(4);
        await UntilAsync(() => Host(at).Status.Configuration is { IsJoint: false, Voters.Count: 4 });
    }

    protected override Task ReplaceWithSpareAsync(int at, MemberId old)
    {
        var client = new Members.MembersClient(Member(at).Connect());
        var request = new ReplaceRequest { OldId = old.Value, Name = "m4", PeerUrls = { Member(4).PeerUrl }, MayRemoveOldFirst = true };
        return UntilAsync(async () =>
        {
            ReplaceReply reply = await client.ReplaceAsync(request);
            if (reply.StartCommand.Length > 0 && !Member(4).IsRunning)
            {
                bool IsListed((string Name, Uri) peer) => reply.StartCommand.Contains($"{peer.Name}=", StringComparison.Ordinal);
                await Member(4).StartAsync(options => options with { InitialCluster = [.. options.InitialCluster.Where(IsListed)] });
            }
            else if (reply.Message.Contains(Texts.NoQuorum, StringComparison.Ordinal))
            {
                await LetASecondPassAsync(_cluster.Members.ToList().IndexOf(await _cluster.LeaderAsync()) + 1);
            }

            return reply.IsDone;
        });
    }

    protected override async Task RemoveAsync(int at, MemberId member) =>
        await new Cluster.ClusterClient(Member(at).Connect()).MemberRemoveAsync(new MemberRemoveRequest { ID = member.Value });

    protected override async Task SetQuorumsAsync(int at, QuorumSizes sizes) => await new Members.MembersClient(Member(at).Connect())
        .TuneAsync(new TuneRequest { Quorums = new QuorumChange { Election = sizes.Election, Commit = sizes.Commit } });

    private TestMember Member(int number) => _cluster.Members[number - 1];
}
