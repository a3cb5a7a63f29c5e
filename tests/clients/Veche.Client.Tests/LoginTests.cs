using Grpc.Core;
using Veche.Api;

namespace Veche.Client.Tests;

/// <summary>When the client logs in again, and when it reports a rejection.</summary>
public sealed class LoginTests : IAsyncLifetime
{
    private const string Denied = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
    private FakeMember _member = null!;

    private VecheClientOptions Options =>
        Clusters.WithoutDeadlines(new() { Endpoints = [_member.Address], User = "ann", Password = "pw" });

    public async ValueTask InitializeAsync() => _member = await FakeMember.StartAsync();

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    [Theory]
    [InlineData("rpc error: code = Unauthenticated desc = etcdserver: invalid auth token")]
    [InlineData("rpc error: code = InvalidArgument desc = etcdserver: revision of auth store is old")]
    [InlineData("rpc error: code = InvalidArgument desc = etcdserver: user name is empty")]
    [InlineData(Denied)]
    public async Task A_watch_logs_in_again_when_its_token_is_rejected(string reason)
    {
        _member.Watches.Script = (_, _) => _member.Logins.Count < 2
            ? [new WatchResponse { Created = true, Canceled = true, CancelReason = reason }]
            : [new WatchResponse { Created = true }, new WatchResponse { Events = { new Event { Kv = new KeyValue { ModRevision = 5 } } } }];
        using var client = new VecheClient(Options);

        Assert.Equal(5, (await client.WatchAsync("k", new WatchOptions { FromRevision = 5 }).FirstAsync()).Revision);
    }

    [Fact]
    public async Task A_watch_that_is_denied_with_a_new_token_too_is_refused()
    {
        _member.Watches.Script = static (_, _) => [new WatchResponse { Created = true, Canceled = true, CancelReason = Denied }];
        using var client = new VecheClient(Options);

        VecheRefusedException refused = await Assert.ThrowsAsync<VecheRefusedException>(async () => await client.WatchAsync("k").FirstAsync());
        Assert.Equal((StatusCode.PermissionDenied, "etcdserver: permission denied", 2), (refused.Code, refused.Message, _member.Logins.Count));
    }

    [Fact]
    public async Task A_client_from_before_auth_enable_logs_in_and_one_without_a_user_is_refused()
    {
        _member.Logins.IsEnabled = false;
        using var client = new VecheClient(Options);
        await client.PutAsync("k", "1");
        _member.Logins.IsEnabled = true;
        _member.Next.Enqueue(FakeMember.Fails(StatusCode.InvalidArgument, "etcdserver: user name is empty"));
        await client.PutAsync("k", "2");
        Assert.Equal([null, null, "1"], _member.Calls.Select(static call => call.GetValueOrDefault("token")));

        using var anonymous = new VecheClient(Options with { User = null, Password = null });
        _member.Next.Enqueue(FakeMember.Fails(StatusCode.InvalidArgument, "etcdserver: user name is empty"));
        await Assert.ThrowsAsync<VecheRefusedException>(() => anonymous.PutAsync("k", "3"));
    }

    [Theory]
    [InlineData("auth: user name is empty")]
    [InlineData("auth: invalid auth token")]
    [InlineData("auth: revision in header is old")]
    public async Task The_untranslated_errors_of_etcds_maintenance_service_cause_a_login_too(string text)
    {
        _member.Next.Enqueue(FakeMember.Fails(StatusCode.Unknown, text));
        using var client = new VecheClient(Options);
        await client.GetAsync("k");
        Assert.Equal(2, _member.Logins.Count);
    }

    [Fact]
    public async Task A_call_that_times_out_renews_the_token()
    {
        _member.Next.Enqueue(FakeMember.Fails(StatusCode.DeadlineExceeded, "context deadline exceeded"));
        using var client = new VecheClient(Options);
        await UntilAsync(async () => await client.GetAsync("k") is null && _member.Calls[^1]["token"] == "2");
        Assert.Equal(2, _member.Logins.Count);
    }

    [Fact]
    public async Task Calls_whose_token_expires_together_share_one_login_and_need_no_retry_budget()
    {
        const int Callers = 30;
        for (int i = 0; i < 2 * Callers; i++)
        {
            _member.Next.Enqueue(static context => context.RequestHeaders.GetValue("token") == "1"
                ? throw new RpcException(new Status(StatusCode.Unauthenticated, "etcdserver: invalid auth token"))
                : Task.CompletedTask);
        }

        using var client = new VecheClient(Options with { RetryBudget = 0 });
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => client.PutAsync("k", "v")));
        Assert.Equal(2, _member.Logins.Count);
    }

    [Theory]
    [InlineData("3.4.23", false)]
    [InlineData("3.4.31", true)]
    [InlineData("3.5.12", false)]
    [InlineData("3.5.13", true)]
    [InlineData("3.7.0-rc.1", true)]
    [InlineData("", false)]
    public void Progress_is_requested_only_from_versions_that_send_it_in_order(string version, bool asked) =>
        Assert.Equal(asked, WatchCall.OrdersProgress(version));
}
