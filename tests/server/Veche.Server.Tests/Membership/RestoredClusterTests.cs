using Microsoft.Extensions.Logging;
using Veche.Api;
using Veche.Server.Snapshots;
using Veche.Server.Tests.Integrity;
using Veche.Store.Backups;

namespace Veche.Server.Tests.Membership;

/// <summary>Two of three members are restored under the old cluster's token, each from its own snapshot of one state. The third differs.</summary>
public sealed class RestoredClusterTests : SocketClusterTests
{
    private const int RefusalIgnored = 900;

    private readonly EventLog _log = new();

    protected override ILoggerFactory LoggersOf(string name) => name == "m0" ? _log : base.LoggersOf(name);

    [Theory]
    [InlineData("later", 0)]
    [InlineData("m0", 1000)]
    public async Task A_member_that_was_restored_to_another_state_is_not_merged(string snapshot, long bump)
    {
        await RestoreTwoAsync();
        long revision = Restore("m2", snapshot, bump);
        VecheServer other = await StartAsync("m2", Places(3));
        await UntilAsync(() => other.Status is { ForkedLeader.IsNone: false } or { Leader.IsNone: false });
        await PutAsync("after");
        Assert.Equal((1, revision), (other.Status.LastIndex, other.Member.Store.CurrentRevision));
        Assert.False(other.Status.ForkedLeader.IsNone);

        var members = new Api.Members.Members.MembersClient(ChannelTo("m0"));
        Assert.Equal(0, (await members.OverviewAsync(new())).MayFail);
        using var http = new HttpClient();
        string metrics = await http.GetStringAsync(new Uri(Servers[Servers["m0"].Status.Role == Raft.Role.Leader ? "m0" : "m1"].ClientAddresses[0] + "/metrics"));
        Assert.Matches("\nveche_cluster_may_fail{.*} 0\n", metrics);
    }

    [Fact]
    public async Task A_member_from_before_the_restore_does_not_stop_the_others()
    {
        await RestoreTwoAsync();
        await StartAsync("m2", Places(3));
        await Task.WhenAny(_log.Said(RefusalIgnored), Servers["m0"].Failure);
        await StopAsync("m1");
        await StartAsync("m1", Places(3));
        await PutAsync("after");
        Assert.False(Servers["m0"].Failure.IsCompleted || Servers["m1"].Failure.IsCompleted);
    }

    private async Task RestoreTwoAsync()
    {
        await Task.WhenAll(Places(3).Select(place => StartAsync(place.Name, Places(3))));
        await Task.WhenAll(Servers.Values.Select(static server => server.Published));
        await PutAsync("shared");
        await SaveAsync("m0", "m0");
        await new KV.KVClient(ChannelTo("m0")).DeleteRangeAsync(new DeleteRangeRequest { Key = B("an entry without a change") });
        await SaveAsync("m1", "m1");
        await PutAsync("later");
        await SaveAsync("m2", "later");
        foreach ((string name, _) in Places(3))
        {
            await StopAsync(name);
        }

        foreach ((string name, _) in Places(2))
        {
            Restore(name, name, bump: 0);
            await StartAsync(name, Places(3));
        }

        await PutAsync("restored");
    }

    private async Task SaveAsync(string member, string snapshot)
    {
        await new KV.KVClient(ChannelTo(member)).RangeAsync(new RangeRequest { Key = B("k") });
        using StoreBackup backup = Servers[member].Member.Store.OpenBackup("3.5.0");
        using FileStream file = File.Create(Path.Combine(DataDirectory, snapshot + ".db"));
        backup.WriteTo(file);
    }

    private long Restore(string member, string snapshot, long bump)
    {
        Directory.Delete(Member(member).Options.DataDirectory, recursive: true);
        return SnapshotRestore.Run(Path.Combine(DataDirectory, snapshot + ".db"), checkHash: false, Member(member).Options with { InitialCluster = Places(3) }, bump);
    }

    private async Task PutAsync(string key) => await new KV.KVClient(ChannelTo("m0")).PutAsync(new PutRequest { Key = B(key) });
}
