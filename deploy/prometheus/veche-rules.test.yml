# promtool test rules veche-rules.test.yml: each alert fires when it should, and none of them in a cluster that is well.
rule_files: [veche-rules.yml]
evaluation_interval: 30s

tests:
  - name: a cluster that is well
    interval: 30s
    input_series:
      - {series: 'up{job="veche", instance="a"}', values: '1x240'}
      - {series: 'up{job="veche", instance="b"}', values: '1x240'}
      - {series: 'up{job="veche", instance="c"}', values: '1x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="a"}', values: '1x240'}
      - {series: 'etcd_server_leader_changes_seen_total{job="veche", instance="a"}', values: '1x240'}
      - {series: 'etcd_server_proposals_committed_total{job="veche", instance="a"}', values: '0+3000x240'}
      - {series: 'etcd_server_proposals_committed_total{job="veche", instance="b"}', values: '0+3000x240'}
      - {series: 'etcd_server_proposals_applied_total{job="veche", instance="a"}', values: '0+3000x240'}
      - {series: 'etcd_server_proposals_applied_total{job="veche", instance="b"}', values: '0+3000x240'}
      - {series: 'veche_entries_not_copied{job="veche", instance="a"}', values: '0x240'}
      - {series: 'veche_write_seconds_bucket{job="veche", instance="a", le="0.1"}', values: '0+100x240'}
      - {series: 'veche_write_seconds_bucket{job="veche", instance="a", le="+Inf"}', values: '0+100x240'}
      - {series: 'veche_writes_total{job="veche", instance="a", outcome="success"}', values: '0+100x240'}
      - {series: 'veche_writes_total{job="veche", instance="a", outcome="unknown"}', values: '0x240'}
      - {series: 'veche_writes_shed_total{job="veche", instance="a"}', values: '0x240'}
      - {series: 'veche_acknowledged_writes_lost_total{job="veche", instance="a"}', values: '0x240'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="veche", instance="a", le="0.008"}', values: '0+100x240'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="veche", instance="a", le="+Inf"}', values: '0+100x240'}
      - {series: 'veche_disk_free_bytes{job="veche", instance="a"}', values: '50000000000x240'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="veche", instance="a"}', values: '1000000x240'}
      - {series: 'etcd_server_quota_backend_bytes{job="veche", instance="a"}', values: '2147483648x240'}
      - {series: 'process_open_fds{job="veche", instance="a"}', values: '100x240'}
      - {series: 'process_max_fds{job="veche", instance="a"}', values: '65536x240'}
      - {series: 'veche_state_quarantined{job="veche", instance="a"}', values: '0x240'}
      - {series: 'veche_state_repairs_total{job="veche", instance="a"}', values: '0x240'}
      - {series: 'veche_member_recovering{job="veche", instance="a"}', values: '0x240'}
      - {series: 'veche_log_repairs_total{job="veche", instance="a"}', values: '0x240'}
      - {series: 'veche_archive_timestamp_seconds{job="veche", instance="a"}', values: '0+30x240'}
      - {series: 'veche_archive_index{job="veche", instance="a"}', values: '0+2999x240'}
      - {series: 'veche_archive_gaps_total{job="veche", instance="a"}', values: '0x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="b"}', values: '1x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="c"}', values: '1x240'}
      - {series: 'veche_cluster_members{job="veche", instance="a"}', values: '3x240'}
      - {series: 'veche_cluster_voters{job="veche", instance="a"}', values: '3x240'}
      - {series: 'veche_cluster_quorum{job="veche", instance="a"}', values: '2x240'}
      - {series: 'etcd_network_known_peers{job="veche", instance="a", Remote="b2"}', values: '1x240'}
      - {series: 'etcd_network_active_peers{job="veche", instance="a", Remote="b2"}', values: '1x240'}
      - {series: 'veche_alarm_active{job="veche", instance="a", alarm="NOSPACE"}', values: '0x240'}
      - {series: 'veche_certificate_not_after_timestamp_seconds{job="veche", instance="a", setting="cert-file"}', values: '2600000x240'}
      - {series: 'veche_certificate_not_before_timestamp_seconds{job="veche", instance="a", setting="cert-file"}', values: '0x240'}
      - {series: 'veche_certificate_reload_failed{job="veche", instance="a", side="client"}', values: '0x240'}
      # A member that was removed.
      - {series: 'etcd_network_known_peers{job="veche", instance="a", Remote="d4"}', values: '0x240'}
      - {series: 'etcd_network_active_peers{job="veche", instance="a", Remote="d4"}', values: '0x240'}
      # Without a quota the metric is -1.
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="veche", instance="b"}', values: '1000000x240'}
      - {series: 'etcd_server_quota_backend_bytes{job="veche", instance="b"}', values: '-1x240'}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 110m, exp_samples: []}

  - name: one of three members of an earlier version is down, then two
    interval: 30s
    input_series:
      - {series: 'up{job="veche", instance="a"}', values: '1x240'}
      - {series: 'up{job="veche", instance="b"}', values: '1x40 0x200'}
      - {series: 'up{job="veche", instance="c"}', values: '0x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="a"}', values: '1x40 0x200'}
      - {series: 'etcd_server_has_leader{job="veche", instance="b"}', values: '1x40 stale'}
    alert_rule_test:
      - eval_time: 10m
        alertname: VecheNoFailureToSpare
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: 2 voters answer and know a leader. One more that fails stops all writes.", runbook: "docs/runbooks.md#a-member-is-down"}
      - {eval_time: 10m, alertname: VecheNoQuorum, exp_alerts: []}
      - {eval_time: 10m, alertname: VecheNoLeader, exp_alerts: []}
      - eval_time: 30m
        alertname: VecheNoQuorum
        exp_alerts:
          - exp_labels: {severity: critical, job: veche}
            exp_annotations: {summary: "veche: 1 of its members answer, and none of them knows a leader.", runbook: "docs/runbooks.md#no-majority"}
      - eval_time: 30m
        alertname: VecheNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: veche, instance: a}
            exp_annotations: {summary: "a knows no leader: it can neither write nor read the newest.", runbook: "docs/runbooks.md#no-majority"}

  - name: one of five is down
    interval: 30s
    input_series:
      - {series: 'up{job="veche", instance="a"}', values: '1x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="a"}', values: '1x240'}
      - {series: 'up{job="veche", instance="b"}', values: '1x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="b"}', values: '1x240'}
      - {series: 'up{job="veche", instance="c"}', values: '1x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="c"}', values: '1x240'}
      - {series: 'up{job="veche", instance="d"}', values: '1x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="d"}', values: '1x240'}
      - {series: 'up{job="veche", instance="e"}', values: '0x240'}
      - {series: 'veche_cluster_members{job="veche", instance="a"}', values: '5x240'}
      - {series: 'veche_cluster_voters{job="veche", instance="a"}', values: '5x240'}
      - {series: 'veche_cluster_quorum{job="veche", instance="a"}', values: '3x240'}
      - {series: 'etcd_network_known_peers{job="veche", instance="a", Remote="e5"}', values: '1x240'}
      - {series: 'etcd_network_active_peers{job="veche", instance="a", Remote="e5"}', values: '0x240'}
    alert_rule_test:
      - eval_time: 20m
        alertname: VecheMemberDown
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, Remote: e5}
            exp_annotations: {summary: "veche: no member is connected to member e5.", runbook: "docs/runbooks.md#a-member-is-down"}
      - eval_time: 20m
        alertname: VecheMemberNotScraped
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, instance: e}
            exp_annotations: {summary: "veche: e does not answer, so its state is unknown.", runbook: "docs/runbooks.md#a-member-is-down"}
      - {eval_time: 20m, alertname: VecheNoFailureToSpare, exp_alerts: []}
      - {eval_time: 20m, alertname: VecheNoQuorum, exp_alerts: []}

  - name: one of three is lost, and its target vanishes
    interval: 30s
    input_series:
      - {series: 'up{job="veche", instance="a"}', values: '1x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="a"}', values: '1x240'}
      - {series: 'up{job="veche", instance="b"}', values: '1x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="b"}', values: '1x240'}
      - {series: 'up{job="veche", instance="c"}', values: '1x10 stale'}
      - {series: 'veche_cluster_members{job="veche", instance="a"}', values: '3x240'}
      - {series: 'veche_cluster_voters{job="veche", instance="a"}', values: '3x240'}
      - {series: 'veche_cluster_quorum{job="veche", instance="a"}', values: '2x240'}
      - {series: 'etcd_network_known_peers{job="veche", instance="a", Remote="c3"}', values: '1x240'}
      - {series: 'etcd_network_active_peers{job="veche", instance="a", Remote="c3"}', values: '1x10 0x230'}
    alert_rule_test:
      - eval_time: 20m
        alertname: VecheMemberDown
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, Remote: c3}
            exp_annotations: {summary: "veche: no member is connected to member c3.", runbook: "docs/runbooks.md#a-member-is-down"}
      - eval_time: 20m
        alertname: VecheMemberNotScraped
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: a member has no target, so its state is unknown.", runbook: "docs/runbooks.md#a-member-is-down"}
      - eval_time: 20m
        alertname: VecheNoFailureToSpare
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: 2 voters answer and know a leader. One more that fails stops all writes.", runbook: "docs/runbooks.md#a-member-is-down"}

  - name: autopilot has removed one of three, and finds no spare
    interval: 30s
    input_series:
      - {series: 'etcd_server_has_leader{job="veche", instance="a"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{job="veche", instance="b"}', values: '1x40'}
      - {series: 'veche_cluster_voters{job="veche", instance="a"}', values: '2x40'}
      - {series: 'veche_cluster_quorum{job="veche", instance="a"}', values: '2x40'}
      - {series: 'veche_autopilot_wanted_voters{job="veche", instance="a"}', values: '3x40'}
    alert_rule_test:
      - eval_time: 10m
        alertname: VecheNoFailureToSpare
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: 2 voters answer and know a leader. One more that fails stops all writes.", runbook: "docs/runbooks.md#a-member-is-down"}

  - name: four of five answer, and only one of them may lead
    interval: 30s
    input_series:
      - {series: 'etcd_server_has_leader{job="veche", instance="a"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{job="veche", instance="b"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{job="veche", instance="c"}', values: '1x40'}
      - {series: 'etcd_server_has_leader{job="veche", instance="d"}', values: '1x40'}
      - {series: 'veche_cluster_voters{job="veche", instance="a"}', values: '5x40'}
      - {series: 'veche_cluster_quorum{job="veche", instance="a"}', values: '3x40'}
      - {series: 'veche_cluster_may_fail{job="veche", instance="a", leader="1"}', values: '0x40'}
    alert_rule_test:
      - eval_time: 10m
        alertname: VecheNoFailureToSpare
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: 4 voters answer and know a leader. One more that fails stops all writes.", runbook: "docs/runbooks.md#a-member-is-down"}

  - name: a learner does not stand in for a voter
    interval: 30s
    input_series:
      - {series: 'up{job="veche", instance="a"}', values: '1x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="a"}', values: '1x240'}
      - {series: 'up{job="veche", instance="b"}', values: '1x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="b"}', values: '1x240'}
      - {series: 'up{job="veche", instance="d"}', values: '1x240'}
      - {series: 'etcd_server_has_leader{job="veche", instance="d"}', values: '1x240'}
      - {series: 'etcd_server_is_learner{job="veche", instance="d"}', values: '1x240'}
      - {series: 'up{job="veche", instance="c"}', values: '0x240'}
      - {series: 'veche_cluster_members{job="veche", instance="a"}', values: '4x240'}
      - {series: 'veche_cluster_voters{job="veche", instance="a"}', values: '3x240'}
      - {series: 'veche_cluster_quorum{job="veche", instance="a"}', values: '2x240'}
    alert_rule_test:
      - eval_time: 20m
        alertname: VecheNoFailureToSpare
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: 2 voters answer and know a leader. One more that fails stops all writes.", runbook: "docs/runbooks.md#a-member-is-down"}
      - {eval_time: 20m, alertname: VecheNoQuorum, exp_alerts: []}

  - name: the only member is healthy, and then down
    interval: 30s
    input_series:
      - {series: 'up{job="veche", instance="a"}', values: '1x40 0x200'}
      - {series: 'etcd_server_has_leader{job="veche", instance="a"}', values: '1x40 stale'}
      - {series: 'veche_cluster_voters{job="veche", instance="a"}', values: '1x40 stale'}
      - {series: 'veche_cluster_quorum{job="veche", instance="a"}', values: '1x40 stale'}
    alert_rule_test:
      - {eval_time: 15m, alertname: VecheNoFailureToSpare, exp_alerts: []}
      - {eval_time: 15m, alertname: VecheNoQuorum, exp_alerts: []}
      - eval_time: 30m
        alertname: VecheNoQuorum
        exp_alerts:
          - exp_labels: {severity: critical, job: veche}
            exp_annotations: {summary: "veche: 0 of its members answer, and none of them knows a leader.", runbook: "docs/runbooks.md#no-majority"}

  - name: all targets of one cluster vanish
    interval: 30s
    input_series:
      - {series: 'up{job="veche", instance="a"}', values: '1x10 stale'}
      - {series: 'up{job="veche-other", instance="x"}', values: '1x240'}
    alert_rule_test:
      - eval_time: 20m
        alertname: VecheNoTargets
        exp_alerts:
          - exp_labels: {severity: critical, job: veche}
            exp_annotations: {summary: "veche: Prometheus has no targets, so the state of the cluster is unknown.", runbook: "docs/runbooks.md#no-member-can-be-seen"}

  - name: there never was a target
    interval: 30s
    input_series:
      - {series: 'up{job="node", instance="x"}', values: '1x240'}
    alert_rule_test:
      - eval_time: 20m
        alertname: VecheNoTargets
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "Veche: Prometheus has no targets, so the state of the cluster is unknown.", runbook: "docs/runbooks.md#no-member-can-be-seen"}

  - name: alarms are active
    interval: 30s
    input_series:
      - {series: 'veche_alarm_active{job="veche", instance="a", alarm="NOSPACE"}', values: '1x240'}
      - {series: 'veche_alarm_active{job="veche", instance="a", alarm="CORRUPT"}', values: '1x240'}
    alert_rule_test:
      - eval_time: 5m
        alertname: VecheNoSpaceAlarm
        exp_alerts:
          - exp_labels: {severity: critical, job: veche}
            exp_annotations: {summary: "veche: the NOSPACE alarm is active. Only reads and deletes work until it is disarmed.", runbook: "docs/runbooks.md#the-quota-is-used-up"}
      - eval_time: 5m
        alertname: VecheCorruptAlarm
        exp_alerts:
          - exp_labels: {severity: critical, job: veche}
            exp_annotations: {summary: "veche: the CORRUPT alarm is active. The members' states differ.", runbook: "docs/runbooks.md#data-was-damaged"}

  - name: certificates expire, are not valid yet, or cannot be loaded
    interval: 30s
    input_series:
      - {series: 'veche_certificate_not_after_timestamp_seconds{job="veche", instance="a", setting="peer-cert-file"}', values: '2333400x240'}
      - {series: 'veche_certificate_not_before_timestamp_seconds{job="veche", instance="b", setting="cert-file"}', values: '1200x240'}
      - {series: 'veche_certificate_not_after_timestamp_seconds{job="veche", instance="c", setting="trusted-ca-file"}', values: '99999999x60 1x180'}
      - {series: 'veche_certificate_reload_failed{job="veche", instance="a", side="peer"}', values: '1x240'}
    alert_rule_test:
      - eval_time: 10m
        alertname: VecheCertificateExpiresSoon
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, instance: a, setting: peer-cert-file}
            exp_annotations: {summary: "a: a certificate in --peer-cert-file expires in 27d 0h 0m 0s.", runbook: "docs/runbooks.md#a-certificate-expires"}
      - eval_time: 10m
        alertname: VecheCertificateInvalid
        exp_alerts:
          - exp_labels: {severity: critical, job: veche, instance: b, setting: cert-file}
            exp_annotations: {summary: "b: a certificate in --cert-file has expired or is not valid yet. New connections fail.", runbook: "docs/runbooks.md#a-certificate-expires"}
      - eval_time: 40m
        alertname: VecheCertificateInvalid
        exp_alerts:
          - exp_labels: {severity: critical, job: veche, instance: c, setting: trusted-ca-file}
            exp_annotations: {summary: "c: a certificate in --trusted-ca-file has expired or is not valid yet. New connections fail.", runbook: "docs/runbooks.md#a-certificate-expires"}
      - eval_time: 10m
        alertname: VecheCertificateReloadFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, instance: a, side: peer}
            exp_annotations: {summary: "a: its changed peer TLS files cannot be loaded. It uses the earlier ones, and a restart would fail.", runbook: "docs/runbooks.md#a-certificate-expires"}

  - name: leaders come and go, and a member falls behind
    interval: 30s
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{job="veche", instance="a"}', values: '0+1x240'}
      - {series: 'etcd_server_proposals_committed_total{job="veche", instance="a"}', values: '0+3000x240'}
      - {series: 'etcd_server_proposals_committed_total{job="veche", instance="b"}', values: '0x240'}
      - {series: 'etcd_server_proposals_applied_total{job="veche", instance="a"}', values: '0+3000x240'}
      - {series: 'etcd_server_proposals_applied_total{job="veche", instance="b"}', values: '0x240'}
      - {series: 'veche_entries_not_copied{job="veche", instance="a"}', values: '7x240'}
    alert_rule_test:
      - eval_time: 90m
        alertname: VecheManyElections
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche had 120 new leaders within an hour. Each stops writes for a moment.", runbook: "docs/runbooks.md#leaders-do-not-stay"}
      - eval_time: 10m
        alertname: VecheMemberBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, instance: b}
            exp_annotations: {summary: "b is 60k entries behind the others.", runbook: "docs/runbooks.md#a-member-is-behind"}
      - eval_time: 10m
        alertname: VecheNotCopied
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: 7 committed entries are held by fewer members with data than a majority. A witness stands in for a member that is away.", runbook: "docs/runbooks.md#a-witness-stands-in"}

  - name: writes are slow, unanswered, refused and lost
    interval: 30s
    input_series:
      - {series: 'veche_write_seconds_bucket{job="veche", instance="a", le="1"}', values: '0+50x240'}
      - {series: 'veche_write_seconds_bucket{job="veche", instance="a", le="2"}', values: '0+100x240'}
      - {series: 'veche_write_seconds_bucket{job="veche", instance="a", le="+Inf"}', values: '0+100x240'}
      - {series: 'veche_writes_total{job="veche", instance="a", outcome="success"}', values: '0+75x240'}
      - {series: 'veche_writes_total{job="veche", instance="a", outcome="unknown"}', values: '0+25x240'}
      - {series: 'veche_writes_shed_total{job="veche", instance="a"}', values: '0+300x240'}
      - {series: 'veche_acknowledged_writes_lost_total{job="veche", instance="a"}', values: '0x10 2x230'}
    alert_rule_test:
      - eval_time: 15m
        alertname: VecheWritesSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: one write in a hundred takes longer than 1.98s.", runbook: "docs/runbooks.md#writes-are-slow"}
      - eval_time: 15m
        alertname: VecheWritesUnknown
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: 25% of the writes had no answer in time.", runbook: "docs/runbooks.md#writes-end-without-an-answer"}
      - eval_time: 15m
        alertname: VecheOverloaded
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche refuses 10 writes a second, because they would wait too long.", runbook: "docs/runbooks.md#more-is-written-than-can-be-done"}
      - eval_time: 15m
        alertname: VecheAcknowledgedWritesLost
        exp_alerts:
          - exp_labels: {severity: critical, job: veche}
            exp_annotations: {summary: "veche: writes that were acknowledged below majority were lost in a failover. They are in rollback files.", runbook: "docs/runbooks.md#a-failover-took-writes-back"}

  - name: disks and files run out, and data is damaged
    interval: 30s
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="veche", instance="a", le="1"}', values: '0x240'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="veche", instance="a", le="2"}', values: '0+100x240'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="veche", instance="a", le="+Inf"}', values: '0+100x240'}
      - {series: 'veche_disk_free_bytes{job="veche", instance="a"}', values: '536870912x240'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="veche", instance="a"}', values: '900x240'}
      - {series: 'etcd_server_quota_backend_bytes{job="veche", instance="a"}', values: '1000x240'}
      - {series: 'process_open_fds{job="veche", instance="a"}', values: '900x240'}
      - {series: 'process_max_fds{job="veche", instance="a"}', values: '1000x240'}
      - {series: 'veche_state_quarantined{job="veche", instance="a"}', values: '1x240'}
      - {series: 'veche_state_repairs_total{job="veche", instance="b"}', values: '0x10 1x230'}
      - {series: 'veche_member_recovering{job="veche", instance="a"}', values: '1x240'}
      - {series: 'etcd_server_proposals_applied_total{job="veche", instance="a"}', values: '1000x240'}
      - {series: 'veche_archive_timestamp_seconds{job="veche", instance="a"}', values: '0x240'}
      - {series: 'veche_archive_index{job="veche", instance="a"}', values: '900x240'}
      - {series: 'veche_archive_gaps_total{job="veche", instance="a"}', values: '0x10 1x230'}
      - {series: 'veche_archive_unconfirmed{job="veche", instance="a"}', values: '1x240'}
    alert_rule_test:
      - eval_time: 20m
        alertname: VecheDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, instance: a}
            exp_annotations: {summary: "a: its disk takes 1.99s to make a write durable.", runbook: "docs/runbooks.md#a-disk-is-slow"}
      - eval_time: 20m
        alertname: VecheDiskFull
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, instance: a}
            exp_annotations: {summary: "a: 512MiB are free on its disk. Below 128 MiB it refuses writes.", runbook: "docs/runbooks.md#a-disk-is-full"}
      - eval_time: 20m
        alertname: VecheQuotaUsedUp
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, instance: a}
            exp_annotations: {summary: "a: the data takes 90% of its quota. At 100% writes are refused.", runbook: "docs/runbooks.md#the-quota-is-used-up"}
      - eval_time: 20m
        alertname: VecheFilesUsedUp
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, instance: a}
            exp_annotations: {summary: "a has 90% of the files open that it may. Without more, no client can connect.", runbook: "docs/runbooks.md#a-member-has-too-many-files-open"}
      - eval_time: 20m
        alertname: VecheStateDamaged
        exp_alerts:
          - exp_labels: {severity: critical, job: veche, instance: a}
            exp_annotations: {summary: "a: its state was damaged or differed from the others'. It serves nothing until it has theirs.", runbook: "docs/runbooks.md#data-was-damaged"}
          - exp_labels: {severity: critical, job: veche, instance: b}
            exp_annotations: {summary: "b: its state was damaged or differed from the others'. It serves nothing until it has theirs.", runbook: "docs/runbooks.md#data-was-damaged"}
      - eval_time: 20m
        alertname: VecheLogDamaged
        exp_alerts:
          - exp_labels: {severity: critical, job: veche, instance: a}
            exp_annotations: {summary: "a: its log was damaged and is filled by the others. Look at its disk.", runbook: "docs/runbooks.md#data-was-damaged"}
      - eval_time: 20m
        alertname: VecheArchiveStale
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: the archive lacks the last 20m 0s. If the cluster is lost now, so are they.", runbook: "docs/runbooks.md#the-archive-is-behind"}
      - eval_time: 20m
        alertname: VecheArchiveUnconfirmed
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: it took the archive over at another address. Restores and standbys treat it as a possible clone.", runbook: "docs/runbooks.md#the-archive-is-behind"}
      - eval_time: 20m
        alertname: VecheArchiveGap
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: the archive could not be written for so long that it has a gap. No state within it can be restored.", runbook: "docs/runbooks.md#the-archive-has-a-gap"}

  - name: a primary's standby stops, and then does not answer
    interval: 1m
    input_series:
      - {series: 'veche_cluster_standby_broken{job="veche", instance="a"}', values: '0x9 1x9 0x9'}
      - {series: 'veche_cluster_standby_unreachable{job="veche", instance="a"}', values: '0x19 1x9'}
    alert_rule_test:
      - {eval_time: 9m, alertname: VecheStandbyBroken, exp_alerts: []}
      - {eval_time: 22m, alertname: VecheStandbyUnreachable, exp_alerts: []}
      - eval_time: 15m
        alertname: VecheStandbyBroken
        exp_alerts:
          - exp_labels: {severity: critical, job: veche}
            exp_annotations:
              summary: "veche: a standby of this primary has stopped following, or a second cluster was promoted."
              runbook: docs/runbooks.md#a-standby-does-not-follow
      - eval_time: 28m
        alertname: VecheStandbyUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations:
              summary: "veche: this primary cannot call a standby, and would not learn of its promotion."
              runbook: docs/runbooks.md#a-standby-does-not-follow
  - name: a standby copies, follows, falls behind, stops, and is fenced
    interval: 1m
    input_series:
      - {series: 'veche_cluster_role{job="veche-b", instance="a", role="copying"}', values: '1x39 0x39'}
      - {series: 'veche_cluster_role{job="veche-b", instance="a", role="standby"}', values: '0x39 1x29 0x9'}
      - {series: 'veche_cluster_role{job="veche-b", instance="a", role="fenced"}', values: '0x69 1x9'}
      - {series: 'veche_standby_following{job="veche-b", instance="a"}', values: '0x39 1x19 0x19'}
      - {series: 'veche_standby_lag_seconds{job="veche-b", instance="a"}', values: '_x40 0.2x9 90x19'}
      - {series: 'veche_standby_rollback_files{job="veche-b", instance="a"}', values: '0x69 1x9'}
    alert_rule_test:
      - {eval_time: 20m, alertname: VecheStandbyCopying, exp_alerts: []}
      - {eval_time: 35m, alertname: VecheStandbyStopped, exp_alerts: []}
      - eval_time: 35m
        alertname: VecheStandbyCopying
        exp_alerts:
          - exp_labels: {severity: warning, job: veche-b}
            exp_annotations:
              summary: "veche-b: the copy of the source is not complete, so this cluster cannot take over."
              runbook: docs/runbooks.md#a-standby-does-not-follow
      - {eval_time: 49m, alertname: VecheStandbyBehind, exp_alerts: []}
      - {eval_time: 49m, alertname: VecheStandbyStopped, exp_alerts: []}
      - {eval_time: 49m, alertname: VecheStandbyCopying, exp_alerts: []}
      - {eval_time: 49m, alertname: VecheClusterFenced, exp_alerts: []}
      - {eval_time: 49m, alertname: VecheFailoverRolledBack, exp_alerts: []}
      - eval_time: 58m
        alertname: VecheStandbyBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: veche-b}
            exp_annotations:
              summary: "veche-b: the standby lacks the last 1m 30s. A failover would lose them."
              runbook: docs/runbooks.md#a-standby-is-behind
      - {eval_time: 68m, alertname: VecheStandbyBehind, exp_alerts: []}
      - eval_time: 68m
        alertname: VecheStandbyStopped
        exp_alerts:
          - exp_labels: {severity: critical, job: veche-b}
            exp_annotations:
              summary: "veche-b: the standby does not follow its source. The source's site may be lost."
              runbook: docs/runbooks.md#a-standby-does-not-follow
      - eval_time: 75m
        alertname: VecheClusterFenced
        exp_alerts:
          - exp_labels: {severity: critical, job: veche-b}
            exp_annotations:
              summary: "veche-b: the cluster is fenced. It refuses writes, and is not a standby."
              runbook: docs/runbooks.md#a-cluster-is-fenced
      - eval_time: 75m
        alertname: VecheFailoverRolledBack
        exp_alerts:
          - exp_labels: {severity: warning, job: veche-b}
            exp_annotations:
              summary: "veche-b: this cluster keeps writes in rollback files that the primary may lack."
              runbook: docs/runbooks.md#a-site-is-lost

  - name: one cluster is just beyond each threshold, and another within it
    interval: 30s
    input_series:
      - {series: 'up{job="veche", instance="a"}', values: '1x40'}
      - {series: 'up{job="veche-well", instance="a"}', values: '1x40'}
      - {series: 'veche_election_overdue{job="veche", instance="a"}', values: '1x40'}
      - {series: 'veche_election_overdue{job="veche-well", instance="a"}', values: '0x40'}
      - {series: 'etcd_server_has_leader{job="veche", instance="a"}', values: '1x9 0x2 1x30'}
      - {series: 'etcd_server_has_leader{job="veche-well", instance="a"}', values: '1x9 0x1 1x30'}
      - {series: 'etcd_server_leader_changes_seen_total{job="veche", instance="a"}', values: '0+1x6 6x40'}
      - {series: 'etcd_server_leader_changes_seen_total{job="veche-well", instance="a"}', values: '0+1x4 4x40'}
      - {series: 'veche_follower_lag_seconds{job="veche", instance="a", member="b1"}', values: '61x40'}
      - {series: 'veche_follower_lag_seconds{job="veche-well", instance="a", member="b1"}', values: '10x40'}
      - {series: 'veche_writes_total{job="veche", instance="a", outcome="unknown"}', values: '0+11x40'}
      - {series: 'veche_writes_total{job="veche-well", instance="a", outcome="unknown"}', values: '0+9x40'}
      - {series: 'veche_writes_total{job="veche", instance="a", outcome="done"}', values: '0+89x40'}
      - {series: 'veche_writes_total{job="veche-well", instance="a", outcome="done"}', values: '0+91x40'}
      - {series: 'veche_canaries_total{job="veche", instance="a", outcome="whole"}', values: '5x40'}
      - {series: 'veche_canaries_total{job="veche-well", instance="a", outcome="whole"}', values: '0+3x40'}
      - {series: 'veche_canaries_total{job="veche", instance="a", outcome="unknown"}', values: '0+3x40'}
      - {series: 'veche_canaries_total{job="veche-well", instance="a", outcome="unknown"}', values: '0+1x40'}
      - {series: 'veche_volume_free_bytes{job="veche", instance="a", volume="data"}', values: '19x40'}
      - {series: 'veche_volume_free_bytes{job="veche-well", instance="a", volume="data"}', values: '20x40'}
      - {series: 'veche_volume_size_bytes{job="veche", instance="a", volume="data"}', values: '100x40'}
      - {series: 'veche_volume_size_bytes{job="veche-well", instance="a", volume="data"}', values: '100x40'}
    alert_rule_test:
      - eval_time: 15m
        alertname: VecheElectionOverdue
        exp_alerts:
          - exp_labels: {severity: critical, job: veche}
            exp_annotations: {summary: "veche: no member has known a leader for an election timeout.", runbook: "docs/runbooks.md#no-majority"}
      - eval_time: 15m
        alertname: VecheAvailabilityLow
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche had a quorum for less than 99.9% of the last day.", runbook: "docs/runbooks.md#no-majority"}
      - eval_time: 15m
        alertname: VecheLeaderFlapping
        exp_alerts:
          - exp_labels: {severity: critical, job: veche}
            exp_annotations: {summary: "veche had more than five new leaders within an hour.", runbook: "docs/runbooks.md#leaders-do-not-stay"}
      - eval_time: 15m
        alertname: VecheFollowerLagging
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, member: b1}
            exp_annotations: {summary: "veche: member b1 is 1m 1s behind the leader.", runbook: "docs/runbooks.md#a-member-is-behind"}
      - eval_time: 15m
        alertname: VecheFollowerFarBehind
        exp_alerts:
          - exp_labels: {severity: critical, job: veche, member: b1}
            exp_annotations: {summary: "veche: member b1 is 1m 1s behind the leader.", runbook: "docs/runbooks.md#a-member-is-behind"}
      - eval_time: 15m
        alertname: VecheWritesTimeOut
        exp_alerts:
          - exp_labels: {severity: critical, job: veche}
            exp_annotations: {summary: "veche: 11% of the writes had no answer in time.", runbook: "docs/runbooks.md#writes-end-without-an-answer"}
      - eval_time: 15m
        alertname: VecheCanaryFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, instance: a}
            exp_annotations: {summary: "a: most of its canary writes were not read back. Its log says why.", runbook: "docs/runbooks.md#writes-end-without-an-answer"}
      - eval_time: 15m
        alertname: VecheDiskSpaceLow
        exp_alerts:
          - exp_labels: {severity: warning, job: veche, instance: a, volume: data}
            exp_annotations: {summary: "a: 19% of its data volume is free.", runbook: "docs/runbooks.md#a-disk-is-full"}

  - name: autopilot waits beside another history
    interval: 30s
    input_series:
      - {series: 'veche_other_history{job="veche", instance="a"}', values: '1x60'}
      - {series: 'veche_autopilot_waiting{job="veche", instance="a"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 5m
        alertname: VecheTwoHistories
        exp_alerts:
          - exp_labels: {severity: critical, job: veche}
            exp_annotations: {summary: "veche: members hold two histories, and each may have writes that the other lacks.", runbook: "docs/runbooks.md#two-histories"}
      - {eval_time: 10m, alertname: VecheAutopilotWaiting, exp_alerts: []}
      - eval_time: 20m
        alertname: VecheAutopilotWaiting
        exp_alerts:
          - exp_labels: {severity: warning, job: veche}
            exp_annotations: {summary: "veche: autopilot cannot bring the cluster to its wanted size.", runbook: "docs/runbooks.md#autopilot-waits"}
