using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Pages;

namespace Veche.Embedding.Sqlite;

/// <summary>A transaction on a replicated database had no effect and will have none, so it is safe to run it again.</summary>
/// <param name="message">The cause.</param>
public sealed class TransactionFailedException(string message) : SqliteException(message, raw.SQLITE_IOERR, Code)
{
    /// <summary>Its <see cref="SqliteException.SqliteExtendedErrorCode"/>.</summary>
    public const int Code = raw.SQLITE_IOERR | (200 << 8);

    /// <summary>Always true.</summary>
    public override bool IsTransient => true;

    /// <summary>Another attempt is likely to succeed at once.</summary>
    internal bool IsTurnLost { get; private init; }

    internal static TransactionFailedException Because(string reason) => Because(new WriteFailure(reason));

    internal static TransactionFailedException Because(WriteFailure failure) =>
        new($"The transaction had no effect: {failure.Reason.TrimEnd('.')}.") { IsTurnLost = failure.Kind == FailureKind.TurnLost };
}
