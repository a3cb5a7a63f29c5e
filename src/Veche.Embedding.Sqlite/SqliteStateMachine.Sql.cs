using Microsoft.Data.Sqlite;

namespace Veche.Embedding.Sqlite;

/// <summary>The database as handlers and reads see it.</summary>
public abstract partial class SqliteStateMachine
{
    /// <summary>The innermost read of this thread.</summary>
    [ThreadStatic]
    private static PinnedRead? _read;

    /// <summary>For a test that calls the state machine without a member.</summary>
    private LentConnection? _outside;

    internal sealed override int? PinnedVersion => OwnRead?.Version;

    /// <summary>
    /// The open connection of the handler, migration or read that is running, for ADO.NET or EF Core. A read's is read-only, and sees one state throughout. Do
    /// not keep it, or pass it to another thread. Closing it has no effect, and a transaction on it is a savepoint.
    /// </summary>
    protected SqliteConnection Database => Current;

    private LentConnection Current => _writer.Connection.IsLentHere ? _writer.Connection : OwnRead?.Connection ?? WhileCommitted(LendOutside);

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

    internal sealed override IDisposable PinForRead()
    {
        _read = WhileCommitted(() => new PinnedRead(this, _readers.Take(), Active?.Version ?? 1, _read));
        _read.Connection.Lend();
        return _read;
    }

    private LentConnection LendOutside()
    {
        _outside ??= new LentConnection(_writer.Connection.DataSource, SqliteOpenMode.ReadOnly);
        _outside.Lend();
        return _outside;
    }

    private sealed record PinnedRead(SqliteStateMachine Owner, LentConnection Connection, int Version, PinnedRead? Outer) : IDisposable
    {
        public void Dispose()
        {
            _read = Outer;
            Owner._readers.Return(Connection);
        }
    }
}
