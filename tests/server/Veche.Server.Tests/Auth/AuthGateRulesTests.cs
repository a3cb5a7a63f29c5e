using Grpc.Core;
using Veche.Api;
using Veche.Server.Auth;
using Veche.Store.Auth;
using static Veche.Server.Tests.Auth.LaggingMember;

namespace Veche.Server.Tests.Auth;

/// <summary>When the gate waits for a quorum, and how it treats streams and retries.</summary>
public sealed class AuthGateRulesTests : IDisposable
{
    private readonly LaggingMember _member = new();
    private readonly Metadata _alice;

    public AuthGateRulesTests()
    {
        _member.AddUsers();
        _alice = _member.TokenFor("alice");
    }

    public void Dispose() => _member.Dispose();

    [Theory]
    [InlineData("Auth/Authenticate", 0)]
    [InlineData("KV/Put", 0)]
    [InlineData("Auth/UserAdd", 1)]
    [InlineData("KV/Compact", 1)]
    [InlineData("Maintenance/Alarm", 1)]
    [InlineData("Lease/LeaseRevoke", 1)]
    [InlineData("Lease/LeaseTimeToLive", 1)]
    [InlineData("Lease/LeaseLeases", 1)]
    public async Task A_token_costs_a_barrier_only_where_the_store_trusts_the_name_of_root(string method, int barriers)
    {
        await _member.AdmitAsync($"/etcdserverpb.{method}", _alice);
        Assert.Equal(barriers, _member.Barriers);
    }

    [Theory]
    [InlineData("Range", true, false, 0)]
    [InlineData("Range", true, true, 1)]
    [InlineData("Range", false, false, 1)]
    [InlineData("Compact", true, false, 1)]
    public async Task A_refusal_is_confirmed_once_except_for_a_local_read_without_a_leader(string method, bool isSerializable, bool hasLeader, int barriers)
    {
        _member.Following = hasLeader ? null : new(Raft.MemberId.None, 1);
        object request = method == "Range" ? new RangeRequest { Serializable = isSerializable } : new CompactionRequest();
        await RefusedAsync(() => _member.CallAsync<object, object>($"/etcdserverpb.KV/{method}", request, static (asked, _) => Task.FromResult(asked)));
        Assert.Equal(barriers, _member.Barriers);
    }

    [Fact]
    public async Task A_duplex_stream_without_a_rule_is_for_administrators()
    {
        var messages = new Messages<object>();
        Task call = _member.Gate.RunAsync(messages, new CallContext("/new/Method", _alice), (_, _) => Task.FromResult(0));
        Assert.Equal(StatusCode.PermissionDenied, (await RefusedAsync(() => call)).Code);
    }

    [Theory]
    [InlineData(false, 32)]
    [InlineData(true, 1)]
    public async Task A_stream_is_not_retried_for_ever_and_never_after_reading_requests(bool isDuplex, int expected)
    {
        int attempts = 0;
        Task<object> ServeAsync(object request, ServerCallContext context)
        {
            Assert.InRange(++attempts, 1, 32);
            _member.Do(new() { Auth = new() { RoleAdd = new() { Name = $"role{attempts}" } } });
            throw Errors.Of(AuthErrors.OldRevision);
        }

        var call = new CallContext("/etcdserverpb.KV/RangeStream", _alice);
        await RefusedAsync(() => _member.Gate.RunAsync(isDuplex ? new Messages<object>() : new object(), call, ServeAsync));
        Assert.Equal(expected, attempts);
    }

    [Fact]
    public async Task A_request_is_retried_after_authentication_was_turned_off()
    {
        Task<object> ServeAsync(object request, ServerCallContext context)
        {
            if (!_member.Store.Auth.IsEnabled)
            {
                return Task.FromResult<object>("served");
            }

            Assert.Equal("alice", context.Caller()?.User);
            _member.Do(new() { Auth = new() { Disable = new() } });
            throw Errors.Of(AuthErrors.OldRevision);
        }

        Assert.Equal("served", await _member.CallAsync<object, object>("/etcdserverpb.KV/Put", new PutRequest(), ServeAsync, _alice));
    }
}
