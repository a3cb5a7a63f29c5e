using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Veche.Hosting;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Testing;

namespace Veche.Embedding.Testing;

/// <summary>
/// A member of a <see cref="ReplicaCluster{TStateMachine}"/>: an application of its own, with a host and services. Its log and snapshots are in memory, and
/// survive its restarts as a disk would.
/// </summary>
/// <typeparam name="TStateMachine">The replicated state machine.</typeparam>
public sealed class ReplicaMember<TStateMachine>
    where TStateMachine : class, IStateMachine
{
    private const int LogSegmentBytes = 256 << 10;

    private readonly ReplicaCluster<TStateMachine> _cluster;
    private readonly MemoryDisk _disk = new();
    private readonly bool _joins;
    private volatile Application? _application;
    private volatile bool _isDying;

    internal ReplicaMember(ReplicaCluster<TStateMachine> cluster, MemberId id, bool joins)
    {
        _cluster = cluster;
        _joins = joins;
        Id = id;
    }

    /// <summary>Its id in the cluster, from 1.</summary>
    public MemberId Id { get; }

    /// <summary>True when the member was started, and the test has not stopped or killed it.</summary>
    public bool IsRunning => _application is not null;

    /// <summary>The member's replica, for proposals and reads. Each start creates a new one.</summary>
    /// <exception cref="InvalidOperationException">The member is stopped.</exception>
    public IReplica<TStateMachine> Replica => Running.Replica;

    /// <summary>The application's services. Each start has new ones.</summary>
    /// <exception cref="InvalidOperationException">The member is stopped.</exception>
    public IServiceProvider Services => Running.Host.Services;

    internal string Address { get; } = $"127.0.0.1:{TestPorts.Free()}";

    internal string Name => $"m{Id.Value}";

    /// <summary>Null while it is stopped.</summary>
    internal ReplicaHost? Host => (ReplicaHost?)_application?.Replica.Host;

    internal bool IsDying => _isDying;

    private Application Running => _application ?? throw new InvalidOperationException($"{Name} is stopped. Start it again with {nameof(StartAsync)}().");

    /// <summary>Starts the stopped member, with a new state machine that recovers from its snapshot and log. It catches up in the background.</summary>
    /// <exception cref="InvalidOperationException">The member is already running.</exception>
    /// <exception cref="ObjectDisposedException">The cluster is disposed.</exception>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(_cluster.IsDisposed, _cluster);
        if (IsRunning)
        {
            throw new InvalidOperationException($"{Name} is running already.");
        }

        _isDying = false;
        IHost host = Build();
        try
        {
            await host.StartAsync(cancellationToken).ConfigureAwait(false);
            _application = new Application(host, host.Services.GetRequiredService<IReplica<TStateMachine>>());
        }
        catch
        {
            await ((IAsyncDisposable)host).DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Shuts the member down cleanly: hosted services stop, and a leader transfers its leadership. Does nothing when it is stopped.</summary>
    public async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _application, null) is { Host: var host })
        {
            await using (((IAsyncDisposable)host).ConfigureAwait(false))
            {
                await host.StopAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Crashes the member: it sends nothing more, proposals in flight end with an unknown outcome, and services are disposed without being stopped. Does
    /// nothing when it is stopped.
    /// </summary>
    public async Task KillAsync()
    {
        _isDying = true;
        _cluster.CloseCutConnections();
        if (Interlocked.Exchange(ref _application, null) is { Host: var host })
        {
            await ((IAsyncDisposable)host).DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Kills the member and starts it again.</summary>
    public async Task RestartAsync(CancellationToken cancellationToken = default)
    {
        await KillAsync().ConfigureAwait(false);
        await StartAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The member's name and state, such as <c>m2 (follower, applied 17)</c>.</summary>
    public override string ToString() => Host switch
    {
        null => $"{Name} (stopped)",
        { Failure: { } failure } => $"{Name} (failed: {failure.Message})",
        { Status: var status } => $"{Name} ({status.Role.ToString().ToLowerInvariant()}, applied {status.AppliedIndex})",
    };

    private IHost Build()
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(
            new HostApplicationBuilderSettings { ContentRootPath = _cluster.Directory.CreateSubdirectory(Name).FullName });
        builder.Configuration["Replica:Id"] = Id.Value.ToString(CultureInfo.InvariantCulture);
        builder.Services.AddSingleton<IHostLifetime, TestLifetime>();
        builder.Services.AddSingleton(new StateDirectory(Path.Combine(builder.Environment.ContentRootPath, "state")));
        builder.Services.AddReplica<TStateMachine>(settings =>
        {
            settings.ClusterId = _cluster.ClusterId;
            settings.Members = _cluster.AddressesFor(this, _joins);
            settings.Join = _joins;
            settings.InMemory = true;
            settings.ElectionTimeout = _cluster.Options.ElectionTimeout;
            settings.Change(options => options with
            {
                MemoryDisk = _disk,
                LogSegmentBytes = LogSegmentBytes,
                SnapshotEntries = _cluster.Options.SnapshotEntries,
                TrailingEntries = 0,
                Hears = other => _cluster.AreConnected(Id, other),
            });
        });
        _cluster.Options.Configure(builder);
        return builder.Build();
    }

    private sealed record Application(IHost Host, IReplica<TStateMachine> Replica);

    /// <summary>The default lifetime would take over Ctrl-C and SIGTERM from the test runner.</summary>
    private sealed class TestLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
