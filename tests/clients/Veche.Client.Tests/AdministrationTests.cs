using System.Security.Cryptography;

namespace Veche.Client.Tests;

/// <summary>Which administrative calls are retried and where they go. ClientApiSuite checks their results.</summary>
public sealed class AdministrationTests
{
    private static readonly string[] Urls = ["http://127.0.0.1:1", "http://127.0.0.1:2"];
    private static readonly MemberAlarm Alarm = new(1, AlarmKind.NoSpace);

    [Fact]
    public async Task Without_a_response_queries_fail_over_and_changes_are_not_retried()
    {
        Func<VecheClient, Task>[] queries =
        [
            c => c.Members.ListAsync(), c => c.Auth.GetStatusAsync(), c => c.Auth.ListUsersAsync(), c => c.Auth.ListRolesAsync(),
            c => c.Auth.GetUserRolesAsync("u"), c => c.Auth.GetPermissionsAsync("r"), c => c.Leases.GetAsync(1), c => c.Leases.ListAsync(),
            c => c.Maintenance.ListAlarmsAsync(), c => c.Maintenance.ValidateDowngradeAsync("3.4"),
            c => c.Maintenance.SaveSnapshotAsync(Stream.Null), c => c.CommitAsync(new Transaction().Then(Operation.Read("k"))),
        ];
        Func<VecheClient, Task>[] changes =
        [
            c => c.Members.AddAsync(Urls), c => c.Members.AddLearnerAsync(Urls), c => c.Members.PromoteAsync(1), c => c.Members.UpdateAsync(1, Urls),
            c => c.Members.RemoveAsync(1), c => c.Auth.EnableAsync(), c => c.Auth.DisableAsync(), c => c.Auth.AddUserAsync("u", "p"),
            c => c.Auth.DeleteUserAsync("u"), c => c.Auth.ChangePasswordAsync("u", "p"), c => c.Auth.GrantRoleAsync("u", "r"),
            c => c.Auth.RevokeRoleAsync("u", "r"), c => c.Auth.AddRoleAsync("r"), c => c.Auth.DeleteRoleAsync("r"),
            c => c.Auth.GrantPermissionAsync("r", "k", KeyAccess.Read), c => c.Auth.RevokePermissionAsync("r", "k"),
            c => c.Leases.TryGrantAsync(1, TimeSpan.FromSeconds(5)), c => c.Maintenance.CompactAsync(1), c => c.Maintenance.RaiseAlarmAsync(Alarm),
            c => c.Maintenance.DisarmAsync(Alarm), c => c.Maintenance.MoveLeaderAsync(1), c => c.Maintenance.EnableDowngradeAsync("3.4"),
            c => c.Maintenance.CancelDowngradeAsync(), c => c.GetAndDeleteAsync("k"),
            c => c.CommitAsync(new Transaction().Otherwise(Operation.Nested(new Transaction().Then(Operation.Put("k", "v"))))),
        ];
        Func<VecheClient, Task>[] ofOneMember =
        [
            c => c.Maintenance.GetStatusAsync(Urls[1]), c => c.Maintenance.DefragmentAsync(Urls[1]), c => c.Maintenance.HashKeysAsync(Urls[1]),
            c => c.Maintenance.HashDatabaseAsync(Urls[1]), c => c.Maintenance.SaveSnapshotAsync(Stream.Null, Urls[1]),
        ];

        await Assert.AllAsync(queries, async call => Assert.Equal([1, 2], await PortsAskedAsync<VecheUnavailableException>(call)));
        Assert.Equal([1, 2], await PortsAskedAsync<VecheOutcomeUnknownException>(static c => c.Leases.RevokeAsync(1)));
        Assert.Equal([1, 2], await PortsAskedAsync<VecheOutcomeUnknownException>(static c => c.GrantLeaseAsync(Never)));
        await Assert.AllAsync(changes, async call => Assert.Equal([1], await PortsAskedAsync<VecheOutcomeUnknownException>(call)));
        await Assert.AllAsync(ofOneMember, async call => Assert.Equal([2], await PortsAskedAsync<VecheUnavailableException>(call)));
        Assert.Equal([1], await PortsAskedAsync<VecheRefusedException>(static c => c.Members.RemoveAsync(1), "etcdserver: unhealthy cluster"));
    }

    [Theory]
    [InlineData("intact", null)]
    [InlineData("damaged", "does not match its checksum")]
    [InlineData("cut", "broke off after 4 bytes")]
    public async Task A_snapshot_is_saved_only_when_it_is_complete(string fate, string? error)
    {
        await using FakeMember member = await FakeMember.StartAsync();
        byte[] checksum = SHA256.HashData(fate == "damaged" ? "other"u8 : "data"u8);
        member.Maintenance.Pieces = ["da"u8.ToArray(), "ta"u8.ToArray(), fate == "cut" ? null : checksum];
        using var client = new VecheClient(Clusters.ClientOptions(member.Address));
        using var saved = new MemoryStream();

        Exception? failure = await Record.ExceptionAsync(() => client.Maintenance.SaveSnapshotAsync(saved));
        Assert.Equal(error is null, failure is null);
        Assert.Contains(error ?? string.Empty, failure?.Message ?? string.Empty, StringComparison.Ordinal);
        Assert.Equal(fate == "cut" ? 4 : 36, saved.Length);
    }

    [Fact]
    public async Task Leadership_is_moved_whichever_member_is_asked_first()
    {
        await using TestCluster cluster = await Clusters.StartAsync(3);
        string[] leaderLast = [.. cluster.Members.OrderBy(member => member == cluster.Leader).Select(static member => member.Endpoint)];
        using var client = new VecheClient(Clusters.ClientOptions(leaderLast) with { PreferLeader = false });
        VecheMemberStatus follower = await client.Maintenance.GetStatusAsync(leaderLast[0]);
        Assert.False(follower.IsLeader);

        await client.Maintenance.MoveLeaderAsync(follower.MemberId);
        Assert.True((await client.Maintenance.GetStatusAsync(leaderLast[0])).IsLeader);
        Assert.False((await client.Auth.GetStatusAsync()).IsEnabled);
        await client.Maintenance.ValidateDowngradeAsync("3.4");
        await client.Maintenance.EnableDowngradeAsync("3.4");
        await client.Maintenance.CancelDowngradeAsync();
        await Assert.ThrowsAsync<VecheRefusedException>(() => client.Maintenance.CancelDowngradeAsync());
    }

    private static async Task<List<int>> PortsAskedAsync<TException>(Func<VecheClient, Task> call, string text = "etcdserver: request timed out")
        where TException : Exception
    {
        List<int> ports = [];
        using var client = new VecheClient(
            Clusters.ClientOptions(Urls) with { RetryBudget = 1, PreferLeader = false, CreateHandler = _ => new Unavailable(ports, text) });
        await Assert.ThrowsAsync<TException>(() => call(client));
        return ports;
    }

    /// <summary>Answers every request with the status Unavailable, without a network.</summary>
    private sealed class Unavailable(List<int> ports, string text) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            ports.Add(request.RequestUri!.Port);
            var response = new HttpResponseMessage { Version = new Version(2, 0), Content = new ByteArrayContent([]) };
            response.Content.Headers.ContentType = new("application/grpc");
            response.Headers.Add("grpc-status", "14");
            response.Headers.Add("grpc-message", text);
            return Task.FromResult(response);
        }
    }
}
