using Microsoft.Extensions.Logging;

namespace Veche.Hosting;

/// <summary>What the operator is told about the volume of the state.</summary>
internal sealed partial class HostLog
{
    [LoggerMessage(
        EventId = 620,
        Level = LogLevel.Error,
        Message = "the data volume is full: free some space, and the member goes on by itself. Until then it refuses writes and falls behind ({Reason})")]
    public partial void StateWaitsForSpace(string reason);

    [LoggerMessage(EventId = 621, Level = LogLevel.Information, Message = "the data volume has space again")]
    public partial void StateHasSpace();
}
