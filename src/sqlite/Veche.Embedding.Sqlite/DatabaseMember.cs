using System.Diagnostics.Metrics;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using Veche.Embedding.Sqlite.Changes;
using Veche.Hosting;
using Veche.Pages;

namespace Veche.Embedding.Sqlite;

/// <summary>The running member, as connections use it. Thread-safe.</summary>
internal sealed class DatabaseMember : IDisposable
{
    private readonly Meter _meter = new(ReplicaTelemetry.MeterName);
    private readonly CancellationTokenSource _stopped = new();

    public DatabaseMember(ReplicaService<ReplicatedSqlite> replica, ReplicatedSqliteOptions options, ILogger log)
    {
        (Host, Store, Options, Log) = ((ReplicaHost)replica.Host, replica.StateMachine.Store, options, log);
        (Replica, Changes) = (replica, new ChangeTracker(this));
        Writes = new WriteRunner(this, () => replica.HasCaughtUp);
        _ = new Reclaimer(this).RunAsync(_stopped.Token);
        Gauge("veche.replica.database.size", "By", "The size of the database.", static state => state.Length);
        Gauge("veche.replica.database.writer", "1", "The member with the write turn; 0 for none.", static state => (long)(state.Holder?.Member.Value ?? 0));

        void Gauge(string name, string unit, string description, Func<PageState, long> value) => _meter.CreateObservableGauge(
            name, () => new Measurement<long>(value(Store.State), new KeyValuePair<string, object?>("veche.replica", string.Empty)), unit, description);
    }

    public ReplicaService<ReplicatedSqlite> Replica { get; }

    public ReplicaHost Host { get; }

    /// <summary>The registered one.</summary>
    public required string Path { get; init; }

    /// <inheritdoc cref="TestApplication.IsUnderTest"/>
    public required bool IsUnderTest { get; init; }

    public ChangeTracker Changes { get; }

    public PageStore Store { get; }

    public ReplicatedSqliteOptions Options { get; }

    public ILogger Log { get; }

    public WriteRunner Writes { get; }

    /// <summary>Held for a <see cref="KeptTurn"/>, so that those of one process take turns too.</summary>
    public SemaphoreSlim Setup { get; } = new(1);

    /// <summary>A place for each operator's script that may run.</summary>
    public SemaphoreSlim Scripts { get; } = new(Sqlite.Scripts.ScriptRunner.MaxAtOnce);

    /// <summary>Why the member will never serve again; null while it runs.</summary>
    public string? End => Host.Failure is { } failure ? $"the member has stopped itself: {failure.Message}" : Host.IsStopped ? "the member has stopped" : null;

    /// <summary>Why the state must not be used now; null when it may.</summary>
    public string? Obstacle => End ?? Store.Damage ?? Host.Agreement.Differs;

    /// <summary>The committed file as this member has it.</summary>
    public FileView OpenView() => Obstacle is { } obstacle ? throw TransactionFailedException.Because(obstacle) : new FileView(Store, Store.Pin());

    /// <summary>Opens a connection of Veche's own, which no application's code has changed.</summary>
    public SqliteConnection Connect(string vfs, SqliteOpenMode mode)
    {
        var connection = new SqliteConnection($"{new SqliteConnectionStringBuilder { DataSource = Path, Vfs = vfs, Mode = mode, Pooling = false }}");
        connection.Open();
        return connection;
    }

    public async ValueTask ReadBarrierAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Host.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException)
        {
            throw TransactionFailedException.Because(exception.Message);
        }
    }

    /// <summary>The engine's own thread ends this wait. A continuation on the pool would never run when all of its threads are waiting here.</summary>
    public void ReadBarrier()
    {
        SynchronizationContext? outer = SynchronizationContext.Current;
        var done = new TaskCompletionSource();
        ValueTask<long> barrier = Host.ReadBarrierAsync();
        SynchronizationContext.SetSynchronizationContext(InlineContext.Instance);
        barrier.GetAwaiter().UnsafeOnCompleted(done.SetResult);
        SynchronizationContext.SetSynchronizationContext(outer);
        done.Task.Wait();
        barrier.GetAwaiter().GetResult();
    }

    public void Dispose()
    {
        _stopped.Cancel();
        _stopped.Dispose();
        Changes.Dispose();
        Writes.Dispose();
        _meter.Dispose();
    }

    private sealed class InlineContext : SynchronizationContext
    {
        public static InlineContext Instance { get; } = new();

        public override void Post(SendOrPostCallback d, object? state) => d(state);
    }
}
