using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Raft;
using Veche.Server.Canaries;
using Veche.Server.Http;
using Veche.Server.Options;
using Veche.Server.Start;

namespace Veche.Server;

/// <summary>One member as a process has it: the store, the replica, and the sockets around them.</summary>
public sealed class VecheServer : IAsyncDisposable
{
    private readonly StartedMember _member;
    private int _stopped;

    private VecheServer(StartedMember member) => _member = member;

    /// <summary>The version of etcd whose API is implemented, and the default of <see cref="ServerOptions.ReportedEtcdVersion"/>.</summary>
    public static string EtcdInterfaceVersion => EtcdVersion.Server;

    /// <summary>Ends with the reason when the member has stopped itself, because its disk failed or its log is damaged.</summary>
    public Task<Exception> Failure => _member.Observer.Failure;

    /// <summary>What writes canaries.</summary>
    internal CanaryWriter Canaries => _member.Canaries;

    /// <summary>What writes the archive; null without one.</summary>
    internal ArchiveWriter? Archive => _member.Archive;

    /// <summary>What the services share.</summary>
    internal MemberContext Member => _member.Web.Services.GetRequiredService<MemberContext>();

    /// <summary>Who this member is.</summary>
    public MemberId MemberId => _member.Host.Id;

    /// <summary>True once the cluster knows this member's name and addresses.</summary>
    public bool IsPublished => Published.IsCompletedSuccessfully;

    /// <summary>Ends once the cluster knows this member's name, addresses and zone.</summary>
    /// <exception cref="ServerStartException">The member has stopped itself before that; see <see cref="Failure"/>.</exception>
    public Task Published => _member.Publication.Done;

    /// <summary>See <see cref="ReplicaHost.TakeTurnAsync"/>.</summary>
    public Task TakeTurnAsync() => _member.Host.TakeTurnAsync();

    internal ReplicaHost Host => _member.Host;

    /// <summary>A new lease's time begins at the next sweep. This begins it now, for a test that is about to move the clock.</summary>
    internal void StartLeases() => Member.Lessor.TakeExpired(Host.Clock.NowNs, max: 0, []);

    /// <summary>Closes the connections from a member; it may connect again where <see cref="ServerOptions.Hears"/> lets it.</summary>
    internal void Disconnect(MemberId member) => _member.Host.Disconnect(member);

    /// <summary>A recent view of the member.</summary>
    public MemberStatus Status => _member.Host.Status;

    /// <summary>Where clients are served, with the real ports when 0 was asked for.</summary>
    public IReadOnlyList<string> ClientAddresses => [.. _member.Web.Urls];

    /// <summary>
    /// Starts a member. The only voter of a cluster leads and is <see cref="Published"/> when this returns, unless it has failed, its state is damaged, or that
    /// takes longer than the request timeout.
    /// </summary>
    /// <param name="options">How to run it.</param>
    /// <param name="loggers">For what an operator should know.</param>
    /// <param name="cancellationToken">Cancels the wait for a running cluster that the member joins. Later it only ends a lone voter's wait for its
    /// election, and the running member is returned.</param>
    /// <exception cref="ServerStartException">It cannot start as asked; the message says why and what to do.</exception>
    public static async Task<VecheServer> StartAsync(ServerOptions options, ILoggerFactory loggers, CancellationToken cancellationToken = default)
    {
        VecheServer server = await BeginAsync(options, loggers, cancellationToken).ConfigureAwait(false);
        await server.WaitIfAloneAsync(cancellationToken).ConfigureAwait(false);
        return server;
    }

    /// <summary>The first half of <see cref="StartAsync"/>. On a manual clock, the caller needs the member to make it campaign.</summary>
    internal static async Task<VecheServer> BeginAsync(ServerOptions options, ILoggerFactory loggers, CancellationToken cancellationToken) =>
        new(await ServerStart.RunAsync(options, loggers, cancellationToken).ConfigureAwait(false));

    /// <summary>The second half.</summary>
    internal Task WaitIfAloneAsync(CancellationToken cancellationToken) => LoneVoter.WaitAsync(Host, Published, Member.Options.RequestTimeoutMs, cancellationToken);

    /// <summary>Stops: hands leadership over, lets requests in flight end, closes everything.</summary>
    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _stopped, 1) != 0)
        {
            return;
        }

        _member.Log.Stopping();

        // Nothing new is taken before anything is ended, and leadership goes while clients are still served: their next requests find the new leader.
        ClientsClosing clients = _member.Web.Services.GetRequiredService<ClientsClosing>();
        await clients.TakeNothingNewAsync(_member.Web).ConfigureAwait(false);
        if (_member.Host.Status.Configuration.Voters.Any(_member.Host.IsConnected))
        {
            await _member.Host.HandOverAsync(cancellationToken).ConfigureAwait(false);
        }

        await _member.Stop.CancelAsync().ConfigureAwait(false);
        await clients.EndAsync(cancellationToken).ConfigureAwait(false);
        _member.Host.EndWaits();
        await _member.Parts.DisposeAsync().ConfigureAwait(false);
        _member.Store.Dispose();
        _member.Stop.Dispose();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);
}
