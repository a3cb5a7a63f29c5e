using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using static Veche.Server.Tests.Auth.AuthServer;

namespace Veche.Server.Tests.Auth;

/// <summary>
/// What was acknowledged anywhere before a call counts for the call, at a member that has not heard of it too: authentication that was turned on, a role that was
/// taken away. Nothing may be done, or be begun, by permissions that are over.
/// </summary>
public sealed class LaggingMemberTests : IDisposable
{
    private const long Lease = 7;
    private const string Hash = "aGFzaA==";
    private static readonly (StatusCode, string) NoUser = (StatusCode.InvalidArgument, "etcdserver: user name is empty");
    private static readonly (StatusCode, string) Denied = (StatusCode.PermissionDenied, "etcdserver: permission denied");

    private readonly LaggingMember _member = new();

    public LaggingMemberTests()
    {
        foreach (AuthCommand command in (AuthCommand[])
        [
            new() { UserAdd = new AuthUserAddRequest { Name = "root", HashedPassword = Hash } },
            new() { UserGrantRole = new AuthUserGrantRoleRequest { User = "root", Role = "root" } },
            new() { UserAdd = new AuthUserAddRequest { Name = "alice", HashedPassword = Hash } },
            new() { RoleAdd = new AuthRoleAddRequest { Name = "r" } },
            new() { RoleGrantPermission = new AuthRoleGrantPermissionRequest { Name = "r", Perm = new Permission { PermType = Permission.Types.Type.Readwrite, Key = B("a") } } },
            new() { UserGrantRole = new AuthUserGrantRoleRequest { User = "alice", Role = "r" } },
        ])
        {
            _member.Acknowledge(command);
        }

        _member.CatchUp();
        _member.Apply(new Command { LeaseGrant = new LeaseGrantRequest { ID = Lease, TTL = LaggingMember.TtlSeconds } });
        _member.Apply(new Command { Put = new PutRequest { Key = B("a"), Lease = Lease } });
    }

    private static AuthCommand Enable => new() { Enable = new AuthEnableRequest() };

    private static AuthCommand TakeAliceHerRole => new() { UserRevokeRole = new AuthUserRevokeRoleRequest { Name = "alice", Role = "r" } };

    public void Dispose() => _member.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_watch_that_began_at_a_member_that_was_behind_gets_no_event_from_after_its_permission_ended(bool hasUser)
    {
        Metadata headers = hasUser ? LogIn("alice") : [];
        _member.Acknowledge(hasUser ? TakeAliceHerRole : Enable);
        _member.AcknowledgeCommand(new Command { Put = new PutRequest { Key = B("a") }, Caller = new Caller { IsMember = true } });
        var requests = new LaggingMember.Messages<WatchRequest>();
        var responses = new LaggingMember.Messages<WatchResponse>();
        await requests.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = B("a") } });
        Task serving = _member.Watches.Watch(requests, responses, new LaggingMember.CallContext("/etcdserverpb.Watch/Watch", headers));
        Assert.True(await responses.MoveNext(default));

        _member.CatchUp();
        Assert.Equal(StatusCode.Unavailable, (await LaggingMember.RefusedAsync(() => serving)).Code);
        responses.Complete();
        Assert.False(await responses.MoveNext(default));
    }

    [Fact]
    public async Task A_token_is_good_at_a_member_that_learns_of_authentication_during_the_call()
    {
        Metadata headers = With("issued by another member");
        await _member.CallAsync<PutRequest, PutResponse>("/etcdserverpb.KV/Put", new PutRequest { Key = B("a"), Value = B("new") }, PutAsync, headers);
        Assert.Equal(B("new"), _member.Store.Range(new RangeRequest { Key = B("a") }, new Caller { IsMember = true }).Kvs[0].Value);

        Task<PutResponse> PutAsync(PutRequest request, ServerCallContext context)
        {
            if (!_member.Store.Auth.IsEnabled)
            {
                headers[0] = LogIn("alice")[0];
            }

            return _member.Keys.Put(request, context);
        }
    }

    [Theory]
    [InlineData("Auth/UserChangePassword")]
    [InlineData("KV/Compact")]
    [InlineData("Lease/LeaseRevoke")]
    public async Task Roots_token_is_refused_once_its_password_has_changed_elsewhere(string method)
    {
        Metadata root = LogIn("root");
        _member.Acknowledge(new AuthCommand { UserChangePassword = new() { Name = "root", HashedPassword = "bmV3" } });
        RpcException refused = await Assert.ThrowsAsync<RpcException>(
            () => _member.CallAsync<PutRequest, PutResponse>($"/etcdserverpb.{method}", new(), static (_, _) => Task.FromResult(new PutResponse()), root));
        Assert.Equal(StatusCode.Unauthenticated, refused.StatusCode);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    public async Task A_watch_that_is_allowed_costs_no_round_trip(bool hasUser, long startRevision)
    {
        WatchResponse answer = await _member.WatchAsync(new() { Key = B("a"), StartRevision = startRevision }, hasUser ? LogIn("alice") : null);
        Assert.Equal((false, 0), (answer.Canceled, _member.Barriers));
    }

    [Theory]
    [InlineData("stale", 0)]
    [InlineData("linearizable", 1)]
    [InlineData("bounded:revisions=0", 1)]
    public async Task A_watch_that_asks_for_a_recent_state_begins_after_a_write_that_its_member_has_yet_to_apply(string concern, long ahead)
    {
        long before = (await _member.WatchAsync(new WatchCreateRequest { Key = B("a") })).Header.Revision;
        _member.AcknowledgeCommand(new Command { Put = new PutRequest { Key = B("a") } });
        WatchResponse answer = await _member.WatchAsync(new WatchCreateRequest { Key = B("a") }, [new(MetadataNames.ReadConcern, concern)]);
        Assert.Equal(before + ahead, answer.Header.Revision);
    }

    [Fact]
    public async Task A_watch_is_refused_only_by_a_state_with_every_acknowledged_grant()
    {
        Metadata alice = LogIn("alice");
        Assert.True((await _member.WatchAsync(new WatchCreateRequest { Key = B("b") }, alice)).Canceled);
        _member.Acknowledge(new AuthCommand { RoleGrantPermission = new() { Name = "r", Perm = new Permission { Key = B("b") } } });
        Assert.False((await _member.WatchAsync(new WatchCreateRequest { Key = B("b") }, alice)).Canceled);
    }

    [Fact]
    public async Task A_watch_of_a_token_that_was_given_elsewhere_begins()
    {
        LogIn("root");
        _member.Acknowledge(Issue("alice", _member.Store.Auth.Revision));
        Assert.False((await _member.WatchAsync(new WatchCreateRequest { Key = B("a") }, With($"random.{_member.Status.AppliedIndex + 1}"))).Canceled);
    }

    [Fact]
    public async Task A_lease_is_not_kept_by_a_role_that_was_taken_away()
    {
        Metadata alice = LogIn("alice");
        _member.Acknowledge(TakeAliceHerRole);
        Assert.Equal(Denied, await LaggingMember.RefusedAsync(() => _member.KeepAliveAsync(Lease, alice)));
        Assert.False(_member.IsRenewed(Lease));
    }

    [Fact]
    public async Task A_lease_is_not_kept_by_who_may_no_longer_write_its_keys()
    {
        Metadata alice = LogIn("alice");
        _member.Acknowledge(new AuthCommand { RoleRevokePermission = new AuthRoleRevokePermissionRequest { Role = "r", Key = B("a") } });
        Assert.Equal(Denied, await LaggingMember.RefusedAsync(() => _member.KeepAliveAsync(Lease, alice)));
        Assert.False(_member.IsRenewed(Lease));
    }

    [Fact]
    public async Task A_change_of_an_unrelated_role_refuses_neither_a_write_nor_a_read()
    {
        Metadata alice = LogIn("alice");
        _member.Acknowledge(new AuthCommand { RoleAdd = new AuthRoleAddRequest { Name = "s" } });
        await _member.CallAsync("/etcdserverpb.KV/Put", new PutRequest { Key = B("a") }, _member.Keys.Put, alice);
        _member.Acknowledge(new AuthCommand { RoleAdd = new AuthRoleAddRequest { Name = "t" } });
        RangeResponse read = await _member.CallAsync("/etcdserverpb.KV/Range", new RangeRequest { Key = B("a") }, _member.Keys.Range, alice);

        // Written once before, and once now.
        Assert.Equal(2, read.Kvs.Single().Version);
    }

    [Theory]
    [InlineData(false, "etcdserver: permission denied")]
    [InlineData(true, "etcdserver: invalid auth token")]
    public async Task A_write_that_is_tried_again_needs_the_present_permission_and_a_token_that_is_still_valid(bool changesPassword, string refusal)
    {
        Metadata alice = LogIn("alice");
        var change = new AuthCommand { UserChangePassword = new AuthUserChangePasswordRequest { Name = "alice", HashedPassword = Hash } };
        _member.Acknowledge(changesPassword ? change : TakeAliceHerRole);
        long revision = _member.Store.CurrentRevision;
        Task Put() => _member.CallAsync("/etcdserverpb.KV/Put", new PutRequest { Key = B("a") }, _member.Keys.Put, alice);
        Assert.Equal((refusal, revision), ((await LaggingMember.RefusedAsync(Put)).Text, _member.Store.CurrentRevision));
    }

    [Fact]
    public async Task A_lease_is_kept_by_who_may()
    {
        Metadata alice = LogIn("alice");
        Assert.Equal(LaggingMember.TtlSeconds, await _member.KeepAliveAsync(Lease, alice));
        Assert.True(_member.IsRenewed(Lease));
    }

    [Fact]
    public async Task Nobody_is_told_that_a_lease_was_kept_once_authentication_is_on()
    {
        _member.Acknowledge(Enable);
        Assert.Equal(NoUser, await LaggingMember.RefusedAsync(() => _member.KeepAliveAsync(Lease)));
    }

    [Theory]
    [InlineData("/etcdserverpb.Cluster/MemberAdd")]
    [InlineData("/etcdserverpb.Cluster/MemberRemove")]
    [InlineData("/etcdserverpb.Cluster/MemberUpdate")]
    [InlineData("/etcdserverpb.Cluster/MemberPromote")]
    [InlineData("/etcdserverpb.Maintenance/MoveLeader")]
    [InlineData("/etcdserverpb.Maintenance/Downgrade")]
    [InlineData("/etcdserverpb.KV/SomethingOfALaterVersion")]
    public async Task Administration_is_not_for_nobody_once_authentication_is_on(string method)
    {
        await _member.AdmitAsync(method);
        _member.Acknowledge(Enable);
        Assert.Equal(NoUser, await LaggingMember.RefusedAsync(() => _member.AdmitAsync(method)));
    }

    [Fact]
    public async Task Administration_is_not_for_who_was_an_administrator()
    {
        _member.Acknowledge(new AuthCommand { UserGrantRole = new AuthUserGrantRoleRequest { User = "alice", Role = "root" } });
        Metadata alice = LogIn("alice");
        await _member.AdmitAsync("/etcdserverpb.Cluster/MemberAdd", alice);
        _member.Acknowledge(new AuthCommand { UserRevokeRole = new AuthUserRevokeRoleRequest { Name = "alice", Role = "root" } });
        Assert.Equal(Denied, await LaggingMember.RefusedAsync(() => _member.AdmitAsync("/etcdserverpb.Cluster/MemberAdd", alice)));
    }

    [Fact]
    public async Task Nobody_compacts_once_authentication_is_on()
    {
        _member.Acknowledge(Enable);
        Assert.Equal(NoUser, await LaggingMember.RefusedAsync(() => _member.CallAsync("/etcdserverpb.KV/Compact", new CompactionRequest { Revision = 2 }, _member.Keys.Compact)));
        Assert.Equal(0, _member.Store.CompactRevision);
    }

    [Theory]
    [InlineData(AlarmRequest.Types.AlarmAction.Activate)]
    [InlineData(AlarmRequest.Types.AlarmAction.Deactivate)]
    public async Task Nobody_raises_or_clears_alarms_once_authentication_is_on(AlarmRequest.Types.AlarmAction action)
    {
        _member.Acknowledge(Enable);
        var request = new AlarmRequest { Action = action, Alarm = AlarmType.Nospace, MemberID = 1 };
        Assert.Equal(NoUser, await LaggingMember.RefusedAsync(() => _member.CallAsync("/etcdserverpb.Maintenance/Alarm", request, _member.Maintenance.Alarm)));
        Assert.Empty(_member.Store.Alarms);
    }

    [Fact]
    public async Task What_was_let_in_before_is_judged_again_before_data_is_handed_out()
    {
        ServerCallContext hash = await _member.AdmitAsync("/etcdserverpb.Maintenance/HashKV");
        _member.Acknowledge(Enable);
        _member.CatchUp();
        Assert.Equal(NoUser, await LaggingMember.RefusedAsync(() => _member.Maintenance.HashKV(new HashKVRequest(), hash)));
        Assert.Equal(NoUser, await LaggingMember.RefusedAsync(() => _member.Maintenance.Hash(new HashRequest(), hash)));
        Assert.Equal(NoUser, await LaggingMember.RefusedAsync(() => _member.Maintenance.Snapshot(new SnapshotRequest(), new Nowhere(), hash)));
    }

    [Theory]
    [InlineData(false, 5001, StatusCode.ResourceExhausted)]
    [InlineData(true, 10_000, StatusCode.NotFound)]
    [InlineData(true, 10_001, StatusCode.ResourceExhausted)]
    public async Task PriorityRequest_doubles_the_backlog_for_lease_revocations_alone(bool isOn, long unapplied, StatusCode revocation)
    {
        using var member = new LaggingMember(options => options with { PriorityRequest = isOn, WriteDelayBoundMs = 0 }) { Unapplied = unapplied };
        Task Revoke() => member.CallAsync("/etcdserverpb.Lease/LeaseRevoke", new LeaseRevokeRequest { ID = 7 }, member.Leases.LeaseRevoke);
        Task Put() => member.CallAsync("/etcdserverpb.KV/Put", new PutRequest { Key = B("b") }, member.Keys.Put);
        Assert.Equal(revocation, (await LaggingMember.RefusedAsync(Revoke)).Code);
        Assert.Equal(StatusCode.ResourceExhausted, (await LaggingMember.RefusedAsync(Put)).Code);
    }

    [Theory]
    [InlineData(5000, false)]
    [InlineData(5001, true)]
    public async Task Writes_are_refused_while_too_many_wait_to_be_applied(long unapplied, bool isRefused)
    {
        using var member = new LaggingMember(static options => options with { WriteDelayBoundMs = 0 }) { Unapplied = unapplied };
        Task<PutResponse> put = member.CallAsync("/etcdserverpb.KV/Put", new PutRequest { Key = B("b") }, member.Keys.Put);
        Assert.Equal(isRefused ? (StatusCode.ResourceExhausted, "etcdserver: too many requests") : (StatusCode.OK, string.Empty), await OutcomeAsync(put));
        Assert.Equal(0, member.Admission.UnderWay);
        member.Unapplied = 0;
        await member.CallAsync("/etcdserverpb.KV/Put", new PutRequest { Key = B("b") }, member.Keys.Put);

        static async Task<(StatusCode, string)> OutcomeAsync(Task call)
        {
            try
            {
                await call;
                return (StatusCode.OK, string.Empty);
            }
            catch (RpcException refused)
            {
                return (refused.StatusCode, refused.Status.Detail);
            }
        }
    }

    private static AuthCommand Issue(string user, ulong revision) => new() { IssueToken = new IssueToken { User = user, RandomPart = "random", CheckedRevision = revision } };

    /// <summary>Turns authentication on when it is not, and gives a user a token, all of which arrives here at once.</summary>
    private Metadata LogIn(string user)
    {
        if (!_member.Store.Auth.IsEnabled)
        {
            _member.Acknowledge(Enable);
        }

        _member.CatchUp();
        return With(((AuthenticateResponse)_member.Apply(new Command { Auth = Issue(user, _member.Store.Auth.Revision) })).Token);
    }

    private sealed class Nowhere : IServerStreamWriter<SnapshotResponse>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(SnapshotResponse message) => throw new InvalidOperationException("data was handed out");
    }
}
