using Microsoft.Extensions.Logging;

namespace Veche.Server.Standby;

/// <summary>What a server tells its operator about its cluster's role. Event ids 820 to 839.</summary>
internal sealed partial class StandbyLog(ILogger logger)
{
    [LoggerMessage(EventId = 820, Level = LogLevel.Information, Message = "the cluster's role is now {Role}, at revision {Revision}; source: {Source}")]
    public partial void RoleChanged(string role, long revision, string source);

    [LoggerMessage(EventId = 821, Level = LogLevel.Warning, Message = "standby: {Problem}")]
    public partial void Problem(string problem);

    [LoggerMessage(EventId = 822, Level = LogLevel.Information, Message = "standby: the problem is over")]
    public partial void Recovered();

    [LoggerMessage(EventId = 823, Level = LogLevel.Warning, Message = "the promotion was aborted: {Reason}")]
    public partial void Aborted(string reason);

    [LoggerMessage(
        EventId = 824, Level = LogLevel.Warning, Message = "cluster {Cluster} was promoted while this member was down; this member serves no keys until it follows")]
    public partial void Superseded(string cluster);
}
