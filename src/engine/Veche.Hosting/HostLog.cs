using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Hosting.Peers;
using Veche.Raft;

namespace Veche.Hosting;

/// <summary>Everything a running member tells its operator, with stable event ids.</summary>
internal sealed partial class HostLog(ILogger? logger, MemberId self) : IPeerLog
{
    private readonly ILogger _logger = logger ?? NullLogger.Instance;

    public void LeadershipChanged(MemberStatus status) =>
        LeadershipChanged(self, NameOf(status.Role), status.Term, status.Leader.IsNone ? "not known" : status.Leader.ToString());

    public void PeerConnected(MemberId peer) => PeerIsConnected(peer);

    public void PeerUnreachable(LogLevel level, MemberId peer, string reason) => PeerIsUnreachable(level, peer, reason);

    public void PeerRefused(string remote, string reason) => PeerWasRefused(remote, reason);

    [LoggerMessage(EventId = 100, Level = LogLevel.Information, Message = "{Member} became {Role} at term {Term}; the leader is {Leader}")]
    private partial void LeadershipChanged(MemberId member, string role, long term, string leader);

    private static string NameOf(Role role) => role switch
    {
        Role.Leader => "leader",
        Role.Candidate => "candidate",
        Role.PreCandidate => "pre-candidate",
        _ => "follower",
    };

    [LoggerMessage(EventId = 101, Level = LogLevel.Critical, Message = "the member cannot go on and has stopped itself")]
    public partial void MemberFailed(Exception exception);

    [LoggerMessage(EventId = 103, Level = LogLevel.Critical, Message = "the member cannot go on and has stopped itself: {Reason}")]
    public partial void MemberFailed(string reason);

    [LoggerMessage(EventId = 104, Level = LogLevel.Error, Message = "less than {MiB} MiB of disk are free: writes are refused until there is more")]
    public partial void LowOnSpace(long miB);

    [LoggerMessage(EventId = 105, Level = LogLevel.Information, Message = "the disk has room again: writes go on")]
    public partial void SpaceAgain();

    [LoggerMessage(
        EventId = 106, Level = LogLevel.Error, Message = "the disk has no room for entries of the log: none is written or acknowledged until there is")]
    public partial void WaitsForSpace();

    [LoggerMessage(EventId = 107, Level = LogLevel.Information, Message = "the disk has room for entries of the log again")]
    public partial void HasSpaceForEntries();

    [LoggerMessage(EventId = 102, Level = LogLevel.Information, Message = "leadership was not handed over before stopping: {Reason}")]
    public partial void HandOverFailed(string reason);

    [LoggerMessage(
        EventId = 700,
        Level = LogLevel.Warning,
        Message = "forced a new cluster: {Member} is the only member from index {Index}, term {Term}. Writes that only the other members had are lost. "
            + "Remove the force-new-cluster setting")]
    public partial void ClusterForced(MemberId member, long index, long term);

    [LoggerMessage(
        EventId = 701,
        Level = LogLevel.Warning,
        Message = "refusing to force a new cluster a second time: force-new-cluster is still set from an earlier start, and the member starts as usual. "
            + "Remove the setting. To force again, start the member once without it")]
    public partial void ClusterNotForcedAgain();

    [LoggerMessage(
        EventId = 702,
        Level = LogLevel.Warning,
        Message = "the commit index was not written to disk, so after a crash this member shows older data until there is a leader: {Reason}")]
    public partial void CommitHintNotWritten(string reason);

    [LoggerMessage(EventId = 703, Level = LogLevel.Warning, Message = "the snapshot from member {Peer} was not received: {Reason}")]
    public partial void SnapshotReceiveFailed(MemberId peer, string reason);

    public void HealthChanged(Ailments ailments)
    {
        if (ailments == Ailments.None)
        {
            IsWellAgain();
        }
        else
        {
            IsIll(ailments);
        }
    }

    [LoggerMessage(
        EventId = 108,
        Level = LogLevel.Warning,
        Message = "this member is unhealthy (slow or stalled: {Ailments}) and will not lead while another member can")]
    private partial void IsIll(Ailments ailments);

    [LoggerMessage(EventId = 870, Level = LogLevel.Warning, Message = "this member cannot serve writes and linearizable reads: {Reason}")]
    public partial void CannotServe(string reason);

    [LoggerMessage(EventId = 109, Level = LogLevel.Information, Message = "this member is healthy again")]
    private partial void IsWellAgain();

    [LoggerMessage(EventId = 110, Level = LogLevel.Information, Message = "connected to member {Peer}")]
    private partial void PeerIsConnected(MemberId peer);

    [LoggerMessage(EventId = 111, Message = "member {Peer} is not reachable: {Reason}")]
    private partial void PeerIsUnreachable(LogLevel level, MemberId peer, string reason);

    [LoggerMessage(EventId = 112, Level = LogLevel.Warning, Message = "rejected connection on peer endpoint from {Remote}: {Reason}")]
    private partial void PeerWasRefused(string remote, string reason);

    [LoggerMessage(EventId = 120, Level = LogLevel.Information, Message = "saved snapshot: the state up to index {Index} is on disk")]
    public partial void StateSaved(long index);

    [LoggerMessage(EventId = 121, Level = LogLevel.Error, Message = "saving the state failed and will be tried again: {Reason}")]
    public partial void SaveFailed(string reason);

    [LoggerMessage(EventId = 130, Level = LogLevel.Information, Message = "sending snapshot at index {Index} to member {Peer}")]
    public partial void SendingSnapshot(long index, MemberId peer);

    [LoggerMessage(EventId = 134, Level = LogLevel.Information, Message = "sent database snapshot at index {Index} to member {Peer}")]
    public partial void SnapshotDelivered(long index, MemberId peer);

    [LoggerMessage(EventId = 131, Level = LogLevel.Warning, Message = "sending a snapshot to member {Peer} failed: {Reason}")]
    public partial void SnapshotSendFailed(MemberId peer, string reason);

    [LoggerMessage(EventId = 132, Level = LogLevel.Information, Message = "received snapshot at index {Index} from member {Peer}")]
    public partial void SnapshotReceived(long index, MemberId peer);

    [LoggerMessage(EventId = 133, Level = LogLevel.Information, Message = "applied snapshot: the state is now that of index {Index}")]
    public partial void SnapshotInstalled(long index);

    [LoggerMessage(
        EventId = 140,
        Level = LogLevel.Warning,
        Message = "the end of the log was torn by a crash and has been cut at index {Index}; nothing that was acknowledged is lost")]
    public partial void TornTailCut(long index);

    [LoggerMessage(EventId = 141, Level = LogLevel.Warning, Message = "the damaged log is repaired: everything through index {Index} was copied from the other members, and this member votes again. The damaged files are kept as damaged-*; delete them once you have examined them")]
    public partial void LogRepaired(long index);

    [LoggerMessage(
        EventId = 142,
        Level = LogLevel.Warning,
        Message = "the log was damaged and is being copied from the other members; until that is done, this member does not vote")]
    public partial void LogIsRefilled();

    [LoggerMessage(
        EventId = 879,
        Level = LogLevel.Warning,
        Message = "{Path} is damaged; until a leader has replaced it, this member may not recognize another history. See docs/design/forks.md")]
    public partial void LineageDamaged(string path);

    [LoggerMessage(
        EventId = 878,
        Level = LogLevel.Information,
        Message = "this member's files are a copy, so it votes only once it has followed a leader or all voters run. "
            + "If the original has not run since the copy was made, you may delete {Path} and restart. "
            + "If all members go back to older copies, restart every client that watches")]
    public partial void StartsFromCopy(string path);

    [LoggerMessage(EventId = 840, Level = LogLevel.Warning, Message = "stalled for {Milliseconds} ms in {Cause}; GC pauses took {PausedMs} ms of that")]
    public partial void Stalled(long milliseconds, string cause, long pausedMs);
}
