using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// A commit on a replicated database was not confirmed. It may have taken effect, or may still do so until the next write transaction commits.
/// </summary>
/// <param name="message">The cause.</param>
public sealed class CommitUnknownException(string message) : SqliteException(message, raw.SQLITE_IOERR, Code)
{
    /// <inheritdoc cref="TransactionFailedException.Code"/>
    public const int Code = raw.SQLITE_IOERR | (201 << 8);
}
