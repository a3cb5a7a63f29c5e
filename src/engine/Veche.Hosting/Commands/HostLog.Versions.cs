using Microsoft.Extensions.Logging;

namespace Veche.Hosting;

/// <summary>The activation of new code.</summary>
internal sealed partial class HostLog
{
    [LoggerMessage(EventId = 764, Level = LogLevel.Information, Message = "activated what all members have; the rules of version {Version} are in force")]
    public partial void Activated(int version);

    [LoggerMessage(EventId = 765, Level = LogLevel.Information, Message = "this member's new code is not active yet: {Reason}")]
    public partial void ActivationWaits(string reason);
}
