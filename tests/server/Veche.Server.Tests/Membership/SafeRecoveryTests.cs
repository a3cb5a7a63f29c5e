using Grpc.Core;
using Veche.Api;
using Veche.Hosting;
using Veche.Server.Options;
using Veche.Server.Snapshots;
using Veche.Store.Backups;

namespace Veche.Server.Tests.Membership;

/// <summary>Restores and forced starts with default options.</summary>
public sealed class SafeRecoveryTests : SocketClusterTests
{
    private string Snapshot => Path.Combine(DataDirectory, "saved.db");

    [Fact]
    public async Task No_restore_of_one_backup_uses_a_revision_again()
    {
        await FoundAsync(1);
        await SaveAsync();
        long seen = await PutAsync("m0", "lost");
        for (int restore = 0; restore < 3; restore++)
        {
            await StopAsync("m0");
            Restore("m0", Places(1));
            await StartAsync("m0", Places(1));
            Assert.True(await IsCompactedAsync("m0", seen + 1));
            long first = await PutAsync("m0", "first");
            Assert.InRange(first, seen + 1, 1L << 53);
            seen = await PutAsync("m0", "lost");
        }
    }

    [Fact]
    public async Task Restored_members_skip_revisions_once_and_end_the_watches_that_wait()
    {
        long seen = await SaveAndLoseAsync();
        Array.ForEach(Places(3), place => Restore(place.Name, Places(3)));
        await StartAsync("m0", Places(3));
        Task<bool> early = IsCompactedAsync("m0", seen + 1);
        await UntilAsync(() => Servers["m0"].Member.Watches.WatcherCount == 1);
        await StartAsync("m1", Places(3));
        long first = await PutAsync("m1", "first");
        Assert.True(await early);

        await (await StartAsync("m2", Places(3))).Published;
        await StopAsync("m0");
        await (await StartAsync("m0", Places(3))).Published;
        Assert.Equal(first + 1, await PutAsync("m2", "second"));
        Assert.False(await IsCompactedAsync("m2", first));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_forced_start_skips_the_revisions_that_it_lacks_unless_asked(bool keeps)
    {
        long seen = await LoseAllButAnOldMemberAsync();
        await StartAsync("m0", Places(3), options => options with { ForceNewCluster = true, NoBumpRevision = keeps });
        long first = await PutAsync("m0", "first");
        Assert.Equal(keeps, first <= seen);
        Assert.Equal(!keeps, await IsCompactedAsync("m0", Math.Min(first, seen)));

        await StopAsync("m0");
        await StartAsync("m0", Places(3), Force);
        Assert.Equal(first + 1, await PutAsync("m0", "second"));
    }

    [Fact]
    public async Task A_majority_that_meets_a_forced_start_stops_until_an_operator_chooses_it()
    {
        await LoseAllButAnOldMemberAsync();
        await StartAsync("m0", Places(3), Force);
        await PutAsync("m0", "forced");
        await StopAsync("m0");
        VecheServer[] returned = [await StartAsync("m1", Places(3)), await StartAsync("m2", Places(3))];
        await PutAsync("m1", "while apart");

        await StartAsync("m0", Places(3));
        foreach (VecheServer old in returned)
        {
            Assert.Contains("delete the file 'superseded'", Assert.IsType<MemberExpelledException>(await old.Failure).Message, StringComparison.Ordinal);
        }

        await PutAsync("m0", "goes on");
        foreach ((string name, _) in Places(3))
        {
            await StopAsync(name);
        }

        foreach (string name in new[] { "m1", "m2" })
        {
            ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync(name, Places(3)));
            Assert.Contains("Do not delete", refused.Message, StringComparison.Ordinal);
            File.Delete(Path.Combine(DataDirectory, name, "member/log/superseded"));
            await StartAsync(name, Places(3));
        }

        Assert.Equal(1, await CountAsync("m2", "while apart"));
    }

    /// <summary>Under the same token the restored member refuses their pre-votes, which <c>FoundingTests</c> covers.</summary>
    [Fact]
    public async Task An_empty_majority_founds_no_cluster_beside_a_member_that_was_restored_with_another_token()
    {
        await SaveAndLoseAsync();
        Restore("m0", Places(3), "restored");
        await StartAsync("m0", Places(3));

        // Their clocks may run ahead of the network, so they hear each other only once they have reached the restored member.
        var reached = new TaskCompletionSource();
        string[] empty = ["m1", "m2"];
        foreach (string name in empty)
        {
            Directory.Delete(Member(name).Options.DataDirectory, recursive: true);
            await StartAsync(name, Places(3), options => options with { Hears = _ => reached.Task.IsCompleted });
        }

        await UntilAsync(() => empty.All(name => ((ReplicaHost)Servers[name].Member.Host).ForbidsFounding));
        reached.SetResult();
        await UntilAsync(() => ((ReplicaHost)Servers["m1"].Member.Host).IsConnected(Servers["m2"].MemberId));
        for (int second = 0; second < 20; second++)
        {
            await Member("m1").AdvanceAsync(TimeSpan.FromSeconds(1));
            await Servers["m2"].TakeTurnAsync();
        }

        Assert.All(Servers.Values, static server => Assert.True(server.Status.Leader.IsNone));
    }

    private static ServerOptions Force(ServerOptions options) => options with { ForceNewCluster = true };

    private async Task FoundAsync(int members)
    {
        await Task.WhenAll(Places(members).Select(place => StartAsync(place.Name, Places(members))));
        await Task.WhenAll(Servers.Values.Select(static server => server.Published));
        await PutAsync("m0", "saved");
    }

    private async Task SaveAsync()
    {
        await CountAsync("m0", "saved");
        using StoreBackup backup = Servers["m0"].Member.Store.OpenBackup("3.5.0");
        using FileStream file = File.Create(Snapshot);
        backup.WriteTo(file);
    }

    private async Task<long> SaveAndLoseAsync()
    {
        await FoundAsync(3);
        await SaveAsync();
        long seen = await PutAsync("m0", "lost");
        foreach ((string name, _) in Places(3))
        {
            await StopAsync(name);
        }

        return seen;
    }

    private async Task<long> LoseAllButAnOldMemberAsync()
    {
        await FoundAsync(3);
        await StopAsync("m0");
        long seen = await PutAsync("m1", "lost");
        await StopAsync("m1");
        await StopAsync("m2");
        return seen;
    }

    private void Restore(string name, (string, Uri)[] cluster, string? token = null)
    {
        ServerOptions options = Member(name).Options;
        Directory.Delete(options.DataDirectory, recursive: true);
        SnapshotRestore.Run(Snapshot, checkHash: false, options with { InitialCluster = cluster, InitialClusterToken = token ?? options.InitialClusterToken });
    }

    /// <summary>Whether a watch from a revision ends as compacted, and does not deliver an event.</summary>
    private async Task<bool> IsCompactedAsync(string name, long revision)
    {
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = new Watch.WatchClient(ChannelTo(name)).Watch();
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new() { Key = B("a"), RangeEnd = B("z"), StartRevision = revision } });
        return (await watch.ResponseStream.ReadAllAsync().FirstAsync(static response => response.Canceled || response.Events.Count > 0)).CompactRevision > 0;
    }

    private async Task<long> PutAsync(string name, string key) => (await new KV.KVClient(ChannelTo(name)).PutAsync(new PutRequest { Key = B(key) })).Header.Revision;

    private async Task<long> CountAsync(string name, string key) => (await new KV.KVClient(ChannelTo(name)).RangeAsync(new RangeRequest { Key = B(key) })).Count;
}
