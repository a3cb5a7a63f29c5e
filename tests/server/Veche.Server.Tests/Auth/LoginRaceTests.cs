using System.Text;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Auth;
using Veche.Store;
using Veche.Store.Auth;

namespace Veche.Server.Tests.Auth;

/// <summary>A password changes while a login or a token is being checked. Alice's is "old" at first.</summary>
public sealed class LoginRaceTests : IDisposable
{
    private readonly LaggingMember _member = new();
    private readonly SemaphoreSlim _bcrypt = new(0);
    private readonly InterruptingClock _clock = new();
    private readonly Passwords _passwords;
    private readonly SimpleTokens _simple;

    public LoginRaceTests()
    {
        var table = new SimpleTokenTable(TimeSpan.FromHours(1), _clock);
        _member.Store.AuthObserver = table;
        _simple = new SimpleTokens(_member.Context, table, _member.Proposals, _member.Confirmation);
        _passwords = new Passwords(4, _bcrypt);
        _member.AddUsers(Hash("old"));
        _member.Do(new() { Auth = new() { Enable = new() } });
    }

    private static AuthCommand NewPassword => new() { UserChangePassword = new() { Name = "alice", HashedPassword = Hash("new") } };

    public void Dispose()
    {
        _passwords.Dispose();
        _bcrypt.Dispose();
        _member.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_password_that_changes_while_it_is_compared_gets_no_token(bool isJwt)
    {
        Task login = _member.NewAuthenticator(isJwt ? Jwt() : _simple, _passwords).LogInAsync("alice", "old", default);
        _member.Do(new() { Auth = NewPassword });
        _bcrypt.Release();
        Assert.Same(AuthErrors.AuthenticationFailed, (await Assert.ThrowsAsync<StoreException>(() => login)).Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_login_outlasts_an_unrelated_change_of_roles(bool isJwt)
    {
        ITokens tokens = isJwt ? Jwt() : _simple;
        Task<AuthenticateResponse> login = _member.NewAuthenticator(tokens, _passwords).LogInAsync("alice", "old", default);
        _member.Do(new() { Auth = new() { RoleAdd = new() { Name = "s" } } });
        _bcrypt.Release();
        Assert.Equal(new Caller { User = "alice", Revision = _member.Store.Auth.Revision }, await tokens.FindAsync((await login).Token, default));
    }

    [Fact]
    public async Task A_local_token_for_a_password_that_changed_while_it_was_compared_is_not_valid()
    {
        Authenticator authenticator = _member.NewAuthenticator(_simple, _passwords);
        Task<AuthenticateResponse> login = authenticator.LogInLocallyAsync("alice", "old", default);
        _member.Do(new() { Auth = NewPassword });
        _bcrypt.Release();
        var call = new LaggingMember.CallContext("/etcdserverpb.KV/Range", AuthServer.With((await login).Token));
        await Assert.ThrowsAsync<StoreException>(() => authenticator.RecogniseAsync(call).AsTask());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_password_that_was_set_at_another_member_logs_in(bool isLocal)
    {
        Authenticator authenticator = _member.NewAuthenticator(_simple, _passwords);
        _member.Acknowledge(NewPassword);
        _bcrypt.Release();
        await (isLocal ? authenticator.LogInLocallyAsync("alice", "new", default) : authenticator.LogInAsync("alice", "new", default));
    }

    [Fact]
    public async Task A_token_that_ends_while_it_is_looked_up_is_not_recognised_at_the_new_revision()
    {
        string token = _member.TokenFor("alice")[0].Value;
        _clock.AtNextRead = () => _member.Do(new() { Auth = NewPassword });
        Caller? caller = await _simple.FindAsync(token, default);
        Assert.Null(_clock.AtNextRead);
        Assert.NotNull(_member.Store.Auth.CheckWrite(caller, B("a"), B(string.Empty)));
    }

    [Fact]
    public async Task A_token_that_another_member_has_just_issued_is_found()
    {
        _member.Acknowledge(new AuthCommand { IssueToken = new() { User = "alice", RandomPart = "random", CheckedRevision = _member.Store.Auth.Revision } });
        Assert.Equal("alice", (await _simple.FindAsync($"random.{_member.Status.AppliedIndex + 1}", default))?.User);
    }

    private static string Hash(string password) => Convert.ToBase64String(Encoding.ASCII.GetBytes(BCrypt.Net.BCrypt.HashPassword(password, 4)));

    private JwtTokens Jwt()
    {
        string secret = Path.GetTempFileName();
        File.WriteAllText(secret, new string('s', 64));
        var tokens = new JwtTokens(_member.Context, new JwtSettings("HS256", null, secret, TimeSpan.FromDays(1)), TimeProvider.System);
        File.Delete(secret);
        return tokens;
    }

    /// <summary>The table of tokens reads its clock after it has found a token.</summary>
    private sealed class InterruptingClock : TimeProvider
    {
        public Action? AtNextRead { get; set; }

        public override long GetTimestamp()
        {
            (Action? interrupt, AtNextRead) = (AtNextRead, null);
            interrupt?.Invoke();
            return 0;
        }
    }
}
