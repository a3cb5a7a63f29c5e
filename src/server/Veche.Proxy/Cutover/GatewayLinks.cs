using Grpc.Core;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Proxy.Members;
using Veche.Server;
using Veche.Server.Options;
using Veche.Server.Standby;
using Veche.Server.Standby.Etcd;

namespace Veche.Proxy.Cutover;

/// <summary>A gateway's own calls, as its user. Both clusters have the same users once the standby follows.</summary>
internal sealed class GatewayLinks : IGatewayLinks, IDisposable
{
    private const string LoginAdvice = "start the gateway with --user and --password-file of a user with the role root";

    /// <summary>Ten years: a veto must outlast any outage of the standby.</summary>
    private const long VetoTtlSeconds = 315_360_000;

    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(3);

    private readonly SourceChannels _etcd;
    private readonly SourceChannels _standby;

    /// <exception cref="OptionException">The user has neither a password nor a certificate.</exception>
    /// <exception cref="ServerStartException">The password file does not exist.</exception>
    public GatewayLinks(MemberAddress[] etcd, MemberAddress[] standby, CutoverOptions options, IReadOnlyDictionary<string, MemberTlsFiles> users)
    {
        MemberTlsFiles tls = options is { User: { } user, PasswordFile: null }
            ? users.GetValueOrDefault(user) ?? throw new OptionException($"--user {user} needs --password-file, or a certificate in --user-certs")
            : options.MemberTls;
        if (options.PasswordFile is { } path && !File.Exists(path))
        {
            throw new ServerStartException($"--password-file {path} does not exist");
        }

        var credentials = new SourceOptions
        {
            CaFile = tls.TrustedCaFile,
            CertificateFile = tls.CertificateFile,
            KeyFile = tls.KeyFile,
            User = options.PasswordFile is null ? null : options.User,
            PasswordFile = options.PasswordFile,
        };
        _etcd = new SourceChannels(UrlsOf(etcd), credentials, DirectClients.Marked) { LoginAdvice = LoginAdvice };
        _standby = new SourceChannels(UrlsOf(standby), credentials) { LoginAdvice = LoginAdvice };
    }

    public async Task<(ulong Id, bool IsFenced)> AskEtcdAsync(CancellationToken cancellationToken)
    {
        StatusResponse status = await _etcd.CallAsync(
            static (member, options) => new Maintenance.MaintenanceClient(member).StatusAsync(new StatusRequest(), options).ResponseAsync,
            CallLimit,
            cancellationToken).ConfigureAwait(false);
        return (status.Header.ClusterId, status.Errors.Any(FenceAlarm.IsFence));
    }

    public Task VetoAsync(ulong fenceId, CancellationToken cancellationToken) => ChangeEtcdAsync(
        (member, options) => new Lease.LeaseClient(member).LeaseGrantAsync(new() { ID = (long)fenceId, TTL = VetoTtlSeconds }, options).ResponseAsync,
        "etcdserver: lease already exists",
        cancellationToken);

    public Task RemoveVetoAsync(ulong fenceId, CancellationToken cancellationToken) => ChangeEtcdAsync(
        (member, options) => new Lease.LeaseClient(member).LeaseRevokeAsync(new() { ID = (long)fenceId }, options).ResponseAsync,
        "etcdserver: requested lease not found",
        cancellationToken);

    public Task DisarmAsync(ulong fenceId, CancellationToken cancellationToken)
    {
        var request = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = fenceId, Alarm = AlarmType.Nospace };
        return _etcd.CallAsync(
            (member, options) => new Maintenance.MaintenanceClient(member).AlarmAsync(request, options).ResponseAsync, CallLimit, cancellationToken);
    }

    public Task CloseEtcdAsync(CancellationToken cancellationToken) => _etcd.CallAsync(FenceAlarm.CloseAsync, CallLimit, cancellationToken);

    public async Task<(StandbyState State, int Member)> PollAsync(GatewayPoll poll, CancellationToken cancellationToken) => (
        await _standby.CallAsync(
            (member, options) => new Gateways.GatewaysClient(member).PollAsync(poll, options).ResponseAsync,
            CallLimit + TimeSpan.FromMilliseconds(poll.WaitMs),
            cancellationToken).ConfigureAwait(false),
        _standby.Current);

    public void Dispose()
    {
        _etcd.Dispose();
        _standby.Dispose();
    }

    private async Task ChangeEtcdAsync<T>(Func<CallInvoker, CallOptions, Task<T>> call, string doneAlready, CancellationToken cancellationToken)
    {
        try
        {
            await _etcd.CallAsync(call, CallLimit, cancellationToken).ConfigureAwait(false);
        }
        catch (SourceException exception) when ((exception.InnerException as RpcException)?.Status.Detail == doneAlready)
        {
            // Another gateway came first.
        }
    }

    private static string[] UrlsOf(MemberAddress[] members) => [.. members.Select(static member => member.Url.GetLeftPart(UriPartial.Authority))];
}
