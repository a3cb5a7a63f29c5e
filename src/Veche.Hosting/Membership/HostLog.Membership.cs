using Microsoft.Extensions.Logging;

namespace Veche.Hosting;

/// <summary>Membership changes, and the identities of members.</summary>
internal sealed partial class HostLog
{
    [LoggerMessage(EventId = 762, Level = LogLevel.Information, Message = "membership change: {Detail}")]
    public partial void MembershipProgress(string detail);

    [LoggerMessage(
        EventId = 763,
        Level = LogLevel.Warning,
        Message = "cannot save which logs the other members have: {Reason}. After a restart, this member may not notice that one has lost its disk")]
    public partial void IdentitiesNotSaved(string reason);
}
