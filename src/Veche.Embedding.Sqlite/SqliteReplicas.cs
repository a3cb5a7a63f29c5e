using Veche.Hosting;
using Veche.Hosting.Threads;

namespace Veche.Embedding.Sqlite;

/// <summary>What an operator can do with a member's SQLite database.</summary>
public static class SqliteReplicas
{
    /// <summary>
    /// Starts a new cluster from an ordinary SQLite file. As for a restore, call it at each of the first members with the same file and an empty directory,
    /// before the application starts. The file is only read. It must have the schema of one of the versions, and the later migrations then run on it.
    /// </summary>
    /// <exception cref="InvalidOperationException">The member runs, has data, or is set to join.</exception>
    /// <exception cref="InvalidDataException">The file has another schema, or violates a foreign key.</exception>
    /// <exception cref="IOException">The file is missing or damaged.</exception>
    public static Task ImportDatabaseAsync<TStateMachine>(this IReplica<TStateMachine> replica, string path, CancellationToken cancellationToken = default)
        where TStateMachine : SqliteStateMachine
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        SqliteStateMachine state = StateOf(replica);
        return state.Applied.Index > 0
            ? throw new InvalidOperationException($"{typeof(TStateMachine).Name} holds a state already. Import into an empty directory.")
            : LongWork.RunAsync(() => state.WithBackupOf(path, backup => replica.RestoreAsync(backup, cancellationToken).GetAwaiter().GetResult(), cancellationToken));
    }

    /// <summary>Writes an ordinary SQLite file with every command that was acknowledged before the call, and none of the engine's tables. Commands go on.</summary>
    /// <exception cref="RefusedException">No leader confirmed that this member is up to date, or its state is being replaced.</exception>
    /// <exception cref="IOException">The database is damaged, or could not be copied.</exception>
    public static async Task ExportDatabaseAsync<TStateMachine>(this IReplica<TStateMachine> replica, Stream destination, CancellationToken cancellationToken = default)
        where TStateMachine : SqliteStateMachine
    {
        ArgumentNullException.ThrowIfNull(destination);
        SqliteStateMachine state = StateOf(replica);
        await replica.Host.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
        await LongWork.RunAsync(() => state.Export(destination, cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>
    /// Rewrites this member's database without its free pages and deleted rows, as <c>VACUUM</c> does. Its commands and new reads wait meanwhile, so compact
    /// one member at a time. It needs free space for twice the result.
    /// </summary>
    /// <inheritdoc cref="ExportDatabaseAsync" path="/exception"/>
    public static async Task CompactAsync<TStateMachine>(this IReplica<TStateMachine> replica, CancellationToken cancellationToken = default)
        where TStateMachine : SqliteStateMachine
    {
        SqliteStateMachine state = StateOf(replica);
        await replica.Host.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
        await LongWork.RunAsync(() => state.Compact(cancellationToken)).ConfigureAwait(false);
    }

    private static SqliteStateMachine StateOf<TStateMachine>(IReplica<TStateMachine> replica)
        where TStateMachine : SqliteStateMachine => (replica as ReplicaService<TStateMachine>)?.Typed as SqliteStateMachine
        ?? throw new ArgumentException("Pass the replica that AddReplica has registered.", nameof(replica));
}
