using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Auth;
using Veche.Server.Services;
using Veche.Store.Auth;
using static Veche.Server.Tests.Auth.LaggingMember;

namespace Veche.Server.Tests.Auth;

/// <summary>Users and roles change at the other members, and this one learns of it during a call.</summary>
public sealed class AuthGateRaceTests : IDisposable
{
    private const long Lease = 7;

    private readonly LaggingMember _member = new();
    private readonly Metadata _alice;

    public AuthGateRaceTests()
    {
        _member.AddUsers();
        _member.Do(new() { LeaseGrant = new() { ID = Lease, TTL = TtlSeconds } });
        _member.Do(new() { Put = new() { Key = B("a"), Lease = Lease } });
        _alice = _member.TokenFor("alice");
    }

    private static AuthCommand MakeAliceRoot => new() { UserGrantRole = new() { User = "alice", Role = "root" } };

    public void Dispose() => _member.Dispose();

    [Fact]
    public async Task A_call_is_not_refused_by_a_state_that_is_behind()
    {
        _member.Acknowledge(MakeAliceRoot);
        Assert.Equal("alice", (await _member.AdmitAsync("/etcdserverpb.Maintenance/Snapshot", _alice)).Caller()?.User);
        _member.Acknowledge(new AuthCommand { Disable = new() });
        await _member.AdmitAsync("/etcdserverpb.KV/Put");
    }

    [Fact]
    public async Task A_call_stays_refused_when_the_member_cannot_catch_up()
    {
        _member.HeldBarriers = new();
        _member.HeldBarriers.SetException(new Hosting.RefusedException(Hosting.RefusalReason.TimedOut, "no quorum"));
        Assert.Equal(StatusCode.PermissionDenied, (await RefusedAsync(() => _member.AdmitAsync("/etcdserverpb.Maintenance/Snapshot", _alice))).Code);
    }

    [Fact]
    public async Task A_stream_is_tried_again_under_the_present_permissions()
    {
        Task StreamAsync() => _member.Gate.RunAsync(
            new RangeRequest { Key = B("a") },
            new CallContext("/etcdserverpb.KV/RangeStream", _alice),
            async (request, call) =>
            {
                await _member.Keys.RangeStream(request, new Messages<RangeStreamResponse>(), call);
                return request;
            });

        _member.Acknowledge(new AuthCommand { RoleAdd = new() { Name = "s" } });
        await StreamAsync();
        _member.Acknowledge(new AuthCommand { UserRevokeRole = new() { Name = "alice", Role = "r" } });
        Assert.Equal(StatusCode.PermissionDenied, (await RefusedAsync(StreamAsync)).Code);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 32)]
    public async Task A_request_is_tried_again_only_at_a_new_revision_and_not_for_ever(bool usersChange, int attempts)
    {
        int made = 0;
        Task<PutResponse> PutAsync(PutRequest request, ServerCallContext context)
        {
            Assert.InRange(++made, 1, attempts);
            if (usersChange)
            {
                _member.Do(new() { Auth = new() { RoleAdd = new() { Name = $"role{made}" } } });
            }

            throw Errors.Of(AuthErrors.OldRevision);
        }

        await RefusedAsync(() => _member.CallAsync<PutRequest, PutResponse>("/etcdserverpb.KV/Put", new PutRequest(), PutAsync, _alice));
        Assert.Equal(attempts, made);
    }

    [Fact]
    public async Task Users_and_their_status_are_read_after_what_was_acknowledged()
    {
        using var passwords = new Passwords(4);
        AuthService auth = _member.NewAuthService(passwords);
        _member.Do(new() { Auth = MakeAliceRoot });
        _member.Acknowledge(new AuthCommand { UserRevokeRole = new() { Name = "alice", Role = "root" } });
        Task ListAsync() => _member.CallAsync("/etcdserverpb.Auth/UserList", new AuthUserListRequest(), auth.UserList, _alice);
        Assert.Equal(StatusCode.PermissionDenied, (await RefusedAsync(ListAsync)).Code);

        _member.Acknowledge(new AuthCommand { Disable = new() });
        Assert.False((await _member.CallAsync("/etcdserverpb.Auth/AuthStatus", new AuthStatusRequest(), auth.AuthStatus)).Enabled);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Leases_are_not_shown_by_a_role_that_was_taken_away(bool lists)
    {
        _member.Acknowledge(new AuthCommand { UserRevokeRole = new() { Name = "alice", Role = "r" } });
        var ask = new LeaseTimeToLiveRequest { ID = Lease, Keys = true };
        Task call = lists
            ? _member.CallAsync("/etcdserverpb.Lease/LeaseLeases", new LeaseLeasesRequest(), _member.Leases.LeaseLeases, _alice)
            : _member.CallAsync("/etcdserverpb.Lease/LeaseTimeToLive", ask, _member.Leases.LeaseTimeToLive, _alice);
        Assert.Equal(StatusCode.PermissionDenied, (await RefusedAsync(() => call)).Code);
    }

    [Fact]
    public async Task A_keep_alive_outlasts_a_change_of_roles_but_not_of_the_password()
    {
        _member.Acknowledge(new AuthCommand { RoleAdd = new() { Name = "s" } });
        Assert.Equal(TtlSeconds, await _member.KeepAliveAsync(Lease, _alice));
        _member.Acknowledge(new AuthCommand { UserChangePassword = new() { Name = "alice" } });
        Assert.Equal(StatusCode.Unauthenticated, (await RefusedAsync(() => _member.KeepAliveAsync(Lease, _alice))).Code);
    }
}
