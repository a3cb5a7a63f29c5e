using Grpc.Core;
using Veche.Api;

namespace Veche.Server.Tests.Locks;

/// <summary>A waiter gives up while its member is cut off.</summary>
public sealed class QueueOutageTests
{
    [Fact]
    public async Task The_key_is_removed_when_the_member_is_back_however_late()
    {
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions { Members = 3 });
        TestMember member = await GiveUpDuringCutAsync(cluster);

        // Several request timeouts.
        long untilMs = member.Server.Member.Clock.NowMs + 30_000;
        await member.AdvanceUntilAsync(() => member.Server.Member.Clock.NowMs >= untilMs);
        member.Heal();
        await member.AdvanceUntilAsync(() => member.Server.Member.Store.Keys == 1);
    }

    [Fact]
    public async Task The_member_stops_without_waiting_for_a_leader()
    {
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions { Members = 3 });
        await cluster.StopAsync(await GiveUpDuringCutAsync(cluster));
    }

    private static async Task<TestMember> GiveUpDuringCutAsync(TestCluster cluster)
    {
        await cluster.ElectAsync(cluster.Members[0]);
        TestMember member = cluster.Members[2];
        await cluster.Client.PutAsync("l/holder", "v");
        await cluster.Client.Leases.TryGrantAsync(1, Never);
        using AsyncUnaryCall<LockResponse> waiting = new Api.Lock.LockClient(member.Connect()).LockAsync(new LockRequest { Name = B("l"), Lease = 1 });
        await UntilAsync(() => member.Server.Member.Watches.WatcherCount == 1);
        member.CutOff();
        waiting.Dispose();
        await UntilAsync(() => member.Server.Member.Watches.WatcherCount == 0);
        return member;
    }
}
