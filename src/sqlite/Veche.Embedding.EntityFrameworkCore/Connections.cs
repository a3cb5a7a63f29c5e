using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>Finds the replicated database behind EF Core's objects.</summary>
internal static class Connections
{
    /// <summary>Null while the connection is closed.</summary>
    public static DatabaseHandle? Replicated(this DbConnection? connection) => VfsFiles.DatabaseOf(connection as SqliteConnection);

    /// <summary>By the context, because a transaction forgets its connection when it ends.</summary>
    public static DatabaseHandle? Replicated(this DbContextEventData data) => data.Context?.Database.GetDbConnection().Replicated();

    public static bool IsInTransaction(this DbConnection connection) =>
        connection is SqliteConnection { Handle: { } handle } && SQLitePCL.raw.sqlite3_get_autocommit(handle) == 0;
}
