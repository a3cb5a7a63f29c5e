using Microsoft.Extensions.Logging;

namespace Veche.Client.Telemetry;

/// <summary>What the client says in the log of its process.</summary>
internal sealed partial class ClientLog(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("Veche.Client");

    [LoggerMessage(1, LogLevel.Debug, "The client makes '{operation}' again, for the last attempt failed: {reason}")]
    public partial void Repeats(string operation, string reason);

    [LoggerMessage(2, LogLevel.Warning, "The client leaves {member} alone for {duration}: too many calls to it fail.")]
    public partial void LeavesAlone(string member, TimeSpan duration);

    [LoggerMessage(3, LogLevel.Information, "{member} answers again.")]
    public partial void AnswersAgain(string member);

    [LoggerMessage(4, LogLevel.Warning, "Lease {lease} has run out. Others may have what this process held by it.")]
    public partial void LeaseIsLost(string lease);

    [LoggerMessage(5, LogLevel.Debug, "A watch goes on from revision {revision} at another member, for its stream ended: {reason}")]
    public partial void WatchMovesOn(long revision, string reason);

    [LoggerMessage(6, LogLevel.Warning, "A watch has missed changes that were compacted, and reads its keys anew as of revision {revision}.")]
    public partial void WatchReadsAnew(long revision);

    [LoggerMessage(7, LogLevel.Warning, "A watch has found its cluster restored or replaced, and reads its keys anew as of revision {revision}.")]
    public partial void WatchFindsAnotherHistory(long revision);
}
