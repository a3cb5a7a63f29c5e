using Veche.Api;
using Veche.Hosting;
using Veche.Server.Options;

namespace Veche.Server.Tests.Membership;

/// <summary>A cluster whose members have changed elects a leader again after a crash.</summary>
public sealed class ComebackTests : SocketClusterTests
{
    /// <summary>The flags that each member was first started with; a restart has the same.</summary>
    private readonly Dictionary<string, ((string Name, Uri Url)[] Cluster, bool Joins)> _flags = [];

    [Fact]
    public async Task A_grown_cluster_comes_back_with_stores_that_were_never_flushed()
    {
        await FoundAsync(1);
        await JoinAsync("m1", 0, 1);
        await JoinAsync("m2", 0, 1, 2);
        await PutAsync("m2", "before");
        await CrashAsync("m0", "m1", "m2");

        // Alone it can apply nothing, and has to know the others all the same.
        await RestartAsync("m0");
        MemberListResponse list = await new Cluster.ClusterClient(ChannelTo("m0")).MemberListAsync(new MemberListRequest());
        Assert.Equal(Places(3).Select(static place => Urls.Plain(place.Url)).Order(), list.Members.SelectMany(static member => member.PeerURLs).Order());

        await RestartAsync("m1");
        await RestartAsync("m2");
        await PutAsync("m0", "after");
        Assert.Equal(["after", "before"], await KeysAsync("m1"));
    }

    [Fact]
    public async Task A_member_elects_a_peer_that_was_added_while_it_was_down()
    {
        await FoundAsync(3);
        await StopAsync("m2");
        await JoinAsync("m3", 0, 1, 2, 3);
        await ChangeAsync("m3", members => members.MemberRemoveAsync(new MemberRemoveRequest { ID = Servers["m0"].MemberId.Value }).ResponseAsync);
        await UntilAsync(() => Servers["m3"].Status.Configuration is { IsJoint: false, AllMembers.Count: 3 });
        await PutAsync("m3", "before");
        await CrashAsync("m0", "m1", "m3");

        await RestartAsync("m2");
        await RestartAsync("m3");
        await PutAsync("m2", "after");
        Assert.Equal(["after", "before"], await KeysAsync("m2"));
    }

    [Fact]
    public async Task A_forced_cluster_comes_back_and_the_setting_left_in_place_loses_no_write()
    {
        static ServerOptions Force(ServerOptions options) => options with { ForceNewCluster = true };

        await FoundAsync(3);
        await CrashAsync("m0", "m1", "m2");
        Directory.Delete(Path.Combine(DataDirectory, "m1"), recursive: true);
        Directory.Delete(Path.Combine(DataDirectory, "m2"), recursive: true);
        await RestartAsync("m0", Force);
        await JoinAsync("m1", 0, 1);
        await JoinAsync("m2", 0, 1, 2);
        await CrashAsync("m0");
        await PutAsync("m1", "only the others have this");
        await CrashAsync("m1", "m2");

        await RestartAsync("m0", Force);
        Assert.Equal(3, Servers["m0"].Status.Configuration.Voters.Count);
        using (var http = new HttpClient())
        {
            string metrics = await http.GetStringAsync(new Uri(Servers["m0"].ClientAddresses[0] + "/metrics"));
            Assert.Contains("\nveche_force_new_cluster_set 1\n", metrics, StringComparison.Ordinal);
        }

        await RestartAsync("m1");
        await RestartAsync("m2");
        await PutAsync("m0", "after");
        Assert.Equal(["after", "only the others have this"], await KeysAsync("m0"));

        // Nor does the setting keep the member out of a cluster that runs.
        await StopAsync("m0");
        await RestartAsync("m0", Force);
        await PutAsync("m0", "again");
        Assert.Equal(3, Servers["m0"].Status.Configuration.Voters.Count);
    }

    [Fact]
    public async Task Forcing_is_refused_while_a_member_runs_that_only_the_log_knows()
    {
        await FoundAsync(1);
        await JoinAsync("m1", 0, 1);
        await CrashAsync("m0");
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() =>
            RestartAsync("m0", static options => options with { ForceNewCluster = true }));
        Assert.Contains($"one of them answers at {Urls.Plain(Places(4)[1].Url)}", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_lost_its_log_is_refused_by_peers_that_have_crashed_since()
    {
        static ServerOptions InMemory(ServerOptions options) => options with { Memory = true };

        await FoundAsync(3, options => options.Name == "m2" ? InMemory(options) : options);
        await PutAsync("m0", "has every publication");
        await StopAsync("m2");
        await CrashAsync("m0", "m1");
        await RestartAsync("m0");
        VecheServer back = await RestartAsync("m2", InMemory);
        Assert.Equal(PeerVerdict.LostItsDisk, Assert.IsType<MemberExpelledException>(await back.Failure).Verdict);
    }

    [Fact]
    public async Task A_member_from_before_a_forced_start_is_told_to_stop_and_to_keep_its_data()
    {
        await FoundAsync(3);
        await StopAsync("m0");
        await PutAsync("m1", "only the others have this");
        await CrashAsync("m1", "m2");
        await RestartAsync("m0", static options => options with { ForceNewCluster = true });
        await PutAsync("m0", "only the forced one has this");
        VecheServer old = await RestartAsync("m1");
        var reason = Assert.IsType<MemberExpelledException>(await old.Failure);
        Assert.Equal(PeerVerdict.Removed, reason.Verdict);
        Assert.Matches("Do not delete .* This member has revision .* the voters .* The other has revision .* the voters .*#two-histories", reason.Message);
        Assert.DoesNotContain("must be removed", reason.Message, StringComparison.Ordinal);
        await PutAsync("m0", "after");
        Assert.Single(Servers["m0"].Status.Configuration.AllMembers);

        var forced = (ReplicaHost)Servers["m0"].Member.Host;
        await UntilAsync(() => forced.RefusedForks.At(0).Length > 0);
        Assert.StartsWith($"member {old.MemberId}, which has revision", Assert.Single(forced.RefusedForks.At(0)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removed_member_may_delete_its_data_when_the_peer_that_refuses_it_has_all_of_it()
    {
        await FoundAsync(3);
        await PutAsync("m2", "before");
        ulong id = Servers["m2"].MemberId.Value;
        await StopAsync("m2");
        await PutAsync("m0", "after");
        await ChangeAsync("m0", members => members.MemberRemoveAsync(new MemberRemoveRequest { ID = id }).ResponseAsync);
        await UntilAsync(() => Servers.Values.All(server => server.Member.Store.RemovedMembers.Contains(id)));
        VecheServer removed = await RestartAsync("m2");
        Assert.EndsWith("the data-dir used by this member must be removed.", (await removed.Failure).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Members_that_all_return_at_new_addresses_find_each_other_by_their_flags_and_say_so()
    {
        await FoundAsync(2);
        await PutAsync("m0", "before");
        await StopAsync("m0");
        await StopAsync("m1");
        (string Name, Uri Url)[] moved = [("m0", Places(4)[2].Url), ("m1", Places(4)[3].Url)];
        await StartAsync("m0", moved);
        await StartAsync("m1", moved);
        await PutAsync("m0", "after");
        Assert.Equal(["after", "before"], await KeysAsync("m1"));

        var tool = new Api.Members.Members.MembersClient(ChannelTo("m0"));
        ulong other = Servers["m1"].MemberId.Value;
        Api.Members.DescribeReply described = await tool.DescribeAsync(new Api.Members.DescribeRequest());
        Assert.Equal([Urls.Plain(moved[0].Url)], described.AdvertisedPeerUrls);
        Assert.Equal([other], described.NotAtPeerUrl);
        Assert.Empty(described.Disconnected);

        await ChangeAsync("m0", members => members.MemberUpdateAsync(new MemberUpdateRequest { ID = other, PeerURLs = { Urls.Plain(moved[1].Url) } }).ResponseAsync);
        await KeysAsync("m0");
        Assert.Empty((await tool.DescribeAsync(new Api.Members.DescribeRequest())).NotAtPeerUrl);
    }

    [Fact]
    public async Task A_killed_member_without_a_majority_shows_what_it_had_applied()
    {
        await FoundAsync(3);
        await PutAsync("m0", "before");
        long applied = Servers["m0"].Status.CommitIndex;
        await UntilAsync(() => File.Exists(HintOf("m0")) && File.ReadAllBytes(HintOf("m0")) is { Length: > 16 } hint && BitConverter.ToInt64(hint, 8) >= applied);
        await StopAsync("m0");
        await StopAsync("m1");
        await StopAsync("m2");
        Directory.Delete(Path.Combine(DataDirectory, "m0", "member/store"), recursive: true);

        await RestartAsync("m0");
        RangeResponse found = await new KV.KVClient(ChannelTo("m0")).RangeAsync(new RangeRequest { Key = B("before"), Serializable = true });
        Assert.Single(found.Kvs);
    }

    protected override ServerOptions Usual(ServerOptions options) => options with { StrictReconfigCheck = false };

    private async Task FoundAsync(int count, Func<ServerOptions, ServerOptions>? more = null)
    {
        foreach ((string name, _) in Places(count))
        {
            _flags[name] = (Places(count), false);
            await RestartAsync(name, more);
        }

        await Task.WhenAll(Servers.Values.Select(static server => server.Published));
    }

    private async Task JoinAsync(string name, params int[] places)
    {
        (string Name, Uri Url)[] cluster = [.. places.Select(place => Places(4)[place])];
        string url = Urls.Plain(cluster[^1].Url);
        await ChangeAsync("m0", members => members.MemberAddAsync(new MemberAddRequest { PeerURLs = { url } }).ResponseAsync);
        await UntilAsync(() => Servers.Values.All(server => server.Status.Configuration.AllMembers.Count == cluster.Length));
        _flags[name] = (cluster, true);
        await RestartAsync(name);
        await UntilAsync(() => Servers.Values.All(server => server.Status.Configuration is { IsJoint: false } all && all.Voters.Count == cluster.Length));
    }

    private Task<VecheServer> RestartAsync(string name, Func<ServerOptions, ServerOptions>? more = null) =>
        StartAsync(name, _flags[name].Cluster, options => (more?.Invoke(options) ?? options) with { JoinExisting = _flags[name].Joins });

    /// <summary>What a power loss may leave: the log alone.</summary>
    private async Task CrashAsync(params string[] names)
    {
        foreach (string name in names)
        {
            await StopAsync(name);
            Directory.Delete(Path.Combine(DataDirectory, name, "member/store"), recursive: true);
            File.Delete(HintOf(name));
        }
    }

    private string HintOf(string name) => Path.Combine(DataDirectory, name, "member/log", "commit-hint");

    private async Task ChangeAsync(string name, Func<Cluster.ClusterClient, Task> change)
    {
        await new KV.KVClient(ChannelTo(name)).RangeAsync(new RangeRequest { Key = B("k") });
        await UntilAsync(() => Servers.Values.Any(static server =>
            server.Status is { Role: Raft.Role.Leader, Configuration.IsJoint: false } status && status.AppliedIndex == status.LastIndex));
        await change(new Cluster.ClusterClient(ChannelTo(name)));
    }

    private async Task PutAsync(string name, string key) => await new KV.KVClient(ChannelTo(name)).PutAsync(new PutRequest { Key = B(key) });

    private async Task<IEnumerable<string>> KeysAsync(string name) =>
        (await new KV.KVClient(ChannelTo(name)).RangeAsync(new RangeRequest { Key = B("a"), RangeEnd = B("z") })).Kvs.Select(static kv => kv.Key.ToStringUtf8());
}
