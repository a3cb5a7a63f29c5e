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

    [LoggerMessage(EventId = 625, Level = LogLevel.Error, Message = "less than {MiB} MiB of disk are free in {Directory}: writes are refused until there is more")]
    private static partial void DataVolumeIsLow(ILogger logger, long miB, string directory);

    [LoggerMessage(EventId = 626, Level = LogLevel.Information, Message = "the disk of {Directory} has space again")]
    private static partial void DataVolumeHasSpace(ILogger logger, string directory);

    public void DataVolumeChanged(bool isLow, string directory, long miB)
    {
        if (isLow)
        {
            DataVolumeIsLow(logger, miB, directory);
        }
        else
        {
            DataVolumeHasSpace(logger, directory);
        }
    }
}
