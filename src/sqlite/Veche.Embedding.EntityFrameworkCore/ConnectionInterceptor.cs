using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>Refuses a connection that would silently use a local file, and returns none to the pool with a turn.</summary>
internal sealed class ConnectionInterceptor(bool allowsLocalFiles) : DbConnectionInterceptor
{
    public override void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData)
    {
        if (connection.Replicated() is { } database)
        {
            database.DiscardAbandoned((SqliteConnection)connection);
        }
        else if (!allowsLocalFiles && !IsInMemory(connection))
        {
            string path = connection.DataSource;
            connection.Close();
            throw new InvalidOperationException(
                $"{eventData.Context?.GetType().Name} is registered as replicated, but opens the local file '{path}'. Give AddReplicatedSqlite its Data Source.");
        }
    }

    public override Task ConnectionOpenedAsync(DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken)
    {
        ConnectionOpened(connection, eventData);
        return Task.CompletedTask;
    }

    public override InterceptionResult ConnectionClosing(DbConnection connection, ConnectionEventData eventData, InterceptionResult result)
    {
        connection.Replicated()?.DiscardAbandoned((SqliteConnection)connection);
        connection.Replicated()?.EndCall();
        return result;
    }

    public override ValueTask<InterceptionResult> ConnectionClosingAsync(DbConnection connection, ConnectionEventData eventData, InterceptionResult result) =>
        new(ConnectionClosing(connection, eventData, result));

    public override InterceptionResult ConnectionDisposing(DbConnection connection, ConnectionEventData eventData, InterceptionResult result) =>
        ConnectionClosing(connection, eventData, result);

    public override ValueTask<InterceptionResult> ConnectionDisposingAsync(DbConnection connection, ConnectionEventData eventData, InterceptionResult result) =>
        new(ConnectionClosing(connection, eventData, result));

    /// <summary>Tests ask for that. A missing Data Source gives a database without a file too, but by mistake.</summary>
    private static bool IsInMemory(DbConnection connection) =>
        connection.DataSource.Length == 0 && new SqliteConnectionStringBuilder(connection.ConnectionString).DataSource.Length > 0;
}
