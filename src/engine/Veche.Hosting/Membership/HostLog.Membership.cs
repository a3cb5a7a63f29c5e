using Microsoft.Extensions.Logging;
using Veche.Raft;
using Veche.Replica;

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

    [LoggerMessage(EventId = 780, Message = "autopilot is {Status}")]
    public partial void Autopilot(LogLevel level, AutopilotStatus status);

    [LoggerMessage(EventId = 781, Level = LogLevel.Warning, Message = "autopilot {Trouble}")]
    public partial void AutopilotTrouble(string trouble);

    [LoggerMessage(
        EventId = 782,
        Level = LogLevel.Information,
        Message = "the data of member {Member} is put aside in {Path}, and is deleted only once the cluster is known to have all of it")]
    public partial void DataPutAside(MemberId member, string path);

    [LoggerMessage(
        EventId = 783,
        Level = LogLevel.Warning,
        Message = "{Path} is kept, because it may hold writes that the cluster lacks. See docs/runbooks.md#a-copy-is-kept")]
    public partial void CopyKept(string path);

    [LoggerMessage(
        EventId = 784,
        Level = LogLevel.Error,
        Message = "member {Leader} leads another history of this cluster, which lacks entries that this member has. This member ignores it and keeps its data. "
            + "See docs/runbooks.md#two-histories")]
    public partial void LeaderIsForked(MemberId leader);

    [LoggerMessage(
        EventId = 785,
        Level = LogLevel.Warning,
        Message = "cannot save the log's lineage: {Reason}. After a restart, this member may not recognize a fork of the current term")]
    public partial void LineageNotSaved(string reason);

    [LoggerMessage(
        EventId = 900,
        Level = LogLevel.Warning,
        Message = "{Peer} refuses this member, but may have another history, such as the one before a restore. This member goes on while a quorum may "
            + "accept it. See docs/runbooks.md#two-histories")]
    public partial void RefusalIgnored(string peer);

    [LoggerMessage(
        EventId = 905,
        Level = LogLevel.Warning,
        Message = "refused {Other}. That is another history, and may have writes that this cluster lacks. See docs/runbooks.md#two-histories")]
    public partial void ForkRefused(string other);
}
