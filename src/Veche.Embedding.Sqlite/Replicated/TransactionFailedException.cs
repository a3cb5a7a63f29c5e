using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Veche.Embedding.Sqlite;

/// <summary>A transaction on a replicated database had no effect and will have none, so it is safe to run it again.</summary>
/// <param name="message">The cause.</param>
public sealed class TransactionFailedException(string message) : SqliteException(message, raw.SQLITE_IOERR, Code)
{
    /// <summary>
    /// Its <see cref="SqliteException.SqliteExtendedErrorCode"/>. See <see cref="ReplicatedSqliteConnection"/> for where only that is thrown.
    /// </summary>
    public const int Code = raw.SQLITE_IOERR | (200 << 8);

    /// <summary>Always true.</summary>
    public override bool IsTransient => true;

    internal static TransactionFailedException Because(string reason) => new($"The transaction had no effect: {reason.TrimEnd('.')}.");
}
