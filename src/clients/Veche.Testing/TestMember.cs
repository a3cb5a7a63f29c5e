using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Testing;

/// <summary>
/// A member of a <see cref="TestCluster"/>. Its log is in memory and survives its restarts, as a disk survives a crash of the process.
/// </summary>
public sealed class TestMember
{
    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(15);

    private readonly TestCluster _cluster;
    private readonly FakeTimeProvider? _time;
    private readonly List<GrpcChannel> _channels = [];
    private volatile VecheServer? _server;
    private volatile bool _isCutOff;
    private volatile bool _isStopping;

    internal TestMember(TestCluster cluster, TestClusterOptions common, ServerOptions options)
    {
        _cluster = cluster;
        Loggers = common.Loggers;
        _time = common.ManualTime ? new FakeTimeProvider(DateTimeOffset.UtcNow) : null;
        options = common.OnDisk ? options with { DataDirectory = Path.Combine(cluster.Directory, options.Name) } : options with { Memory = true };

        // A leader takes two jumps of its clock in a row for a stall, and would hand over.
        options = common.Configure(_time is null ? options : options with { TimeProvider = _time, LeaderStallMs = 0 });
        Options = options with { MemoryDisk = common.OnDisk ? null : new Log.MemoryDisk(), Hears = other => !_isCutOff && !cluster.IsCutOff(other) };
        Id = ClusterIdentity.Of(options).Self;
        Endpoint = options.AdvertiseClientUrls[0].GetLeftPart(UriPartial.Authority);
    }

    /// <summary>Its name: m1, m2 and so on.</summary>
    public string Name => Options.Name;

    /// <summary>Its id in the cluster.</summary>
    public MemberId Id { get; private set; }

    /// <summary>Where clients reach it, as <c>http://127.0.0.1:port</c>. It stays the same across restarts.</summary>
    public string Endpoint { get; }

    /// <summary>True when the member was started, and the test has not stopped or killed it.</summary>
    public bool IsRunning => _server is not null;

    /// <summary>True while the member is partitioned from the others. Its clients still reach it.</summary>
    public bool IsCutOff => _isCutOff;

    /// <summary>The underlying server.</summary>
    /// <exception cref="InvalidOperationException">The member is stopped.</exception>
    public VecheServer Server => _server ?? throw new InvalidOperationException($"{Name} is stopped. Start it again with {nameof(StartAsync)}().");

    /// <summary>What it starts with.</summary>
    internal ServerOptions Options { get; set; }

    /// <summary>Where it logs from its next start on.</summary>
    internal ILoggerFactory Loggers { get; set; }

    /// <summary>Where other members reach it.</summary>
    internal string PeerUrl => Options.AdvertisePeerUrls[0].GetLeftPart(UriPartial.Authority);

    /// <summary>Null while it is stopped.</summary>
    internal MemberStatus? Status => _server?.Status;

    /// <summary>The member itself while it takes part in its cluster, otherwise null.</summary>
    internal VecheServer? Reachable => !_isCutOff && _server is { Host: { Failure: null, IsStopped: false } } server ? server : null;

    internal bool IsStopping => _isStopping;

    /// <summary>Starts the stopped member from its log. It catches up in the background. The only member of a cluster leads when this returns.</summary>
    /// <exception cref="InvalidOperationException">The member is already running.</exception>
    public Task StartAsync(CancellationToken cancellationToken = default) => StartAsync(static options => options, cancellationToken);

    /// <summary>
    /// Moves its clock forward, and no other member's. Leases expire by the leader's clock, and a request times out by that of the member that was asked.
    /// A leader that reaches a majority remains the leader.
    /// </summary>
    /// <exception cref="InvalidOperationException">The cluster has no <see cref="TestClusterOptions.ManualTime"/>, or the member is stopped.</exception>
    public async Task AdvanceAsync(TimeSpan time)
    {
        FakeTimeProvider clock = _time ?? throw new InvalidOperationException($"{Name} has the system's clock. Set {nameof(TestClusterOptions.ManualTime)}.");
        VecheServer server = Server;
        if (Reachable?.Status is { Role: Role.Leader, Configuration: var members }
            && members.HasCommitQuorum(id => _cluster.Members.Any(other => other.Reachable?.MemberId == id)))
        {
            // It steps down unless a quorum has answered since the last jump. A confirmed read is such an answer.
            await ((Task)server.Host.ReadBarrierAsync().AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        server.StartLeases();
        clock.Advance(time);

        // The first may be ended by a turn that had begun already.
        await Task.WhenAny(server.TakeTurnAsync(), server.Failure).ConfigureAwait(false);
        await Task.WhenAny(server.TakeTurnAsync(), server.Failure).ConfigureAwait(false);
    }

    /// <summary>Shuts the member down cleanly: a leader transfers its leadership, and calls in flight may finish. Does nothing when it is stopped.</summary>
    public Task StopAsync() => StopAsync(CancellationToken.None);

    /// <summary>
    /// Stops the member as <c>kill -9</c> would: its connections close, and calls in flight get no response. Does nothing when it is stopped.
    /// </summary>
    public async Task KillAsync()
    {
        bool wasCutOff = _isCutOff;
        CutOff();
        await StopAsync(new CancellationToken(canceled: true)).ConfigureAwait(false);
        _isCutOff = wasCutOff;
    }

    /// <summary>Partitions the member from the others.</summary>
    public void CutOff()
    {
        _isCutOff = true;
        foreach (TestMember other in _cluster.Members.Where(other => other != this))
        {
            other._server?.Disconnect(Id);
            _server?.Disconnect(other.Id);
        }
    }

    /// <summary>Ends its partition. The members reconnect within a second.</summary>
    public void Heal() => _isCutOff = false;

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Name} ({Status?.Role.ToString().ToLowerInvariant() ?? "stopped"}{(IsCutOff ? ", cut off" : string.Empty)})";

    /// <summary>Starts it with other settings, this time only.</summary>
    internal async Task<VecheServer> StartAsync(Func<ServerOptions, ServerOptions> change, CancellationToken cancellationToken = default)
    {
        if (_server is not null)
        {
            throw new InvalidOperationException($"{Name} runs already.");
        }

        ServerOptions options = change(Options);
        VecheServer server = await VecheServer.BeginAsync(options, Loggers, cancellationToken).ConfigureAwait(false);
        Id = server.MemberId;
        _server = server;
        await server.WaitIfAloneAsync(cancellationToken).ConfigureAwait(false);
        return server;
    }

    /// <summary>A new connection to it without TLS, which is closed with the cluster.</summary>
    internal GrpcChannel Connect()
    {
        var channel = GrpcChannel.ForAddress(Endpoint, new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler { UseProxy = false, EnableMultipleHttp2Connections = true },
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
        });
        lock (_channels)
        {
            _channels.Add(channel);
        }

        return channel;
    }

    internal bool IsConnected(TestMember other) => _server?.Host.IsConnected(other.Id) == true;

    internal Task HandOverAsync(TestMember to) => Server.Host.TransferLeadershipAsync(to.Id);

    internal Task DisposeAsync()
    {
        _channels.ForEach(static channel => channel.Dispose());
        return KillAsync();
    }

    private async Task StopAsync(CancellationToken hurry)
    {
        _isStopping = true;
        if (Interlocked.Exchange(ref _server, null) is { } server)
        {
            // A leader that cannot hand over gives up by its clock, and so does an archive whose storage hangs.
            Task stopping = server.StopAsync(hurry);
            while (_time is not null && await Task.WhenAny(stopping, Pause.ForAsync(StopTime, CancellationToken.None)).ConfigureAwait(false) != stopping)
            {
                _time.Advance(StopTime);
            }

            await stopping.ConfigureAwait(false);
        }

        _isStopping = false;
    }
}
