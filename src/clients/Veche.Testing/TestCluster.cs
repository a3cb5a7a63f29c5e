using Veche.Client;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Testing;

/// <summary>
/// A cluster in this process, for tests. Its members are real ones, with real sockets on loopback, and keep their data in memory. Clusters of any number of
/// processes run side by side: each process has ports of its own.
/// </summary>
public sealed class TestCluster : IAsyncDisposable
{
    /// <summary>How long to wait for what a cluster does within moments; longer, and something is wrong.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(5);

    /// <summary>A timeout that no test lives to see.</summary>
    private static readonly TimeSpan Never = TimeSpan.FromDays(1);

    private readonly Lazy<VecheClient> _client;
    private readonly Lazy<string> _directory = new(static () => System.IO.Directory.CreateTempSubdirectory("veche-").FullName);
    private readonly int[] _ports;
    private readonly int _founders;
    private int _disposed;

    /// <summary>Null without <see cref="TestClusterOptions.ManualTime"/>.</summary>
    private readonly Elections? _elections;

    /// <summary>Starts no member.</summary>
    internal TestCluster(TestClusterOptions options)
    {
        options.Validate();
        _founders = options.Members;
        int count = options.Members + options.Spares;
        _ports = TestPorts.Free(2 * count);
        static Uri UrlOf(int port, TlsFiles? tls) => new($"{(tls is null ? "http" : "https")}://127.0.0.1:{port}");
        (string Name, Uri Url)[] peers = [.. _ports[..count].Select((port, i) => ($"m{i + options.FirstNumber}", UrlOf(port, options.Tls.Peer)))];
        int timeout = (int)options.ElectionTimeout.TotalMilliseconds;
        try
        {
            Members = [.. peers.Select((peer, i) => new TestMember(this, options, new ServerOptions
            {
                Name = peer.Name,
                ListenClientUrls = [UrlOf(_ports[count + i], options.Tls.Client)],
                AdvertiseClientUrls = [UrlOf(_ports[count + i], options.Tls.Client)],
                ListenPeerUrls = [peer.Url],
                AdvertisePeerUrls = [peer.Url],
                InitialCluster = peers[..Math.Max(_founders, i + 1)],
                JoinExisting = i >= _founders,
                ElectionTimeoutMs = timeout,
                HeartbeatIntervalMs = timeout / 10,
                PeerTls = options.Tls.Peer,
                ClientTls = options.Tls.Client,
            }))];
        }
        catch
        {
            TestPorts.Return(_ports);
            throw;
        }

        Endpoints = [.. Members.Select(static member => member.Endpoint)];
        var client = new VecheClientOptions { Endpoints = Endpoints };
        _client = new Lazy<VecheClient>(() => new VecheClient(options.ManualTime ? WithoutDeadlines(client) : client));
        _elections = !options.ManualTime ? null : new Elections(
            () => Members.Select(static member => member.Reachable?.Host).OfType<ReplicaHost>(), () => Members.Any(static member => member.IsStopping));
    }

    /// <summary>All members, also those that are stopped.</summary>
    public IReadOnlyList<TestMember> Members { get; }

    /// <summary>Where clients reach the members, as <c>http://127.0.0.1:port</c>.</summary>
    public IReadOnlyList<string> Endpoints { get; }

    /// <summary>
    /// A client of all members with default settings, or without deadlines under <see cref="TestClusterOptions.ManualTime"/>. It is disposed with the cluster.
    /// </summary>
    public VecheClient Client => _client.Value;

    /// <summary>The member that a majority follows; null while there is none.</summary>
    public TestMember? Leader => Members.FirstOrDefault(Leads);

    /// <summary>For the members' data and other files of a test. It is deleted with the cluster.</summary>
    internal string Directory => _directory.Value;

    /// <summary>Starts a cluster, and returns when it has a leader, and all members serve and know each other's client URLs.</summary>
    /// <param name="members">How many, from 1 to 7. Three keep serving when one is stopped.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    public static Task<TestCluster> StartAsync(int members = 1, CancellationToken cancellationToken = default) =>
        StartAsync(new TestClusterOptions { Members = members }, cancellationToken);

    /// <summary>Starts a cluster, and returns when it has a leader, and all members serve and know each other's client URLs.</summary>
    /// <exception cref="ArgumentException">A setting is out of its range; the message says which.</exception>
    /// <exception cref="ServerStartException">A member cannot start; the message says why.</exception>
    public static async Task<TestCluster> StartAsync(TestClusterOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var cluster = new TestCluster(options);
        try
        {
            await cluster.FoundAsync(cancellationToken).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Returns when a majority has a leader.</summary>
    /// <exception cref="TimeoutException">No member leads after a minute.</exception>
    public async Task<TestMember> WaitForLeaderAsync(CancellationToken cancellationToken = default)
    {
        using Deadline limit = MemberClock.System.Limit(Patience);
        while (true)
        {
            if (Leader is { } leader)
            {
                return leader;
            }

            if (limit.IsCancellationRequested)
            {
                throw new TimeoutException($"no member leads: {this}. A majority must be running and connected.");
            }

            await Pause.ForAsync(LookEvery, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Shuts the leader down cleanly. It transfers its leadership first.</summary>
    /// <returns>The former leader, which can be started again.</returns>
    public async Task<TestMember> StopLeaderAsync(CancellationToken cancellationToken = default)
    {
        TestMember leader = await WaitForLeaderAsync(cancellationToken).ConfigureAwait(false);
        await leader.StopAsync().ConfigureAwait(false);
        return leader;
    }

    /// <summary>Stops the leader as <c>kill -9</c> would. The others then elect a new one.</summary>
    /// <returns>The former leader, which can be started again.</returns>
    public async Task<TestMember> KillLeaderAsync(CancellationToken cancellationToken = default)
    {
        TestMember leader = await WaitForLeaderAsync(cancellationToken).ConfigureAwait(false);
        await leader.KillAsync().ConfigureAwait(false);
        return leader;
    }

    /// <summary>The state of each member, for the message of a test that fails.</summary>
    public override string ToString() => string.Join(", ", Members);

    /// <summary>Reconnects all members that are cut off.</summary>
    public void Heal()
    {
        foreach (TestMember member in Members)
        {
            member.Heal();
        }
    }

    /// <summary>Kills all members and discards their data.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        await (_elections?.DisposeAsync() ?? default).ConfigureAwait(false);
        if (_client.IsValueCreated)
        {
            await _client.Value.DisposeAsync().ConfigureAwait(false);
        }

        await Task.WhenAll(Members.Select(static member => member.DisposeAsync())).ConfigureAwait(false);
        TestPorts.Return(_ports);
        if (_directory.IsValueCreated)
        {
            System.IO.Directory.Delete(Directory, recursive: true);
        }
    }

    internal static VecheClientOptions WithoutDeadlines(VecheClientOptions options) =>
        options with { Timeout = Never, AttemptTimeout = Never, ConnectTimeout = Never, PingTimeout = Never };

    internal bool IsCutOff(MemberId id) => Members.Any(member => member.Id == id && member.IsCutOff);

    private bool Leads(TestMember member) =>
        member.Status is { Role: Role.Leader, Term: long term, Configuration: var members }
        && members.HasCommitQuorum(id =>
            Members.Any(other => other.Id == id && other.Status is { } status && status.Term == term && status.Leader == member.Id));

    /// <summary>Starts the founders, and returns when they serve. The first asks for votes at once: an election timeout would be most of the start.</summary>
    internal async Task FoundAsync(CancellationToken cancellationToken = default)
    {
        TestMember[] founders = [.. Members.Take(_founders)];
        await Task.WhenAll(founders.Select(member => member.StartAsync(cancellationToken))).ConfigureAwait(false);
        Task ready = Task.WhenAll(founders.Select(static member => member.Server.Published));
        for (TimeSpan wait = LookEvery; !ready.IsCompleted; wait *= 2)
        {
            if (_elections is null && founders.All(static member => member.Server.Status.Leader.IsNone))
            {
                Members[0].Server.Host.Campaign();
            }

            await Task.WhenAny(ready, Pause.ForAsync(wait, cancellationToken)).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
        }

        await ready.ConfigureAwait(false);
        await WaitForLeaderAsync(cancellationToken).ConfigureAwait(false);

        // Each has written its name and URLs to the log. The end of the log falls back when a new leader drops an uncommitted entry.
        long LastIndex() => founders.Max(static member => member.Server.Status.LastIndex);
        long published = LastIndex();
        bool IsReady(MemberStatus status) => status.AppliedIndex >= Math.Min(published, LastIndex()) && !(_elections is not null && status.SendsClientsAway);
        while (!founders.All(member => IsReady(member.Server.Status)))
        {
            await Pause.ForAsync(LookEvery, cancellationToken).ConfigureAwait(false);
        }
    }
}
