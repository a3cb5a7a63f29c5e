using System.Runtime.ExceptionServices;
using System.Text.RegularExpressions;
using Microsoft.Data.Sqlite;
using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding.Sqlite;

/// <summary>The database as handlers and reads see it.</summary>
public abstract partial class SqliteStateMachine
{
    /// <summary>The innermost read of this thread.</summary>
    [ThreadStatic]
    private static PinnedRead? _read;

    /// <summary>For a test that calls the state machine without a member.</summary>
    private LentConnection? _outside;

    /// <summary>A read may catch the error, or get it wrapped.</summary>
    static SqliteStateMachine() => AppDomain.CurrentDomain.FirstChanceException += NoteErrorOfRead;

    internal WalLimit Wal => _readers.Wal;

    internal sealed override int? PinnedVersion => OwnRead?.Version;

    /// <summary>
    /// The open connection of the handler, migration or read that is running, for ADO.NET or EF Core. A read's is read-only, and sees one state throughout. Do
    /// not keep it, or pass it to another thread. Closing it has no effect, and a transaction on it is a savepoint.
    /// </summary>
    protected SqliteConnection Database => Current;

    private LentConnection Current => _writer.Connection.IsLentHere ? _writer.Connection : OwnRead?.Connection ?? Outside();

    private PinnedRead? OwnRead
    {
        get
        {
            PinnedRead? read = _read;
            while (read is not null && read.Owner != this)
            {
                read = read.Outer;
            }

            return read;
        }
    }

    /// <summary>Runs statements on <see cref="Database"/>, and returns how many rows they have changed.</summary>
    /// <param name="sql">Refers to the values as <c>$1</c>, <c>$2</c> and so on. Up to 256 texts stay prepared.</param>
    /// <param name="values">Of the types that Microsoft.Data.Sqlite binds, or null.</param>
    protected int Execute(string sql, params ReadOnlySpan<object?> values) => Current.Run(sql, values, static command =>
    {
        using SqliteDataReader reader = command.ExecuteReader();
        LentConnection.Finish(reader);
        return reader.RecordsAffected;
    });

    /// <summary>Returns the first value of a query; the type's default for NULL or no row.</summary>
    /// <inheritdoc cref="Execute"/>
    protected T? Scalar<T>(string sql, params ReadOnlySpan<object?> values) => Current.Run(sql, values, LentConnection.FirstValue<T>);

    /// <summary>Returns all rows of a query.</summary>
    /// <param name="sql">As in <see cref="Execute"/>.</param>
    /// <param name="map">Copies the current row.</param>
    /// <param name="values">As in <see cref="Execute"/>.</param>
    protected IReadOnlyList<T> Query<T>(string sql, Func<SqliteDataReader, T> map, params ReadOnlySpan<object?> values) => Current.Query(sql, map, values);

    /// <summary>
    /// Registers functions and collations on each new connection, for handlers and reads alike. They must be deterministic. It first runs before the body of
    /// your constructor, and later on any thread.
    /// </summary>
    protected virtual void ConfigureConnection(SqliteConnection connection)
    {
    }

    internal sealed override bool IsRepairedAfterGap => true;

    /// <summary>A read within a read would wait for itself.</summary>
    internal sealed override void BeforeRead()
    {
        if (Wal.IsExceeded && OwnRead is null && Damage is null && !IsBroken)
        {
            Wal.Enforce(() => WhileCommitted(TruncateWal));
        }
    }

    internal sealed override IDisposable PinForRead()
    {
        // The host learns of damage only at its next sweep.
        if (Damage is { } damage)
        {
            throw new RefusedException(RefusalReason.StateDiffers, $"this member serves nothing: {damage}");
        }

        _read = WhileCommitted(() => new PinnedRead(this, _readers.Take(), Active?.Version ?? 1, _read));
        _read.Connection.Lend();
        return _read;
    }

    private static void NoteErrorOfRead(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (thrown.Exception is SqliteException error)
        {
            _read?.Connection.OnError?.Invoke(error);
        }
    }

    private void Configure(SqliteConnection connection)
    {
        // As EF Core defines it. Otherwise a connection would have it only after a DbContext has used it.
        connection.CreateFunction(
            "regexp",
            static (string? pattern, string? input) => pattern is null || input is null ? (bool?)null : Regex.IsMatch(input, pattern, default, TimeSpan.FromSeconds(1)),
            isDeterministic: true);
        ConfigureConnection(connection);
    }

    /// <summary>A handler may be waiting for this thread, and holds the lock.</summary>
    private LentConnection Outside() => _writer.Connection.IsLent
        ? throw new InvalidOperationException("The database is for the thread of a handler or a read. Use no await, task or lazy query there.")
        : WhileCommitted(LendOutside);

    private LentConnection LendOutside()
    {
        _outside ??= new LentConnection(_writer.Connection.DataSource, SqliteOpenMode.ReadOnly, Configure);
        _outside.Lend();
        return _outside;
    }

    private sealed record PinnedRead(SqliteStateMachine Owner, LentConnection Connection, int Version, PinnedRead? Outer) : IDisposable
    {
        /// <summary>EF Core's collation of decimals parses in the current culture.</summary>
        private readonly InvariantCultureScope _culture = InvariantCultureScope.Enter();

        public void Dispose()
        {
            _culture.Dispose();
            _read = Outer;
            Owner._readers.Return(Connection);
        }
    }
}
