using System.Text;
using Microsoft.AspNetCore.Http;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Raft;
using Veche.Server.Admission;
using Veche.Server.Audit;
using Veche.Server.Canaries;
using Veche.Server.Dashboard;
using Veche.Server.Membership;
using Veche.Server.Monitoring;
using Veche.Server.Standby;
using Veche.Server.Writes;

namespace Veche.Server.Http;

/// <summary>Metrics under etcd's names, read from the member whenever somebody scrapes.</summary>
internal sealed class ServerMetrics
{
    private readonly MetricRegistry _registry;
    private readonly MemberContext _member;
    private readonly WriteAdmission _admission;
    private readonly WriteMetrics _writes;

    /// <param name="member">Whose metrics they are. It serves already.</param>
    /// <param name="versions">Know which version the cluster speaks.</param>
    /// <param name="samples">Take part in what is measured of calls.</param>
    /// <param name="admission">Counts the writes that it refuses.</param>
    /// <param name="writes">Counts writes by their concern.</param>
    /// <param name="canaryWriter">Counts its canaries.</param>
    /// <param name="audit">Knows how far the audit trail is; null when there is none.</param>
    /// <param name="archive">Knows how far the archive is; null when there is none.</param>
    public ServerMetrics(
        MemberContext member,
        ClusterVersion versions,
        MemberSamples samples,
        WriteAdmission admission,
        WriteMetrics writes,
        CanaryWriter canaryWriter,
        AuditWriter? audit,
        ArchiveWriter? archive)
    {
        _member = member;
        _admission = admission;
        _writes = writes;
        _registry = member.Meters.Registry;
        member.Certificates.Export(_registry);
        ClusterMetrics.Export(_registry, member);
        Upkeep.VolumeMetrics.Export(_registry, member.Options);
        if (!member.IsWitness)
        {
            StandbyMetrics.Export(_registry, member.ReadStandbyStatus);
        }

        MetricRegistry make = _registry;
        Gauge hasLeader = make.CreateGauge("etcd_server_has_leader", "Whether this member knows a leader. 1 is yes, 0 is no.");
        Gauge isLeader = make.CreateGauge("etcd_server_is_leader", "Whether this member leads. 1 is yes, 0 is no.");
        Gauge isLearner = make.CreateGauge("etcd_server_is_learner", "Whether this member is a learner. 1 is yes, 0 is no.");
        Counter leaderChanges = make.CreateCounter("etcd_server_leader_changes_seen_total", "Leader changes seen.");
        Gauge committed = make.CreateGauge("etcd_server_proposals_committed_total", "Last index known committed.");
        Gauge applied = make.CreateGauge("etcd_server_proposals_applied_total", "Last index applied.");
        Gauge pending = make.CreateGauge("etcd_server_proposals_pending", "Entries in the log that are not applied yet.");
        Counter failed = make.CreateCounter("etcd_server_proposals_failed_total", "Proposals that failed or whose outcome is unknown.");
        Gauge version = make.CreateGauge("etcd_server_version", "Which version is running. 1 for the label of the current one.", "server_version");
        Gauge clusterVersion = make.CreateGauge(
            "etcd_cluster_version", "Which interface version the cluster speaks. 1 for the label of the current one.", "cluster_version");
        Counter walBytes = make.CreateCounter("etcd_disk_wal_write_bytes_total", "Bytes of entries written to the log.");
        Gauge size = make.CreateGauge("etcd_mvcc_db_total_size_in_bytes", "Bytes the data takes.");
        Gauge sizeInUse = make.CreateGauge("etcd_mvcc_db_total_size_in_use_in_bytes", "Bytes the data takes that are in use.");
        Gauge fileSize = make.CreateGauge("veche_store_size_bytes", "Bytes of the store's files, and of writes that are not flushed yet.");
        Gauge storeFormat = make.CreateGauge("veche_store_format", "The format of the store's files.");
        Gauge quota = make.CreateGauge("etcd_server_quota_backend_bytes", "Most bytes of data; -1 without a quota.");
        Counter puts = make.CreateCounter("etcd_mvcc_put_total", "Keys put.");
        Counter deletions = make.CreateCounter("etcd_mvcc_delete_total", "Keys deleted.");
        Counter ranges = make.CreateCounter("etcd_mvcc_range_total", "Ranges read.");

        // etcd has the same under the names of earlier versions.
        Gauge oldSize = make.CreateGauge("etcd_debugging_mvcc_db_total_size_in_bytes", "Bytes the data takes.");
        Counter oldPuts = make.CreateCounter("etcd_debugging_mvcc_put_total", "Keys put.");
        Counter oldDeletions = make.CreateCounter("etcd_debugging_mvcc_delete_total", "Keys deleted.");
        Counter oldRanges = make.CreateCounter("etcd_debugging_mvcc_range_total", "Ranges read.");
        Gauge id = make.CreateGauge("etcd_server_id", "The id of this member. 1 for its label.", "server_id");
        string self = member.Identity.Self.ToString();
        id.WithLabels(self).Set(1);
        Gauge keys = make.CreateGauge("etcd_debugging_mvcc_keys_total", "Keys.");
        Calls = new CallMetrics(make, areTimed: member.Options.ExtensiveMetrics, samples.Loads);
        Gauge revision = make.CreateGauge("etcd_debugging_mvcc_current_revision", "The current revision of the store.");
        Gauge compacted = make.CreateGauge("etcd_debugging_mvcc_compact_revision", "The last compacted revision of the store.");
        Gauge watchers = make.CreateGauge("etcd_debugging_mvcc_watcher_total", "Watches.");
        Gauge streams = make.CreateGauge("etcd_debugging_mvcc_watch_stream_total", "Watch streams.");
        Gauge isWitness = make.CreateGauge("veche_member_is_witness", "Whether this member votes and holds no data. 1 is yes, 0 is no.");
        make.CreateGauge("veche_force_new_cluster_set", "Whether this member was started with force-new-cluster. 1 is yes, 0 is no.")
            .Set(member.Options.ForceNewCluster || member.Options.ForceNewClusterIsUsedUp ? 1 : 0);
        Gauge wantedVoters = make.CreateGauge("veche_autopilot_wanted_voters", "The number of voters that autopilot is set to keep. 0 when it is off.");
        Gauge autopilotWaits = make.CreateGauge("veche_autopilot_waiting", "Whether autopilot waits for something that it cannot change. 1 is yes, 0 is no.");
        Gauge keptCopies = make.CreateGauge("veche_autopilot_kept_copies", "Directories of earlier ids that may hold writes which the cluster lacks.");
        Gauge otherHistory = make.CreateGauge("veche_other_history", "Whether this member has met a peer with another history. 1 is yes, 0 is no.");
        Gauge uncopied = make.CreateGauge(
            "veche_entries_not_copied",
            "Committed entries of which, for all this member knows, fewer members with data than a majority hold the last: a witness stands in for a copy.");
        Gauge recovering = make.CreateGauge(
            "veche_member_recovering", "Whether this member's log was damaged and is being copied from the others. 1 is yes, 0 is no.");
        Counter scrubbed = make.CreateCounter("veche_log_scrubbed_bytes_total", "Bytes of the log that were read back and found whole.");
        Counter repairs = make.CreateCounter("veche_log_repairs_total", "Damaged logs repaired since the start.");
        Gauge quarantined = make.CreateGauge(
            "veche_state_quarantined", "Whether this member's state is damaged or differs from the others' and is being replaced. 1 is yes, 0 is no.");
        Counter stateChecks = make.CreateCounter("veche_state_checks_total", "Times this member has hashed its state to have it compared.");
        Counter stateRepairs = make.CreateCounter("veche_state_repairs_total", "States of this member that were replaced by another member's since the start.");
        Gauge? audited = member.Options.AuditDirectory is null
            ? null
            : make.CreateGauge("veche_audit_index", "Index of the last entry of the log that is in the audit trail of this member.");
        bool hasArchive = archive is not null;
        Gauge? archived = hasArchive
            ? make.CreateGauge("veche_archive_index", "Index of the last entry of the log that this member knows to be in the archive.")
            : null;
        Gauge? archivedAt = hasArchive ? make.CreateGauge("veche_archive_timestamp_seconds", "When that entry was applied; 0 for not known.") : null;
        Counter? archiveGaps = hasArchive
            ? make.CreateCounter(
                "veche_archive_gaps_total", "Times this member had to leave entries out of the archive, because the log could not keep them for longer.")
            : null;
        Counter? archiveFailures = hasArchive ? make.CreateCounter("veche_archive_failures_total", "Times the archive could not be read or written.") : null;
        Gauge? archiveTimeline = hasArchive
            ? make.CreateGauge("veche_archive_timeline_start_seconds", "When the latest timeline that this member sees in the archive began; 0 for none.")
            : null;
        Gauge? archiveMissing = hasArchive
            ? make.CreateGauge("veche_archive_missing_timelines", "Timelines that other members see and this member's archive lacks: they do not share one.")
            : null;
        Gauge? archiveTimelines = hasArchive
            ? make.CreateGauge("veche_archive_timelines", "Timelines that this member sees in the archive. A gap, a fork or a new key starts one.")
            : null;
        Gauge? archiveRivals = hasArchive
            ? make.CreateGauge("veche_archive_refused_claims", "Claims in the archive by other clusters with this cluster's id, such as clones.")
            : null;
        Gauge? archiveUnconfirmed = hasArchive
            ? make.CreateGauge("veche_archive_unconfirmed", "Whether this cluster took the archive over at another address, and may be a clone. 1 is yes, 0 is no.")
            : null;
        Gauge? archiveFailing = hasArchive
            ? make.CreateGauge("veche_archive_failing", "Whether this member failed to use the archive, and nothing was written since. 1 is yes, 0 is no.")
            : null;
        bool hasCanaries = member.Options.CanaryInterval > TimeSpan.Zero;
        Counter? canaries = hasCanaries
            ? make.CreateCounter("veche_canaries_total", "Canaries of this member, by outcome: read back whole, unknown whether written, refused, key changed by a client, or damage of this member's state.", "outcome")
            : null;
        Gauge? canaryAt = hasCanaries
            ? make.CreateGauge("veche_canary_confirmed_timestamp_seconds", "When the last canary of this member was read back whole; 0 for never.")
            : null;
        Gauge? freeDisk = member.Options.Memory
            ? null
            : make.CreateGauge("veche_disk_free_bytes", "Bytes that the disk of the data directory had free when this member last looked.");
        Gauge slowWatchers = make.CreateGauge(
            "etcd_debugging_mvcc_slow_watcher_total", "Watches that read what was before and do not yet get events as they happen.");
        Gauge pendingEvents = make.CreateGauge("etcd_debugging_mvcc_pending_events_total", "Events that wait to be sent.");
        Counter transactions = make.CreateCounter("etcd_mvcc_txn_total", "Transactions.");
        Counter oldTransactions = make.CreateCounter("etcd_debugging_mvcc_txn_total", "Transactions.");
        Counter granted = make.CreateCounter("etcd_debugging_lease_granted_total", "Leases granted.");
        Counter revoked = make.CreateCounter("etcd_debugging_lease_revoked_total", "Leases that ended.");
        Counter slowApplies = make.CreateCounter("etcd_server_slow_apply_total", "Batches of entries that took longer than a tenth of a second to apply.");
        Counter lateHeartbeats = make.CreateCounter(
            "etcd_server_heartbeat_send_failures_total",
            "Heartbeats that this member, as the leader, sent too late: it is overloaded, or its disk is slow.");
        Gauge installing = make.CreateGauge("etcd_server_snapshot_apply_in_progress_total", "Snapshots that are being put in place of the state now.");
        Counter receivedBytes = make.CreateCounter("etcd_network_peer_received_bytes_total", "Bytes received from other members.", "From");
        Counter sentBytes = make.CreateCounter("etcd_network_peer_sent_bytes_total", "Bytes sent to other members.", "To");
        Counter dropped = make.CreateCounter(
            "etcd_network_peer_sent_failures_total", "Messages for other members that were dropped: there was no connection.", "To");
        Gauge knownPeers = make.CreateGauge("etcd_network_known_peers", "1 for each other member there is.", "Local", "Remote");
        Gauge activePeers = make.CreateGauge("etcd_network_active_peers", "1 for each other member that is connected.", "Local", "Remote");
        var process = new ProcessMetrics(make);
        version.WithLabels(member.Options.ReportedEtcdVersion).Set(1);
        string shownVersion = string.Empty;
        _registry.AddBeforeCollectCallback(() =>
        {
            MemberStatus status = member.Host.Status;
            string minor = EtcdVersion.Minor(versions.Current);
            if (minor != shownVersion)
            {
                clusterVersion.WithLabels(shownVersion.Length > 0 ? shownVersion : minor).Set(0);
                clusterVersion.WithLabels(minor).Set(1);
                shownVersion = minor;
            }

            recovering.Set(status.IsRecovering ? 1 : 0);
            scrubbed.IncTo(member.Metrics.ScrubbedBytes);
            repairs.IncTo(member.Metrics.LogRepairs);
            canaries?.WithLabels("whole").IncTo(canaryWriter.Whole);
            canaries?.WithLabels("unknown").IncTo(canaryWriter.Unknown);
            canaries?.WithLabels("refused").IncTo(canaryWriter.Refused);
            canaries?.WithLabels("meddling").IncTo(canaryWriter.Meddling);
            canaries?.WithLabels("damage").IncTo(canaryWriter.Damaged);
            canaryAt?.Set(canaryWriter.ConfirmedAtSeconds);
            audited?.Set(audit?.Through ?? 0);
            archived?.Set(archive!.Through);
            archivedAt?.Set(archive!.TimeMs / 1000.0);
            archiveGaps?.IncTo(archive!.Gaps);
            archiveFailures?.IncTo(archive!.Failures);
            archiveTimeline?.Set((archive!.Timeline?.BeganMs ?? 0) / 1000.0);
            archiveTimelines?.Set(archive!.Timelines);
            archiveFailing?.Set(archive!.Trouble is null ? 0 : 1);
            archiveUnconfirmed?.Set(archive!.IsUnconfirmed ? 1 : 0);
            archiveRivals?.Set(archive!.Rivals);
            archiveMissing?.Set(archive!.MissingTimelines);
            quarantined.Set(member.Guard.Reason is null ? 0 : 1);
            stateChecks.IncTo(member.Guard.Checks);
            stateRepairs.IncTo(member.Guard.Repairs);
            hasLeader.Set(status.Leader.IsNone ? 0 : 1);
            isLeader.Set(status.Role == Role.Leader ? 1 : 0);
            isWitness.Set(member.IsWitness ? 1 : 0);
            AutopilotRunner? autopilot = member.Options.AutopilotRunner;
            wantedVoters.Set(autopilot?.WantedSize ?? 0);
            autopilotWaits.Set(autopilot?.Status.Activity == Replica.AutopilotActivity.Waiting ? 1 : 0);
            keptCopies.Set(autopilot?.KeptCopies.Count ?? 0);
            otherHistory.Set((autopilot?.SeesOtherHistory ?? !status.ForkedLeader.IsNone) ? 1 : 0);
            uncopied.Set(Math.Max(0, status.CommitIndex - status.CopiedIndex));
            isLearner.Set(status.Configuration.IsLearner(member.Identity.Self) ? 1 : 0);
            leaderChanges.IncTo(member.Metrics.LeaderChanges);
            committed.Set(status.CommitIndex);
            applied.Set(status.AppliedIndex);
            pending.Set(Math.Max(0, status.LastIndex - status.AppliedIndex));
            failed.IncTo(member.Metrics.FailedProposals);
            walBytes.IncTo(member.Metrics.LogWrittenBytes);
            size.Set(member.DbSizeBytes);
            oldSize.Set(member.DbSizeBytes);
            sizeInUse.Set(member.Store.UsedBytes);
            fileSize.Set(member.Store.SizeBytes);
            storeFormat.Set(member.Store.Format);
            puts.IncTo(member.Store.Counters.Puts);
            deletions.IncTo(member.Store.Counters.Deletions);
            ranges.IncTo(member.Store.Counters.Ranges);
            oldPuts.IncTo(member.Store.Counters.Puts);
            oldDeletions.IncTo(member.Store.Counters.Deletions);
            oldRanges.IncTo(member.Store.Counters.Ranges);
            freeDisk?.Set(member.Metrics.FreeDiskBytes);
            quota.Set(member.QuotaBytes == long.MaxValue ? -1 : member.QuotaBytes);
            keys.Set(member.Store.Keys);
            revision.Set(member.Store.CurrentRevision);
            compacted.Set(member.Store.CompactRevision);
            watchers.Set(member.Watches.WatcherCount);
            streams.Set(member.Watches.StreamCount);
            slowWatchers.Set(member.Watches.SlowWatcherCount);
            pendingEvents.Set(member.Watches.PendingEventCount);
            transactions.IncTo(member.Store.Counters.Transactions);
            oldTransactions.IncTo(member.Store.Counters.Transactions);
            granted.IncTo(member.Store.Counters.LeasesGranted);
            revoked.IncTo(member.Store.Counters.LeasesRevoked);
            slowApplies.IncTo(member.Metrics.SlowApplies);
            installing.Set(member.Metrics.SnapshotsBeingInstalled);
            lateHeartbeats.IncTo(member.Metrics.Peers.Sum(static peer => peer.LateHeartbeats));
            foreach (PeerMetrics peer in member.Metrics.Peers)
            {
                string name = peer.Peer.ToString();
                receivedBytes.WithLabels(name).IncTo(peer.ReceivedBytes);
                sentBytes.WithLabels(name).IncTo(peer.SentBytes);
                dropped.WithLabels(name).IncTo(peer.DroppedMessages);
                bool isMember = status.Configuration.Voters.Contains(peer.Peer) || status.Configuration.IsLearner(peer.Peer);
                knownPeers.WithLabels(self, name).Set(isMember ? 1 : 0);
                activePeers.WithLabels(self, name).Set(member.Host.IsConnected(peer.Peer) ? 1 : 0);
            }

            process.Read();
        });
    }

    /// <summary>What is counted of gRPC calls.</summary>
    public CallMetrics Calls { get; }

    public async Task WriteAsync(HttpContext context)
    {
        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        StringBuilder text = _registry.Collect();
        ReplicaMetrics metrics = _member.Metrics;
        HistogramText.Append(text, "etcd_disk_wal_fsync_duration_seconds", "How long making a batch of log writes durable took.", metrics.LogSyncSeconds);
        HistogramText.Append(text, "etcd_disk_wal_write_duration_seconds", "How long writing a batch into the log took.", metrics.LogWriteSeconds);
        HistogramText.Append(text, "etcd_disk_backend_commit_duration_seconds", "How long applying a batch to the store took.", metrics.ApplySeconds);
        _member.Meters.Requests.AppendTo(text);
        SnapshotMetrics.Append(text, metrics);
        AdmissionMetrics.Append(text, _admission);
        _writes.Append(text, _member.Metrics.UnattendedRefused);
        await context.Response.WriteAsync(text.ToString(), context.RequestAborted).ConfigureAwait(false);
    }
}
