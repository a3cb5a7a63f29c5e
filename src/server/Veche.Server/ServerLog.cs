using Microsoft.Extensions.Logging;

namespace Veche.Server;

/// <summary>What a server tells its operator, with stable event ids. Scripts wait for some of the texts.</summary>
internal sealed partial class ServerLog(ILogger logger)
{
    [LoggerMessage(
        EventId = 200,
        Level = LogLevel.Information,
        Message = "starting member {Name} ({Member}) of cluster {Cluster}, data in {Directory}",
        EventName = "Starting")]
    private static partial void Starting(ILogger logger, string name, string member, string cluster, string directory);

    [LoggerMessage(EventId = 201, Level = LogLevel.Information, Message = "published local member to cluster through raft: {Name}, client URLs {Urls}")]
    private static partial void Published(ILogger logger, string name, string urls);

    [LoggerMessage(EventId = 202, Level = LogLevel.Information, Message = "enabled capabilities for version {Version}")]
    private static partial void Capabilities(ILogger logger, string version);

    [LoggerMessage(EventId = 203, Level = LogLevel.Information, Message = "ready to serve client requests on {Urls}")]
    private static partial void Ready(ILogger logger, string urls);

    [LoggerMessage(EventId = 204, Level = LogLevel.Information, Message = "stopping")]
    private static partial void Stopping(ILogger logger);

    [LoggerMessage(EventId = 205, Level = LogLevel.Warning, Message = "accepted settings that have no effect here: {Settings}")]
    private static partial void Ignored(ILogger logger, string settings);

    [LoggerMessage(EventId = 211, Level = LogLevel.Warning, Message = "{Warning}")]
    private static partial void Setting(ILogger logger, string warning);

    /// <summary>About a setting that was taken otherwise than it was given.</summary>
    public void Setting(string warning) => Setting(logger, warning);

    [LoggerMessage(EventId = 212, Level = LogLevel.Information, Message = "discovered the initial members: {Members}")]
    private static partial void Discovered(ILogger logger, string members);

    public void Discovered(string members) => Discovered(logger, members);

    [LoggerMessage(EventId = 213, Level = LogLevel.Information, Message = "waiting for the other initial members: {Present} of {Size} have registered")]
    private static partial void WaitsForMembers(ILogger logger, int present, int size);

    public void WaitsForMembers(int present, int size) => WaitsForMembers(logger, present, size);

    [LoggerMessage(EventId = 214, Level = LogLevel.Warning, Message = "the discovery service does not respond; retrying until it does: {Reason}")]
    private static partial void DiscoveryFails(ILogger logger, string reason);

    public void DiscoveryFails(string reason) => DiscoveryFails(logger, reason);

    [LoggerMessage(EventId = 206, Level = LogLevel.Warning, Message = "wrong user or password: {User}")]
    private static partial void LogInFailed(ILogger logger, string user);

    public void LogInFailed(string user) => LogInFailed(logger, SafeText.Name(user));

    [LoggerMessage(
        EventId = 207,
        Level = LogLevel.Information,
        Message = "migrated etcd's data at revision {Revision}; its snap/db in {Directory} is no longer used. Keep that folder: it holds the member")]
    private static partial void TookOverEtcd(ILogger logger, long revision, string directory);

    [LoggerMessage(EventId = 860, Level = LogLevel.Warning, Message = "{Warning}")]
    private static partial void TookOverAlarm(ILogger logger, string warning);

    [LoggerMessage(
        EventId = 208, Level = LogLevel.Warning, Message = "--wal-dir {Asked} has another log or too little space, so this member's stays in {Directory}")]
    private static partial void LogStaysInDataDirectory(ILogger logger, string asked, string directory);

    public void LogStaysInDataDirectory(string asked, string directory) => LogStaysInDataDirectory(logger, asked, directory);

    [LoggerMessage(EventId = 983, Level = LogLevel.Information, Message = "the recovered cluster goes on from revision {Revision}, with all before it compacted")]
    private static partial void RevisionsSkipped(ILogger logger, long revision);

    public void RevisionsSkipped(long revision) => RevisionsSkipped(logger, revision);

    [LoggerMessage(EventId = 980, Level = LogLevel.Warning, Message = "the data directory has layout 1, so a copy of {Directory} is no backup: {Reason}")]
    private static partial void KeepsLayout1(ILogger logger, string directory, string reason);

    public void KeepsLayout1(string directory, string reason) => KeepsLayout1(logger, directory, reason);

    public void TookOverAlarm(string warning) => TookOverAlarm(logger, warning);

    public void TookOverEtcd(long revision, string directory) => TookOverEtcd(logger, revision, directory);

    [LoggerMessage(
        EventId = 320, Level = LogLevel.Warning, Message = "the audit trail was damaged at {Where}; rewriting it from the log, starting at index {Index}")]
    private static partial void AuditTrailDamaged(ILogger logger, string where, long index);

    [LoggerMessage(
        EventId = 321, Level = LogLevel.Error, Message = "the audit trail cannot be written: {Reason}. Until it can, the log keeps the entries and grows")]
    private static partial void AuditTrailWaits(ILogger logger, string reason);

    [LoggerMessage(EventId = 322, Level = LogLevel.Information, Message = "the audit trail is being written again")]
    private static partial void AuditTrailGoesOn(ILogger logger);

    [LoggerMessage(EventId = 323, Level = LogLevel.Error, Message = "nothing more is written to the audit trail: {Reason} The log keeps the entries and grows")]
    private static partial void AuditTrailStops(ILogger logger, string reason);

    [LoggerMessage(EventId = 330, Level = LogLevel.Warning, Message = "the canary of this member is not confirmed: {Reason}")]
    private static partial void CanaryNotConfirmed(ILogger logger, string reason);

    [LoggerMessage(EventId = 331, Level = LogLevel.Information, Message = "the canaries of this member are confirmed again")]
    private static partial void CanariesWhole(ILogger logger);

    public void CanaryNotConfirmed(string reason) => CanaryNotConfirmed(logger, reason);

    public void CanariesWhole() => CanariesWhole(logger);

    public void AuditTrailDamaged(string where, long index) => AuditTrailDamaged(logger, where, index);

    public void AuditTrailStops(string reason) => AuditTrailStops(logger, reason);

    public void AuditTrailWaits(string reason) => AuditTrailWaits(logger, reason);

    public void AuditTrailGoesOn() => AuditTrailGoesOn(logger);

    [LoggerMessage(EventId = 260, Level = LogLevel.Information, Message = "auto-compacted at revision {Revision}")]
    private static partial void Compacted(ILogger logger, long revision);

    [LoggerMessage(EventId = 261, Level = LogLevel.Warning, Message = "the compaction at revision {Revision} failed and will be retried: {Reason}")]
    private static partial void CompactionFailed(ILogger logger, long revision, string reason);

    [LoggerMessage(
        EventId = 267, Level = LogLevel.Information, Message = "finished scheduled compaction: replaced values from before revision {Revision} are removed")]
    private static partial void CompactionFinished(ILogger logger, long revision);

    public void CompactionFinished(long revision) => CompactionFinished(logger, revision);

    [LoggerMessage(
        EventId = 306,
        Level = LogLevel.Information,
        Message = "finished compaction hash check: this member's state after the compaction at revision {Revision} is that of the majority")]
    private static partial void CompactionChecked(ILogger logger, long revision);

    public void CompactionChecked(long revision) => CompactionChecked(logger, revision);

    [LoggerMessage(EventId = 282, Level = LogLevel.Warning, Message = "rejected connection on client endpoint from {Remote}: {Reason}")]
    private static partial void ClientRejected(ILogger logger, string remote, string reason);

    public void ClientRejected(string remote, string reason) => ClientRejected(logger, remote, reason);

    [LoggerMessage(
        EventId = 290,
        Level = LogLevel.Warning,
        Message = "{Count} writes are rolled back, of which {Acknowledged} are known to have been acknowledged; kept in {File} (veche rollback show)")]
    private static partial void RolledBack(ILogger logger, int count, int acknowledged, string file);

    public void RolledBack(int count, int acknowledged, string file) => RolledBack(logger, count, acknowledged, file);

    [LoggerMessage(
        EventId = 830,
        Level = LogLevel.Warning,
        Message = "revisions {First} to {Last} are rolled back, since the primary may lack them; kept in {File} (veche rollback show)")]
    private static partial void Superseded(ILogger logger, long first, long last, string file);

    public void Superseded(long first, long last, string file) => Superseded(logger, first, last, file);

    [LoggerMessage(
        EventId = 831,
        Level = LogLevel.Error,
        Message = "cannot save the revisions after {Fork} in {Directory}: {Reason}. This member keeps its data and applies nothing until it can; "
            + "free space there, or correct the permissions")]
    private static partial void RollbackWaits(ILogger logger, long fork, string directory, string reason);

    public void RollbackWaits(long fork, string directory, string reason) => RollbackWaits(logger, fork, directory, reason);

    public void Compacted(long revision) => Compacted(logger, revision);

    public void CompactionFailed(long revision, string reason) => CompactionFailed(logger, revision, reason);

    [LoggerMessage(EventId = 270, Level = LogLevel.Error, Message = "{Reason} Log and state are kept as damaged-*, and this member copies everything from the other members. It may have voted in terms through {Term}, and does not vote until it has caught up")]
    private static partial void RepairBegun(ILogger logger, string reason, long term);

    public void RepairBegun(string reason, long term) => RepairBegun(logger, reason, term);

    [LoggerMessage(EventId = 300, Level = LogLevel.Error, Message = "this member is in quarantine, because its state is damaged or differs: {Reason}. It serves nothing until it has copied another member's state and compared it")]
    private static partial void StateDistrusted(ILogger logger, string reason);

    public void StateDistrusted(string reason) => StateDistrusted(logger, reason);

    [LoggerMessage(EventId = 301, Level = LogLevel.Warning, Message = "the state is repaired after {Seconds:0.0} s: it was copied from another member at index {Index}, and a majority agrees with it. The cause was: {Reason}. From the next start on, the damaged state is kept as damaged-store-* in the store's directory; delete it once you have examined it")]
    private static partial void StateRepaired(ILogger logger, string reason, long index, double seconds);

    public void StateRepaired(string reason, long index, double seconds) => StateRepaired(logger, reason, index, seconds);

    [LoggerMessage(
        EventId = 302,
        Level = LogLevel.Critical,
        Message = "this member's state is damaged, but that could not be recorded on disk: {Reason}. After a restart the member will not know it")]
    private static partial void StateNotMarked(ILogger logger, string reason);

    public void StateNotMarked(string reason) => StateNotMarked(logger, reason);

    [LoggerMessage(EventId = 303, Level = LogLevel.Critical, Message = "{Reason}: some member's state is wrong, and no majority shows whose. Writes are refused until an operator has replaced that member and disarmed the alarm")]
    private static partial void StatesDiffer(ILogger logger, string reason);

    public void StatesDiffer(string reason) => StatesDiffer(logger, reason);

    [LoggerMessage(EventId = 305, Level = LogLevel.Warning, Message = "member {Member} {What}")]
    private static partial void OtherIsQuarantined(ILogger logger, string member, string what);

    public void OtherIsQuarantined(string member, string what) => OtherIsQuarantined(logger, member, what);

    [LoggerMessage(
        EventId = 304,
        Level = LogLevel.Error,
        Message = "{Reason}. The damaged store is kept as {Aside}, and this member copies the state from another member")]
    private static partial void StorePutAside(ILogger logger, string reason, string aside);

    public void StorePutAside(string reason, string aside) => StorePutAside(logger, reason, aside);

    [LoggerMessage(EventId = 280, Level = LogLevel.Warning, Message = "changed certificates are not used: {Reason}")]
    private static partial void CertificatesNotUsed(ILogger logger, string reason);

    public void CertificatesNotUsed(string reason) => CertificatesNotUsed(logger, reason);

    [LoggerMessage(EventId = 281, Level = LogLevel.Warning, Message = "clients are served without TLS on {Urls}, although a certificate is given: nothing is encrypted there, and no client is asked for a certificate. Use https URLs for TLS")]
    private static partial void ServedWithoutTls(ILogger logger, string urls);

    public void ServedWithoutTls(string urls) => ServedWithoutTls(logger, urls);

    [LoggerMessage(
        EventId = 265,
        Level = LogLevel.Information,
        Message = "Skipping defragmentation: the files take {Size} bytes, of which {InUse} are in use, and less than {Threshold} would be freed")]
    private static partial void DefragmentationSkipped(ILogger logger, long size, long inUse, long threshold);

    public void DefragmentationSkipped(long size, long inUse, long threshold) => DefragmentationSkipped(logger, size, inUse, threshold);

    [LoggerMessage(EventId = 266, Level = LogLevel.Information, Message = "the store is defragmented: its files took {Before} bytes and now take {After}")]
    private static partial void Defragmented(ILogger logger, long before, long after);

    public void Defragmented(long before, long after) => Defragmented(logger, before, after);

    [LoggerMessage(
        EventId = 271,
        Level = LogLevel.Warning,
        Message = "the space of compacted history could not be freed, and this is retried when there is space, or after the next compaction: {Reason}")]
    private static partial void CollectionFailed(ILogger logger, string reason);

    public void CollectionFailed(string reason) => CollectionFailed(logger, reason);

    [LoggerMessage(EventId = 264, Level = LogLevel.Warning, Message = "the store could not be flushed and continues in memory: {Reason}")]
    private static partial void FlushFailed(ILogger logger, string reason);

    public void FlushFailed(string reason) => FlushFailed(logger, reason);

    public void Starting(string name, string member, string cluster, string directory) => Starting(logger, name, member, cluster, directory);

    public void Published(string name, string urls) => Published(logger, name, urls);

    public void Capabilities(string version) => Capabilities(logger, version);

    public void Ready(string urls) => Ready(logger, urls);

    public void Stopping() => Stopping(logger);

    public void Ignored(string settings) => Ignored(logger, settings);

    [LoggerMessage(EventId = 870, Level = LogLevel.Warning, Message = "members have different settings: {Differences}")]
    private static partial void SettingsDiffer(ILogger logger, string differences);

    public void SettingsDiffer(string differences) => SettingsDiffer(logger, differences);
}
