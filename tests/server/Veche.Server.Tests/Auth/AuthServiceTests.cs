using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Auth;
using Veche.Server.Services;
using Veche.Store.Auth;
using static Veche.Server.Tests.Auth.LaggingMember;

namespace Veche.Server.Tests.Auth;

/// <summary>What the service shows of users and roles, and which password it stores.</summary>
public sealed class AuthServiceTests : IDisposable
{
    private readonly LaggingMember _member = new();
    private readonly Passwords _passwords = new(cost: 4);
    private readonly CallContext _anonymous = new("/etcdserverpb.Auth/UserList", []);
    private readonly AuthService _service;

    public AuthServiceTests()
    {
        _member.AddUsers();
        _service = _member.NewAuthService(_passwords);
    }

    public void Dispose()
    {
        _passwords.Dispose();
        _member.Dispose();
    }

    [Fact]
    public async Task Lists_include_what_another_member_has_acknowledged()
    {
        _member.Acknowledge(new AuthCommand { RoleAdd = new() { Name = "s" } });
        Assert.Equal(["r", "s"], (await _service.RoleList(new(), _anonymous)).Roles);
        Assert.Equal(["alice", "root"], (await _service.UserList(new(), _anonymous)).Users);
    }

    [Fact]
    public async Task A_user_sees_only_itself_and_its_own_roles()
    {
        ServerCallContext alice = await _member.AdmitAsync("/etcdserverpb.Auth/UserGet", _member.TokenFor("alice"));
        Assert.Equal(["r"], (await _service.UserGet(new() { Name = "alice" }, alice)).Roles);
        Assert.Equal(B("m"), Assert.Single((await _service.RoleGet(new() { Role = "r" }, alice)).Perm).RangeEnd);
        Assert.Equal(StatusCode.PermissionDenied, (await RefusedAsync(() => _service.UserGet(new() { Name = "root" }, alice))).Code);
        Assert.Equal(StatusCode.PermissionDenied, (await RefusedAsync(() => _service.RoleGet(new() { Role = "root" }, alice))).Code);
        Assert.Equal(AuthErrors.UserEmpty.Message, (await RefusedAsync(() => _service.RoleGet(new() { Role = "r" }, _anonymous))).Text);
    }

    [Theory]
    [InlineData("", true, "hashed")]
    [InlineData("plain", true, "plain")]
    [InlineData("", false, "")]
    public async Task A_hash_from_the_client_counts_only_without_a_password(string password, bool sendsHash, string valid)
    {
        string hash = sendsHash ? await _passwords.HashAsync("hashed", default) : string.Empty;
        AuthUserAddResponse added = await _service.UserAdd(new() { Name = "bob", Password = password, HashedPassword = hash }, _anonymous);
        ByteString stored = _member.Store.Auth.Users["bob"].Password;
        Assert.True(await _passwords.VerifyAsync(valid, stored, default));
        Assert.Equal(_member.Context.NewHeader(), added.Header);
    }
}
