using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Raft;
using Veche.Store.Auth;
using Veche.Store.Engine;
using static Veche.Store.Tests.Auth.AuthCommands;

namespace Veche.Store.Tests.Auth;

/// <summary>Changes of users and roles. After each, a restart would read what the writer holds in memory.</summary>
public sealed class AuthWriterTests : IDisposable
{
    private const Permission.Types.Type Read = Permission.Types.Type.Read;
    private readonly MemoryEngine _engine = new();
    private readonly AuthWriter _writer;

    public AuthWriterTests()
    {
        _writer = new AuthWriter(_engine, AuthView.Empty);
        Do(AddUser("root"), AddUser("alice", "secret"), AddRole("r"), AddRole("s"));
        Do(GrantRole("root", "root"), GrantRole("root", "r"), GrantRole("alice", "r"), Enable());
    }

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void A_deleted_role_is_taken_from_every_user()
    {
        Do(DeleteRole("r"));
        Assert.Equal(["root"], _writer.Current.Users.Values.SelectMany(static user => user.Roles));
    }

    [Fact]
    public void A_user_has_a_password_and_roles_until_it_is_deleted()
    {
        Assert.Equal((B("secret"), true), (_writer.Current.Users["alice"].Password, _writer.Current.HasRole("alice", "r")));
        Do(DeleteUser("alice"));
        Assert.False(_writer.Current.HasRole("alice", "r"));
    }

    [Fact]
    public void Root_may_lose_any_role_but_root()
    {
        Do(RevokeRole("root", "r"));
        Assert.Same(AuthErrors.InvalidManagement, Apply(RevokeRole("root", "root")));
    }

    [Fact]
    public void Enabling_twice_changes_nothing()
    {
        AuthView before = _writer.Current;
        Do(Enable());
        Assert.Same(before, _writer.Current);
    }

    [Fact]
    public void A_permission_is_identified_by_both_ends_of_its_range()
    {
        Do(Grant("r", Read, "a", "y"), Grant("r", Read, "b", "x"), Grant("r", Read, "b", "y"), Revoke("r", "b", "y"));
        Assert.Equal(["ay", "bx"], _writer.Current.Roles["r"].KeyPermission.Select(static one => one.Key.ToStringUtf8() + one.RangeEnd.ToStringUtf8()));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("c", true)]
    [InlineData("\0", true)]
    [InlineData("\0\0", false)]
    [InlineData("a", false)]
    [InlineData("b", false)]
    public void A_permission_must_cover_a_key(string end, bool isGranted) =>
        Assert.Equal(isGranted ? null : AuthErrors.InvalidManagement, Apply(Grant("r", Read, "b", end)));

    [Fact]
    public void The_users_of_a_source_replace_all_others_and_end_all_tokens()
    {
        var source = new SourceUsers
        {
            Revision = 40,
            Users = { new User { Name = B("bob") }, new User { Name = B("carol") } },
            Roles = { new Api.Role { Name = B("x") }, new Api.Role { Name = B("y") } },
        };
        Do(ChangePassword("alice", "new"));
        _writer.Replace(source);
        Commit();
        Assert.Equal(source, KeyValueStore.UsersOf(_writer.Current));
        var observer = new Observer();
        _writer.Tell(observer);
        Assert.Equal(["alice", "all"], observer.Ended);
    }

    private void Do(params AuthCommand[] commands) => Assert.All(commands, command => Assert.Null(Apply(command)));

    private StoreError? Apply(AuthCommand command)
    {
        object answer = _writer.Apply(command, LogPosition.Zero, 1);
        Commit();
        return answer as StoreError;
    }

    private void Commit()
    {
        _engine.Commit();
        Assert.Equal(KeyValueStore.UsersOf(_writer.Current), KeyValueStore.UsersOf(KeyValueStore.ReadAuth(_engine)));
    }

    private sealed class Observer : IAuthObserver
    {
        public List<string> Ended { get; } = [];

        public void TokenIssued(string user, string token, long index) => throw new NotSupportedException();

        public void UserInvalidated(string user) => Ended.Add(user);

        public void Reset() => Ended.Add("all");
    }
}
