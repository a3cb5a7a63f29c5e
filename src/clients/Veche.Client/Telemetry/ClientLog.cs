using Microsoft.Extensions.Logging;

namespace Veche.Client.Telemetry;

/// <summary>The client's log messages.</summary>
internal sealed partial class ClientLog(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("Veche.Client");

    [LoggerMessage(1, LogLevel.Debug, "Retrying '{operation}' after a failed attempt: {reason}")]
    public partial void Repeats(string operation, string reason);

    [LoggerMessage(2, LogLevel.Warning, "The circuit breaker for {member} is open for {duration}: too many calls to it failed.")]
    public partial void LeavesAlone(string member, TimeSpan duration);

    [LoggerMessage(3, LogLevel.Information, "{member} responds again.")]
    public partial void AnswersAgain(string member);

    [LoggerMessage(4, LogLevel.Warning, "Lease {lease} is lost. Another process may acquire the locks that it held.")]
    public partial void LeaseIsLost(string lease);

    [LoggerMessage(5, LogLevel.Debug, "A watch stream ended, and the watch resumes from revision {revision}: {reason}")]
    public partial void WatchMovesOn(long revision, string reason);

    [LoggerMessage(6, LogLevel.Warning, "A watch fell behind a compaction, and read its keys again at revision {revision}.")]
    public partial void WatchReadsAnew(long revision);

    [LoggerMessage(7, LogLevel.Warning, "A watch found its cluster restored or replaced, and read its keys again at revision {revision}.")]
    public partial void WatchFindsAnotherHistory(long revision);

    [LoggerMessage(8, LogLevel.Warning, "The lock or leadership with fencing token {token} is lost: {reason}")]
    public partial void LockIsLost(long token, string reason);

    [LoggerMessage(9, LogLevel.Warning, "Could not release the lock with token {token}. It is held until a retry succeeds or its lease ends: {reason}")]
    public partial void ReleaseFailed(long token, string reason);

    [LoggerMessage(10, LogLevel.Information, "Could not revoke lease {lease}, which will expire by itself: {reason}")]
    public partial void RevokeFailed(string lease, string reason);

    [LoggerMessage(11, LogLevel.Error, "A callback of a Lost token threw an exception.")]
    public partial void LostCallbackFailed(Exception exception);
}
