using System.Net;
using Microsoft.Extensions.Logging;

namespace Veche.Server;

/// <summary>What the operator is told about clients that reach a limit or break the protocol.</summary>
internal sealed partial class ServerLog
{
    [LoggerMessage(EventId = 800, Level = LogLevel.Warning, Message = "{What} (client {Client}; logged at most once a minute)")]
    private static partial void ClientLimitReached(ILogger logger, string what, EndPoint? client);

    public void ClientLimitReached(string what, EndPoint? client) => ClientLimitReached(logger, what, client);

    [LoggerMessage(EventId = 801, Level = LogLevel.Warning, Message = "closed the HTTP/2 connection of client {Client}: {Reason} (logged at most once a minute)")]
    private static partial void ProtocolError(ILogger logger, EndPoint? client, string reason);

    public void ProtocolError(EndPoint? client, string reason) => ProtocolError(logger, client, reason);

    [LoggerMessage(EventId = 803, Level = LogLevel.Warning, Message = "{Flag} is {Asked}, which this member's memory does not allow; it uses {Used}")]
    private static partial void SettingLowered(ILogger logger, string flag, long? asked, long used);

    public void SettingLowered((string Flag, long? Asked, long Used) setting) => SettingLowered(logger, setting.Flag, setting.Asked, setting.Used);

    [LoggerMessage(EventId = 802, Level = LogLevel.Error,
        Message = "a large write fits neither in memory nor in temporary files; this member applies nothing until the volume of {Directory} has more free space")]
    private static partial void DeletionWaits(ILogger logger, string directory);

    public void DeletionWaits(string directory) => DeletionWaits(logger, directory);
}
