# Alerts for a cluster of Veche. Load it with rule_files in prometheus.yml, and scrape /metrics of every member under one job whose name
# begins with 'veche'. Each cluster needs a job of its own. What to do about an alert: the section that its runbook names. The Debian package has
# docs/ in /usr/share/doc/veche.
groups:
  - name: veche-cluster
    rules:
      # A leader that loses its quorum steps down, so this holds for any number of members, learners and quorum sizes.
      - alert: VecheNoQuorum
        expr: sum by (job) (up{job=~"veche.*"}) and (max by (job) (etcd_server_has_leader{job=~"veche.*"}) == 0 or max by (job) (up{job=~"veche.*"}) == 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} of its members answer, and none of them knows a leader."
          runbook: docs/runbooks.md#no-majority
      # The leader says how many may fail, and the members how many they are, because a target can vanish. For earlier versions, targets count.
      - alert: VecheNoFailureToSpare
        expr: >-
          (count by (job) (etcd_server_has_leader{job=~"veche.*"} == 1 unless etcd_server_is_learner{job=~"veche.*"} == 1)
            and (max by (job) (veche_cluster_may_fail{job=~"veche.*"})
              or count by (job) (etcd_server_has_leader{job=~"veche.*"} == 1 unless etcd_server_is_learner{job=~"veche.*"} == 1)
              - (max by (job) (veche_cluster_quorum{job=~"veche.*"}) or floor(count by (job) (up{job=~"veche.*"}) / 2) + 1)) == 0)
          < (max by (job) (veche_autopilot_wanted_voters{job=~"veche.*"} > 0)
            or max by (job) (veche_cluster_voters{job=~"veche.*"}) or count by (job) (up{job=~"veche.*"}))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} voters answer and know a leader. One more that fails stops all writes."
          runbook: docs/runbooks.md#a-member-is-down
      - alert: VecheTwoHistories
        expr: max by (job) (veche_other_history{job=~"veche.*"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: members hold two histories, and each may have writes that the other lacks."
          runbook: docs/runbooks.md#two-histories
      - alert: VecheAutopilotWaiting
        expr: max by (job) (veche_autopilot_waiting{job=~"veche.*"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: autopilot cannot bring the cluster to its wanted size."
          runbook: docs/runbooks.md#autopilot-waits
      # etcd lists itself among its known peers, and has no connection to itself.
      - alert: VecheMemberDown
        expr: >-
          max by (job, Remote) (
            etcd_network_known_peers{job=~"veche.*"} == 1
            unless on (job, instance, Remote) label_replace(etcd_server_id{job=~"veche.*"}, "Remote", "$1", "server_id", "(.*)"))
          unless max by (job, Remote) (etcd_network_active_peers{job=~"veche.*"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: no member is connected to member {{ $labels.Remote }}."
          runbook: docs/runbooks.md#a-member-is-down
      - alert: VecheMemberNotScraped
        expr: up{job=~"veche.*"} == 0 or max by (job) (veche_cluster_members{job=~"veche.*"}) > count by (job) (up{job=~"veche.*"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: {{ with $labels.instance }}{{ . }} does not answer{{ else }}a member has no target{{ end }}, so its state is unknown."
          runbook: docs/runbooks.md#a-member-is-down
      # Prometheus knows a job's name for a day after its last target has vanished. After that, only the absence of all jobs shows.
      - alert: VecheNoTargets
        expr: (count by (job) (last_over_time(up{job=~"veche.*"}[1d])) unless count by (job) (up{job=~"veche.*"})) or on () absent(up{job=~"veche.*"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ with $labels.job }}{{ . }}{{ else }}Veche{{ end }}: Prometheus has no targets, so the state of the cluster is unknown."
          runbook: docs/runbooks.md#no-member-can-be-seen
      - alert: VecheNoLeader
        expr: etcd_server_has_leader{job=~"veche.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader: it can neither write nor read the newest."
          runbook: docs/runbooks.md#no-majority
      - alert: VecheElectionOverdue
        expr: min by (job) (veche_election_overdue{job=~"veche.*"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: no member has known a leader for an election timeout."
          runbook: docs/runbooks.md#no-majority
      # A day has 2880 steps of 30 s. Those before the first scrape count as available.
      - alert: VecheAvailabilityLow
        expr: >-
          count_over_time((max by (job) (up{job=~"veche.*"}) unless max by (job) (etcd_server_has_leader{job=~"veche.*"}) == 1)[1d:30s])
          / 2880 > 0.001
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} had a quorum for less than 99.9% of the last day."
          runbook: docs/runbooks.md#no-majority
      - alert: VecheManyElections
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total{job=~"veche.*"}[1h])) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} had {{ $value | humanize }} new leaders within an hour. Each stops writes for a moment."
          runbook: docs/runbooks.md#leaders-do-not-stay
      - alert: VecheLeaderFlapping
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total{job=~"veche.*"}[1h])) > 5
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} had more than five new leaders within an hour."
          runbook: docs/runbooks.md#leaders-do-not-stay
      - alert: VecheFollowerLagging
        expr: max by (job, member) (veche_follower_lag_seconds{job=~"veche.*"}) > 10
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.member }} is {{ $value | humanizeDuration }} behind the leader."
          runbook: docs/runbooks.md#a-member-is-behind
      - alert: VecheFollowerFarBehind
        expr: max by (job, member) (veche_follower_lag_seconds{job=~"veche.*"}) > 60
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.member }} is {{ $value | humanizeDuration }} behind the leader."
          runbook: docs/runbooks.md#a-member-is-behind
      - alert: VecheMemberBehind
        expr: max by (job) (etcd_server_proposals_committed_total{job=~"veche.*"}) - on (job) group_right () etcd_server_proposals_applied_total{job=~"veche.*"} > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value | humanize }} entries behind the others."
          runbook: docs/runbooks.md#a-member-is-behind
      - alert: VecheNotCopied
        expr: max by (job) (veche_entries_not_copied{job=~"veche.*"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} committed entries are held by fewer members with data than a majority. A witness stands in for a member that is away."
          runbook: docs/runbooks.md#a-witness-stands-in

  - name: veche-requests
    rules:
      - alert: VecheWritesSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(veche_write_seconds_bucket{job=~"veche.*"}[5m]))) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: one write in a hundred takes longer than {{ $value | humanizeDuration }}."
          runbook: docs/runbooks.md#writes-are-slow
      - alert: VecheWritesUnknown
        expr: sum by (job) (rate(veche_writes_total{job=~"veche.*", outcome="unknown"}[5m])) / sum by (job) (rate(veche_writes_total{job=~"veche.*"}[5m])) > 0.01
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: {{ $value | humanizePercentage }} of the writes had no answer in time."
          runbook: docs/runbooks.md#writes-end-without-an-answer
      - alert: VecheWritesTimeOut
        expr: >-
          sum by (job) (rate(veche_writes_total{job=~"veche.*", outcome="unknown"}[5m]))
          / sum by (job) (rate(veche_writes_total{job=~"veche.*"}[5m])) > 0.1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: {{ $value | humanizePercentage }} of the writes had no answer in time."
          runbook: docs/runbooks.md#writes-end-without-an-answer
      # Needs --veche-canary-interval.
      - alert: VecheCanaryFailing
        expr: >-
          sum by (job, instance) (increase(veche_canaries_total{job=~"veche.*"}[5m]))
          > 2 * sum by (job, instance) (increase(veche_canaries_total{job=~"veche.*", outcome="whole"}[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: most of its canary writes were not read back. Its log says why."
          runbook: docs/runbooks.md#writes-end-without-an-answer
      - alert: VecheOverloaded
        expr: sum by (job) (rate(veche_writes_shed_total{job=~"veche.*"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} refuses {{ $value | humanize }} writes a second, because they would wait too long."
          runbook: docs/runbooks.md#more-is-written-than-can-be-done
      - alert: VecheAcknowledgedWritesLost
        expr: sum by (job) (increase(veche_acknowledged_writes_lost_total{job=~"veche.*"}[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: writes that were acknowledged below majority were lost in a failover. They are in rollback files."
          runbook: docs/runbooks.md#a-failover-took-writes-back

  - name: veche-disks
    rules:
      - alert: VecheDiskSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~"veche.*"}[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: its disk takes {{ $value | humanizeDuration }} to make a write durable."
          runbook: docs/runbooks.md#a-disk-is-slow
      - alert: VecheDiskSpaceLow
        expr: veche_volume_free_bytes{job=~"veche.*"} / veche_volume_size_bytes{job=~"veche.*"} < 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of its {{ $labels.volume }} volume is free."
          runbook: docs/runbooks.md#a-disk-is-full
      - alert: VecheDiskFull
        expr: veche_disk_free_bytes{job=~"veche.*"} < 1e9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanize1024 }}B are free on its disk. Below 128 MiB it refuses writes."
          runbook: docs/runbooks.md#a-disk-is-full
      - alert: VecheQuotaUsedUp
        expr: etcd_mvcc_db_total_size_in_use_in_bytes{job=~"veche.*"} / (etcd_server_quota_backend_bytes{job=~"veche.*"} > 0) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the data takes {{ $value | humanizePercentage }} of its quota. At 100% writes are refused."
          runbook: docs/runbooks.md#the-quota-is-used-up
      - alert: VecheNoSpaceAlarm
        expr: max by (job) (veche_alarm_active{job=~"veche.*", alarm="NOSPACE"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: the NOSPACE alarm is active. Only reads and deletes work until it is disarmed."
          runbook: docs/runbooks.md#the-quota-is-used-up
      - alert: VecheFilesUsedUp
        expr: process_open_fds{job=~"veche.*"} / process_max_fds{job=~"veche.*"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of the files open that it may. Without more, no client can connect."
          runbook: docs/runbooks.md#a-member-has-too-many-files-open

  - name: veche-integrity
    rules:
      - alert: VecheStateDamaged
        expr: veche_state_quarantined{job=~"veche.*"} == 1 or increase(veche_state_repairs_total{job=~"veche.*"}[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: its state was damaged or differed from the others'. It serves nothing until it has theirs."
          runbook: docs/runbooks.md#data-was-damaged
      - alert: VecheCorruptAlarm
        expr: max by (job) (veche_alarm_active{job=~"veche.*", alarm="CORRUPT"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: the CORRUPT alarm is active. The members' states differ."
          runbook: docs/runbooks.md#data-was-damaged
      - alert: VecheLogDamaged
        expr: veche_member_recovering{job=~"veche.*"} == 1 or increase(veche_log_repairs_total{job=~"veche.*"}[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: its log was damaged and is filled by the others. Look at its disk."
          runbook: docs/runbooks.md#data-was-damaged

  - name: veche-certificates
    rules:
      - alert: VecheCertificateExpiresSoon
        expr: veche_certificate_not_after_timestamp_seconds{job=~"veche.*"} - time() < 28 * 86400 > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a certificate in --{{ $labels.setting }} expires in {{ $value | humanizeDuration }}."
          runbook: docs/runbooks.md#a-certificate-expires
      - alert: VecheCertificateInvalid
        expr: veche_certificate_not_after_timestamp_seconds{job=~"veche.*"} <= time() or veche_certificate_not_before_timestamp_seconds{job=~"veche.*"} > time()
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: a certificate in --{{ $labels.setting }} has expired or is not valid yet. New connections fail."
          runbook: docs/runbooks.md#a-certificate-expires
      - alert: VecheCertificateReloadFailed
        expr: veche_certificate_reload_failed{job=~"veche.*"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: its changed {{ $labels.side }} TLS files cannot be loaded. It uses the earlier ones, and a restart would fail."
          runbook: docs/runbooks.md#a-certificate-expires

  - name: veche-archive
    rules:
      - alert: VecheArchiveStale
        expr: time() - max by (job) (veche_archive_timestamp_seconds{job=~"veche.*"}) > 300 and max by (job) (etcd_server_proposals_applied_total{job=~"veche.*"}) > max by (job) (veche_archive_index{job=~"veche.*"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: the archive lacks the last {{ $value | humanizeDuration }}. If the cluster is lost now, so are they."
          runbook: docs/runbooks.md#the-archive-is-behind
      - alert: VecheArchiveUnconfirmed
        expr: max by (job) (veche_archive_unconfirmed{job=~"veche.*"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: it took the archive over at another address. Restores and standbys treat it as a possible clone."
          runbook: docs/runbooks.md#the-archive-is-behind
      - alert: VecheArchiveGap
        expr: sum by (job) (increase(veche_archive_gaps_total{job=~"veche.*"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: the archive could not be written for so long that it has a gap. No state within it can be restored."
          runbook: docs/runbooks.md#the-archive-has-a-gap

  # Scrape a standby under a job of its own.
  - name: veche-standby
    rules:
      # An archive is written at intervals, so raise the threshold above --veche-archive-interval for a standby that follows one.
      - alert: VecheStandbyBehind
        expr: min by (job) (veche_standby_lag_seconds{job=~"veche.*"}) > 30 and max by (job) (veche_standby_following{job=~"veche.*"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: the standby lacks the last {{ $value | humanizeDuration }}. A failover would lose them."
          runbook: docs/runbooks.md#a-standby-is-behind
      - alert: VecheStandbyStopped
        expr: max by (job) (veche_standby_following{job=~"veche.*"}) == 0 and max by (job) (veche_cluster_role{job=~"veche.*", role="standby"}) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: the standby does not follow its source. The source's site may be lost."
          runbook: docs/runbooks.md#a-standby-does-not-follow
      - alert: VecheStandbyBroken
        expr: max by (job) (veche_cluster_standby_broken{job=~"veche.*"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: a standby of this primary has stopped following, or a second cluster was promoted."
          runbook: docs/runbooks.md#a-standby-does-not-follow
      - alert: VecheStandbyUnreachable
        expr: max by (job) (veche_cluster_standby_unreachable{job=~"veche.*"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: this primary cannot call a standby, and would not learn of its promotion."
          runbook: docs/runbooks.md#a-standby-does-not-follow
      - alert: VecheStandbyCopying
        expr: min by (job) (veche_cluster_role{job=~"veche.*", role="copying"}) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: the copy of the source is not complete, so this cluster cannot take over."
          runbook: docs/runbooks.md#a-standby-does-not-follow
      - alert: VecheClusterFenced
        expr: max by (job) (veche_cluster_role{job=~"veche.*", role="fenced"}) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: the cluster is fenced. It refuses writes, and is not a standby."
          runbook: docs/runbooks.md#a-cluster-is-fenced
      - alert: VecheFailoverRolledBack
        expr: max by (job) (veche_standby_rollback_files{job=~"veche.*"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: this cluster keeps writes in rollback files that the primary may lack."
          runbook: docs/runbooks.md#a-site-is-lost
