using Grpc.Core;
using Veche.Client;

namespace Veche.Tests;

/// <summary>Each part of etcd's API through the client. A test shares its server with the others of the class, and leaves it usable.</summary>
public abstract class ClientApiSuite(ServerUnderTest server) : IDisposable
{
    private readonly VecheClient _client = server.ClientOf();

    public void Dispose()
    {
        _client.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Ranges_are_filtered_then_sorted_then_limited()
    {
        long first = await PutAsync("s/b=3");
        await PutAsync("s/c=1", "s/a=2", "s/b=3", "s/b=3", "s/c=1");
        async Task<string> ReadAsync(RangeOptions options) => Names((await _client.RangeAsync(KeyRange.Prefix("s/"), options)).Items);

        Assert.Equal("cba", await ReadAsync(new() { Descending = true }));
        Assert.Equal("bca", await ReadAsync(new() { SortBy = SortField.CreateRevision }));
        Assert.Equal("cba", await ReadAsync(new() { SortBy = SortField.ModRevision, Descending = true }));
        Assert.Equal("acb", await ReadAsync(new() { SortBy = SortField.Version }));
        Assert.Equal("c", await ReadAsync(new() { SortBy = SortField.Value, Limit = 1 }));
        Assert.Equal("c", await ReadAsync(new() { MinCreateRevision = first + 1, MaxCreateRevision = first + 1 }));
        Assert.Equal("b", await ReadAsync(new() { MinModRevision = first + 3, MaxModRevision = first + 4 }));
    }

    [Theory]
    [InlineData("up/", false, 0, "abcde")]
    [InlineData("down/", true, 0, "edcba")]
    [InlineData("few/", false, 3, "abc")]
    public async Task Pages_are_read_at_one_revision(string prefix, bool descending, int limit, string expected)
    {
        await PutAsync([.. "abcde".Select(name => $"{prefix}{name}=1")]);
        List<Item> items = [];
        await foreach (Item item in _client.EnumerateAsync(KeyRange.Prefix(prefix), new RangeOptions { Descending = descending, Limit = limit }, pageSize: 2))
        {
            items.Add(item);
            await _client.DeleteAsync(KeyRange.Prefix(prefix));
            await PutAsync($"{prefix}cc=new");
        }

        Assert.Equal(expected, Names(items));
    }

    [Fact]
    public async Task Paging_fails_when_its_revision_is_compacted_and_rejects_other_orders()
    {
        long revision = await PutAsync("p/a=1", "p/a\0=1", "p/b=1");
        Assert.Equal(
            [revision, revision, revision],
            await _client.EnumeratePagesAsync(KeyRange.Prefix("p/"), pageSize: 1).Select(static page => page.Info.Revision).ToArrayAsync());
        await using IAsyncEnumerator<Item> items = _client.EnumerateAsync(KeyRange.Prefix("p/"), pageSize: 1).GetAsyncEnumerator();
        Assert.True(await items.MoveNextAsync());
        await _client.Maintenance.CompactAsync(await PutAsync("p/c=1"));

        Assert.Equal(StatusCode.OutOfRange, (await Assert.ThrowsAsync<VecheRefusedException>(async () => await items.MoveNextAsync())).Code);
        await Assert.ThrowsAsync<ArgumentException>(async () => await _client.EnumerateAsync("p", new RangeOptions { SortBy = SortField.Value }).FirstAsync());
    }

    [Fact]
    public async Task Every_field_is_compared_with_every_operator()
    {
        await using VecheLease lease = await _client.GrantLeaseAsync(TimeSpan.FromMinutes(10));
        await PutAsync("c/a=0", "c/b=9");
        await _client.PutAsync("c/a", "5", lease);
        Item a = (await _client.GetAsync("c/a"))!;
        Func<CompareOperator, int, Condition>[] fields =
        [
            (comparison, offset) => Condition.Value("c/a", comparison, $"{5 + offset}"),
            (comparison, offset) => Condition.Version("c/a", comparison, a.Version + offset),
            (comparison, offset) => Condition.CreateRevision("c/a", comparison, a.CreateRevision + offset),
            (comparison, offset) => Condition.ModRevision("c/a", comparison, a.ModRevision + offset),
            (comparison, offset) => Condition.Lease("c/a", comparison, lease.Id + offset),
        ];
        foreach (Func<CompareOperator, int, Condition> field in fields)
        {
            // Equal, NotEqual, Less and Greater, each against a smaller, the same and a larger operand.
            bool[] truths = await AreTrueAsync(
                from comparison in Enum.GetValues<CompareOperator>() from offset in Enumerable.Range(-1, 3) select field(comparison, offset));
            Assert.Equal("010" + "101" + "001" + "100", string.Concat(truths.Select(static truth => truth ? '1' : '0')));
        }

        KeyRange both = KeyRange.Prefix("c/");
        bool[] ofRange = await AreTrueAsync([Condition.Value(both, CompareOperator.Greater, "4"), Condition.Value(both, CompareOperator.Less, "6")]);
        Assert.Equal([true, false], ofRange);
    }

    [Fact]
    public async Task A_transaction_returns_the_result_of_each_operation()
    {
        await using VecheLease lease = await _client.GrantLeaseAsync(TimeSpan.FromMinutes(10));
        await PutAsync("t/a=1", "t/b=2", "t/c=3", "t/d=4");
        TransactionResult result = await _client.CommitAsync(new Transaction().Then(
            Operation.Read(KeyRange.Prefix("t/"), new RangeOptions { Limit = 1, Descending = true }),
            Operation.Put("t/a", "new").WithLease(lease.Id).WithPrevious(),
            Operation.Nested(new Transaction().When(Condition.ValueIs("t/a", "new")).Otherwise(Operation.Delete("t/b").WithPrevious())),
            Operation.SetLease("t/c", lease.Id)));
        await _client.CommitAsync(new Transaction().Then(Operation.SetValue("t/a", "newer")));

        Assert.Equal(("d", 4, true), (Names(result.Reads[0]!), result.Results[0].Read!.Count, result.Results[0].Read!.More));
        Assert.Equal("1", result.Results[1].Put!.Previous!.Value.ToString());
        Assert.Equal((false, "b"), (result.Results[2].Nested!.Succeeded, Names(result.Results[2].Nested!.Results[0].Delete!.Previous)));
        Assert.Equal(
            [("newer", lease.Id), ("3", lease.Id), ("4", 0)],
            (await _client.GetAndDeleteAsync(KeyRange.Prefix("t/"))).Previous.Select(static item => (item.Value.ToString(), item.Lease)));
    }

    [Fact]
    public async Task Leases_are_queried_kept_alive_and_revoked_by_id()
    {
        TimeSpan timeToLive = TimeSpan.FromMinutes(10);
        Assert.Equal(timeToLive, await _client.Leases.TryGrantAsync(42, timeToLive));
        Assert.Null(await _client.Leases.TryGrantAsync(42, timeToLive));
        await using VecheLease lease = await _client.Leases.KeepAliveAsync(42);
        await _client.PutAsync("leased", "1", lease);
        LeaseInfo info = (await _client.Leases.GetAsync(42, wantsKeys: true))!;

        Assert.Equal((timeToLive, "leased"), (info.TimeToLive, Assert.Single(info.Keys).ToString()));
        Assert.InRange(info.Remaining, timeToLive / 2, timeToLive);
        Assert.Contains(42, await _client.Leases.ListAsync());
        Assert.Equal((true, false), (await _client.Leases.RevokeAsync(42), await _client.Leases.RevokeAsync(42)));
        Assert.Null(await _client.Leases.GetAsync(42));
        Assert.Null(await _client.Leases.KeepAliveOnceAsync(42));
        await Assert.ThrowsAsync<LeaseLostException>(() => _client.Leases.KeepAliveAsync(42));
    }

    [Theory]
    [InlineData(WatchFilter.PutsOnly, "ab")]
    [InlineData(WatchFilter.DeletionsOnly, "ba")]
    public async Task Watches_are_filtered(WatchFilter filter, string expected)
    {
        long first = await PutAsync("w/a=1");
        await _client.DeleteAsync(filter == WatchFilter.PutsOnly ? "w/a" : "w/none");
        await PutAsync("w/b=1");
        await _client.DeleteAsync("w/b");
        await _client.DeleteAsync("w/a");
        Change[] changes = await _client.WatchAsync(KeyRange.Prefix("w/"), new WatchOptions { FromRevision = first, Filter = filter })
            .SelectMany(static batch => batch.Changes).Take(2).ToArrayAsync();

        Assert.Equal(expected, Names(changes.Select(static change => change.Item)));
        Assert.All(changes, change => Assert.Equal(filter == WatchFilter.DeletionsOnly, change.IsDeletion));
    }

    [Fact]
    public async Task Users_roles_and_permissions_are_managed()
    {
        using VecheClient root = server.ClientOf("root"), ann = server.ClientOf("ann");
        IVecheAuth auth = root.Auth;
        await auth.AddUserAsync("root", "root");
        await auth.GrantRoleAsync("root", "root");
        await auth.AddUserAsync("ann", "old");
        await auth.AddUserAsync("certificate", password: null);
        await auth.AddRoleAsync("reader");
        await auth.EnableAsync();
        try
        {
            await auth.ChangePasswordAsync("ann", "ann");
            await auth.GrantPermissionAsync("reader", KeyRange.Prefix("a/"), KeyAccess.Read);
            await auth.GrantRoleAsync("ann", "reader");
            Assert.Equal(["ann", "certificate", "root"], await auth.ListUsersAsync());
            Assert.Equal(["reader"], await auth.GetUserRolesAsync("ann"));
            Assert.Equal([new KeyPermission(KeyRange.Prefix("a/"), KeyAccess.Read)], await auth.GetPermissionsAsync("reader"));
            Assert.Null(await ann.GetAsync("a/1"));
            Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<VecheRefusedException>(() => ann.PutAsync("a/1", "1"))).Code);
            VecheRefusedException watch = await Assert.ThrowsAsync<VecheRefusedException>(async () => await ann.WatchAsync("b").FirstAsync());
            Assert.Equal(StatusCode.PermissionDenied, watch.Code);

            await auth.RevokePermissionAsync("reader", KeyRange.Prefix("a/"));
            await Assert.ThrowsAsync<VecheRefusedException>(() => ann.GetAsync("a/1"));
            await auth.RevokeRoleAsync("ann", "reader");
            Assert.Empty(await auth.GetUserRolesAsync("ann"));
            await auth.DeleteRoleAsync("reader");
            await auth.DeleteUserAsync("ann");
            Assert.DoesNotContain("reader", await auth.ListRolesAsync());
            Assert.DoesNotContain("ann", await auth.ListUsersAsync());
        }
        finally
        {
            await auth.DisableAsync();
        }

        Assert.Null(await _client.GetAsync("a/1"));
    }

    [Fact]
    public async Task A_learner_is_added_updated_and_removed()
    {
        string[] urls = [.. TestPorts.Free(2).Select(static port => $"http://127.0.0.1:{port}")];
        ClusterMember learner = await _client.Members.AddLearnerAsync([urls[0]]);
        Assert.Equal(learner.Id, Assert.Single(await _client.Members.ListAsync(), static member => member.IsLearner).Id);
        await Assert.ThrowsAsync<VecheRefusedException>(() => _client.Members.PromoteAsync(learner.Id));

        await _client.Members.UpdateAsync(learner.Id, [urls[1]]);
        Assert.Equal([urls[1]], Assert.Single(await _client.Members.ListAsync(), member => member.Id == learner.Id).PeerUrls);
        await _client.Members.RemoveAsync(learner.Id);
        Assert.Equal([server.Endpoint], Assert.Single(await _client.Members.ListAsync(linearizable: false)).ClientUrls);
    }

    [Fact]
    public async Task A_member_is_inspected_and_maintained()
    {
        IVecheMaintenance maintenance = _client.Maintenance;
        long revision = await PutAsync("m=1");
        VecheMemberStatus status = await maintenance.GetStatusAsync(server.Endpoint);
        Assert.Equal((true, revision), (status.IsLeader, status.Revision));
        await Assert.ThrowsAsync<ArgumentException>(() => maintenance.GetStatusAsync("elsewhere"));

        (KeyValueHash keys, uint database) = (await maintenance.HashKeysAsync(server.Endpoint), await maintenance.HashDatabaseAsync(server.Endpoint));
        await PutAsync("m=2");
        await maintenance.DefragmentAsync(server.Endpoint);
        Assert.Equal(keys, await maintenance.HashKeysAsync(server.Endpoint, revision));
        Assert.NotEqual(keys.Hash, (await maintenance.HashKeysAsync(server.Endpoint)).Hash);
        Assert.NotEqual(database, await maintenance.HashDatabaseAsync(server.Endpoint));

        var alarm = new MemberAlarm(status.MemberId, AlarmKind.NoSpace);
        await maintenance.RaiseAlarmAsync(alarm);
        Assert.Equal([alarm], await maintenance.ListAlarmsAsync());
        Assert.Equal((true, false), (await maintenance.DisarmAsync(alarm), await maintenance.DisarmAsync(alarm)));
    }

    private static string Names(IEnumerable<Item> items) => string.Concat(items.Select(static item => item.Key.ToString().Split('/')[1]));

    private async Task<bool[]> AreTrueAsync(IEnumerable<Condition> conditions)
    {
        Transaction all = new Transaction().Then([.. conditions.Select(static condition => Operation.Nested(new Transaction().When(condition)))]);
        return [.. (await _client.CommitAsync(all)).Results.Select(static result => result.Nested!.Succeeded)];
    }

    /// <returns>The revision of the last put.</returns>
    private async Task<long> PutAsync(params string[] puts)
    {
        long revision = 0;
        foreach (string[] put in puts.Select(static put => put.Split('=')))
        {
            revision = (await _client.PutAsync(put[0], put[1])).Info.Revision;
        }

        return revision;
    }
}
