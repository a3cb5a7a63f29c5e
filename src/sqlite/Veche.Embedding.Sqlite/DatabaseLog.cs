using Microsoft.Extensions.Logging;

namespace Veche.Embedding.Sqlite;

/// <summary>Log messages about a replicated database, with stable event ids. None has SQL or data.</summary>
internal static partial class DatabaseLog
{
    [LoggerMessage(
        EventId = 790, Level = LogLevel.Warning, Message = "'{Name}' is watched, but is no table of the database. Every commit counts as its change")]
    public static partial void NoSuchTable(this ILogger logger, string name);

    [LoggerMessage(EventId = 791, Level = LogLevel.Warning, Message = "every commit counts as a change of all watched tables for now: {Reason}")]
    public static partial void ChangesNotTold(this ILogger logger, string reason);

    [LoggerMessage(EventId = 792, Level = LogLevel.Error, Message = "a callback of a table's change token threw")]
    public static partial void ChangeCallbackFailed(this ILogger logger, Exception exception);

    [LoggerMessage(EventId = 794, Level = LogLevel.Warning, Message = "the data protection keys were not loaded at the start: {Reason}")]
    public static partial void KeysNotLoaded(this ILogger logger, string reason);

    [LoggerMessage(EventId = 795, Level = LogLevel.Error, Message = "the database '{Name}' cannot be opened: {Reason}")]
    public static partial void CannotOpen(this ILogger logger, string name, string reason);

    [LoggerMessage(EventId = 793, Level = LogLevel.Information, Message = "no directory could be made at '{Path}' to keep other programs from creating a local database there: {Reason}")]
    public static partial void CannotBlock(this ILogger logger, string path, string reason);

    [LoggerMessage(EventId = 796, Level = LogLevel.Warning, Message = "{Finding}")]
    public static partial void WriterIsSlow(this ILogger logger, string finding);

    [LoggerMessage(EventId = 797, Level = LogLevel.Warning, Message = "SQLite error {Code}: {Reason}")]
    public static partial void CallFailed(this ILogger logger, int code, string reason);

    [LoggerMessage(EventId = 798, Level = LogLevel.Warning, Message = "a migration, an import or exclusive work keeps waiting: {Reason}")]
    public static partial void KeepsWaiting(this ILogger logger, string reason);

    [LoggerMessage(EventId = 799, Level = LogLevel.Warning, Message = "erased data and free pages stay in this member's files for now: {Reason}")]
    public static partial void NotReclaimed(this ILogger logger, string reason);
}
