using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Veche.Server.Auth;
using Veche.Store;
using Veche.Store.Auth;

namespace Veche.Server.Tests.Auth;

/// <summary>Who a caller is by password, simple token or certificate.</summary>
public sealed class AuthenticatorTests : IDisposable
{
    private const string Range = "/etcdserverpb.KV/Range";
    private readonly LaggingMember _member = new();
    private readonly Passwords _passwords = new(cost: 4);
    private readonly RecordedLog _log = new();
    private readonly SimpleTokens _tokens;
    private readonly Authenticator _authenticator;

    public AuthenticatorTests()
    {
        var table = new SimpleTokenTable(TimeSpan.FromHours(1), new FakeTimeProvider());
        _member.Store.AuthObserver = table;
        _member.AddUsers();
        _tokens = new SimpleTokens(_member.Context, table, _member.Proposals, _member.Confirmation);
        _authenticator = new Authenticator(_member.Context, _tokens, _passwords, new ServerLog(_log), _member.Confirmation);
    }

    public void Dispose()
    {
        _passwords.Dispose();
        _log.Dispose();
        _member.Dispose();
    }

    [Fact]
    public async Task While_authentication_is_off_tokens_are_ignored_and_logins_refused()
    {
        Assert.Null(await _authenticator.RecogniseAsync(new LaggingMember.CallContext(Range, AuthServer.With("old.1"))));
        Assert.Same(AuthErrors.NotEnabled, await RefusalOfAsync("alice"));
    }

    [Fact]
    public async Task A_wrong_password_is_logged_and_a_user_without_one_is_told_so()
    {
        _member.Acknowledge(new() { UserAdd = new() { Name = "machine", Options = new() { NoPassword = true } } }, new() { Enable = new() });
        Assert.Same(AuthErrors.NoPasswordUser, await RefusalOfAsync("machine"));
        Assert.Same(AuthErrors.AuthenticationFailed, await RefusalOfAsync("alice"));
        Assert.Contains("alice", Assert.Single(_log.Warnings), StringComparison.Ordinal);
    }

    /// <summary>The member has applied six entries.</summary>
    [Theory]
    [InlineData("unknown.6", 0)]
    [InlineData("unknown.7", 1)]
    [InlineData("unknown.x", 0)]
    [InlineData("7", 0)]
    public async Task An_unknown_token_costs_a_barrier_only_if_its_entry_may_still_arrive(string token, int barriers)
    {
        Assert.Null(await _tokens.FindAsync(token, default));
        Assert.Equal(barriers, _member.Barriers);
    }

    [Fact]
    public async Task The_log_holds_a_hash_of_a_token_which_is_no_token_itself()
    {
        _member.TokenFor("root");
        string token = (await _tokens.IssueAsync("alice", _member.Store.Auth.Revision, default))!.Token;
        string logged = $"sha256.{Convert.ToHexStringLower(SHA256.HashData(B(token[..16]).Span))}{token[16..]}";
        Assert.Equal("alice", ((SimpleTokenTable)_member.Store.AuthObserver!).Use(logged));
        Assert.Null(await _tokens.FindAsync(logged, default));
    }

    [Theory]
    [InlineData(true, "application/grpc", "accept", true, "alice")]
    [InlineData(false, "application/grpc", "accept", true, null)]
    [InlineData(true, "application/json", "accept", true, null)]
    [InlineData(true, "application/grpc", "grpcgateway-accept", true, null)]
    [InlineData(true, "application/grpc", "accept", false, null)]
    public async Task A_certificate_names_the_user_only_if_configured_and_over_grpc(bool isOn, string type, string header, bool isShown, string? user)
    {
        using var member = new LaggingMember(options => options with { ClientCertificateAuth = isOn });
        member.AddUsers();
        member.TokenFor("root");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=alice", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
        var call = new LaggingMember.CallContext(Range, [new(header, "*/*")]);
        call.GetHttpContext().Request.ContentType = type;
        call.GetHttpContext().Connection.ClientCertificate = isShown ? certificate : null;
        Assert.Equal(user, (await member.NewAuthenticator(_tokens, _passwords).RecogniseAsync(call))?.User);
    }

    private async Task<StoreError> RefusalOfAsync(string user) =>
        (await Assert.ThrowsAsync<StoreException>(() => _authenticator.LogInAsync(user, "wrong", default))).Error;
}
