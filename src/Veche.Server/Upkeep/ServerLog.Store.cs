using Microsoft.Extensions.Logging;

namespace Veche.Server;

/// <summary>What the operator is told about the files of the store.</summary>
internal sealed partial class ServerLog
{
    [LoggerMessage(
        EventId = 622, Level = LogLevel.Warning, Message = "the files of a replaced store could not be removed; the next start tries again: {Reason}")]
    private static partial void StoreNotRemoved(ILogger logger, string reason);

    public void StoreNotRemoved(string reason) => StoreNotRemoved(logger, reason);

    [LoggerMessage(EventId = 623, Level = LogLevel.Warning, Message = "the store is not defragmented: {Reason}")]
    private static partial void DefragmentationFailed(ILogger logger, string reason);

    public void DefragmentationFailed(string reason) => DefragmentationFailed(logger, reason);

    [LoggerMessage(EventId = 624, Level = LogLevel.Information, Message = "the store can be written again")]
    private static partial void FlushRecovered(ILogger logger);

    public void FlushRecovered() => FlushRecovered(logger);
}
