using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Server.Auth;
using Veche.Server.Locks;
using Veche.Server.Reads;
using Veche.Server.Services;
using Veche.Server.Writes;

namespace Veche.Server.Tests.Auth;

/// <summary>For tests that put further services on the member, and act between two steps of a call.</summary>
internal sealed partial class LaggingMember
{
    public ReadConfirmation Confirmation { get; }

    public Proposals Proposals { get; }

    public AuthGate Gate => _gate;

    /// <summary>Called whenever the status is read. The header of a response takes its term from there, after the store was read. Default none.</summary>
    public Action? StatusRead { get; set; }

    public MemberStatus Status
    {
        get
        {
            StatusRead?.Invoke();
            return CurrentStatus;
        }
    }

    public Queue NewQueue() => new(_member, Keys, Leases, _keeper);

    public WatchService NewWatchService() => new(_member, _authenticator, _reads);

    public AuthService NewAuthService(Passwords passwords) => new(_member, _authenticator, passwords, Proposals, Confirmation);

    public Authenticator NewAuthenticator(ITokens tokens, Passwords passwords) =>
        new(_member, tokens, passwords, new ServerLog(NullLogger.Instance), Confirmation);

    /// <summary>Applies a command in the cluster's own name.</summary>
    public object Do(Command command)
    {
        command.Caller = new Caller { IsMember = true };
        object answer = Apply(command);
        Assert.IsNotType<Store.StoreError>(answer);
        return answer;
    }

    /// <summary>Adds root, and alice with the role r, which reads and writes the keys from a up to m. Authentication stays off.</summary>
    public void AddUsers(string hashedPassword = "aGFzaA==")
    {
        var permission = new Permission { PermType = Permission.Types.Type.Readwrite, Key = B("a"), RangeEnd = B("m") };
        Acknowledge(
            new() { UserAdd = new() { Name = "root", HashedPassword = hashedPassword } },
            new() { UserGrantRole = new() { User = "root", Role = "root" } },
            new() { UserAdd = new() { Name = "alice", HashedPassword = hashedPassword } },
            new() { RoleAdd = new() { Name = "r" } },
            new() { RoleGrantPermission = new() { Name = "r", Perm = permission } },
            new() { UserGrantRole = new() { User = "alice", Role = "r" } });
        CatchUp();
    }

    /// <summary>Turns authentication on, and returns the header with a new token of a user.</summary>
    public Metadata TokenFor(string user)
    {
        Do(new() { Auth = new() { Enable = new() } });
        var issue = new IssueToken { User = user, RandomPart = "random", CheckedRevision = _store.Auth.Revision };
        return AuthServer.With(((AuthenticateResponse)Do(new() { Auth = new() { IssueToken = issue } })).Token);
    }
}
