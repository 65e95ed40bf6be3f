# Alerting rules for Prometheus. A job whose name contains "mooring" or "etcd" is one cluster.
# severity: critical wakes someone up, warning waits until the morning.
# Read replicas do not count as members. They are recognized by a metric from the last day, or by the
# target label role="replica", which also covers those that have never responded.
groups:
  - name: mooring-cluster
    rules:
      - alert: MooringNoQuorum
        expr: |
          avg by (job) (up{job=~".*(mooring|etcd).*", role!="replica"}
            unless on (job, instance) last_over_time(mooring_is_read_replica[1d]) == 1) <= 0.5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: quorum lost: half or more of the members are down'
          description: 'Writes and linearizable reads are blocked. Start members until a majority is running; if that is impossible, see docs/operate/recovery.md.'
      # Service discovery drops the series of a deleted pod, so the other rules see nothing.
      - alert: MooringMembersMissing
        expr: |
          group by (job) (last_over_time(up{job=~".*(mooring|etcd).*", role!="replica"}[1d])
              unless on (job, instance) last_over_time(mooring_is_read_replica[1d]) == 1)
            unless group by (job) (up{job=~".*(mooring|etcd).*", role!="replica"}
              unless on (job, instance) last_over_time(mooring_is_read_replica[1d]) == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: Prometheus has no members to scrape'
          description: 'Every member has disappeared from service discovery. Check that the pods exist and that the job selects them. If you removed the cluster or renamed the job, silence this alert for a day.'
      - alert: MooringMemberDown
        expr: |
          up{job=~".*(mooring|etcd).*", role!="replica"} == 0
            unless on (job, instance) last_over_time(mooring_is_read_replica[1d]) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.instance }} is down'
          description: 'Prometheus cannot scrape the member, and the cluster may tolerate fewer failures. Check the process and its server log.'
      - alert: MooringNoLeader
        expr: |
          etcd_server_has_leader{job=~".*(mooring|etcd).*"} == 0
            unless on (job, instance) mooring_is_read_replica == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.instance }} has no leader'
          description: 'The member cannot reach a quorum and serves only serializable reads. Check the other members and the network between them.'
      - alert: MooringLeaderUnstable
        expr: |
          increase(etcd_server_leader_changes_seen_total{job=~".*(mooring|etcd).*"}[15m]) >= 4
            unless on (job, instance) mooring_is_read_replica == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }} leader changes in the last 15 minutes'
          description: >-
            The peer network or a disk is stalling for longer than election-timeout. Compare peer round-trip
            time and Raft log fsync latency on the dashboard.
      - alert: MooringPeerSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, To, le)
            (rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*(mooring|etcd).*"}[5m]))) > 0.15
            unless on (job, instance) mooring_is_read_replica == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: p99 round-trip time from {{ $labels.instance }} to member {{ $labels.To }} is {{ $value | humanizeDuration }}'
          description: 'Every write waits for one round trip to a quorum. Check the network between the members.'

  - name: mooring-read-replicas
    rules:
      # The members forget a lost replica after five minutes.
      - alert: MooringReplicaLost
        expr: max by (job, replica) (mooring_read_replica_up{job=~".*(mooring|etcd).*"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: read replica {{ $labels.replica }} has crashed or is partitioned'
          description: 'Only its own clients are affected. Check the process and its network connection to the members.'
      - alert: MooringRegionLost
        expr: min by (job, registry_region) (mooring_region_up{job=~".*(mooring|etcd).*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: region {{ $labels.registry_region }} is not connected to the leader'
          description: 'Its instances stay listed for up to an hour, and its clients cannot write. Check the network, and its members and read replicas.'
      - alert: MooringReplicaUnavailable
        expr: |
          (up{job=~".*(mooring|etcd).*"} == 0 or etcd_server_has_leader{job=~".*(mooring|etcd).*"} == 0)
            and on (job, instance) (up{role="replica"} or last_over_time(mooring_is_read_replica[1d]) == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: read replica {{ $labels.instance }} is down or has no leader'
          description: 'Without a leader, it serves only its last known data. Check its server log.'
      - alert: MooringReplicaLags
        expr: |
          max by (job, replica) (mooring_read_replica_lag_entries{job=~".*(mooring|etcd).*"}) >= 5000
            or max by (job, replica) (mooring_read_replica_stale_seconds{job=~".*(mooring|etcd).*"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: read replica {{ $labels.replica }} is lagging'
          description: 'Its watches and lists are delayed. Check its disk, its CPU and its network connection to the leader.'

  - name: mooring-requests
    rules:
      - alert: MooringRequestsFail
        expr: |
          100 * sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{
              job=~".*(mooring|etcd).*", grpc_type="unary",
              grpc_code=~"Unknown|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
            / sum by (job, instance, grpc_service, grpc_method)
              (rate(grpc_server_handled_total{job=~".*(mooring|etcd).*", grpc_type="unary"}[5m])) > 5
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }}% of {{ $labels.grpc_method }} requests are failing on {{ $labels.instance }}'
          description: 'These are server errors, not client errors such as a missing key or permission. Check the server log.'
      - alert: MooringRequestsSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, type, le)
            (rate(etcd_server_request_duration_seconds_bucket{job=~".*(mooring|etcd).*"}[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: p99 latency of {{ $labels.type }} requests is {{ $value | humanizeDuration }} on {{ $labels.instance }}'
          description: 'The server log lists slow requests and shows where they spent their time.'
      - alert: MooringProposalsFail
        expr: increase(etcd_server_proposals_failed_total{job=~".*(mooring|etcd).*"}[15m]) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }} proposals failed in the last 15 minutes on {{ $labels.instance }}'
          description: 'Clients cannot tell whether these writes were applied. The usual cause is a lost leader.'

  - name: mooring-storage
    rules:
      - alert: MooringAlarmActive
        expr: max by (job, server_id, alarm_type) (etcd_debugging_server_alarms{job=~".*(mooring|etcd).*"}) == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.alarm_type }} alarm is active for member {{ $labels.server_id }}'
          description: >-
            NOSPACE: writes are rejected until you delete keys and compact, or increase the quota. If
            mooring_disk_full is 1, free disk space. CORRUPT: the state hashes of the members differ and no
            state has a quorum; see docs/reference/damage.md.
      - alert: MooringMemberDamaged
        expr: max by (job, member, state) (mooring_member_damaged{job=~".*(mooring|etcd).*"}) == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: member {{ $labels.member }} has corrupted data ({{ $labels.state }})'
          description: 'Check its disk, and see its server log for repair progress or instructions.'
      # The timestamp is 0 until the first verification after a start.
      - alert: MooringStoreNotVerified
        expr: time() - mooring_store_verified_timestamp_seconds{job=~".*(mooring|etcd).*"} > 36 * 3600
        for: 12h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.instance }} has not completed its daily store verification'
          description: 'Corruption may go undetected. The server log shows why verification is failing.'
      # A member without mooring_quota_used_bytes, such as one of etcd, is judged by its bytes in use.
      # History that the leader drops when it needs the space does not count.
      - alert: MooringQuotaNearlyUsed
        expr: |
          100 * (mooring_quota_used_bytes{job=~".*(mooring|etcd).*"}
              or etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(mooring|etcd).*"})
            / (etcd_server_quota_backend_bytes{job=~".*(mooring|etcd).*"} > 0)
            * on (job) group_left ()
              (1 - max by (job) (max_over_time(mooring_history_droppable_ratio[2m]))
                or group by (job) (etcd_server_quota_backend_bytes)) > 90
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }}% of the storage quota is in use on {{ $labels.instance }}'
          description: 'Writes are rejected at 100%. Compact, delete keys, or increase quota-backend-bytes. If no quota is set, add disk space.'
      - alert: MooringQuotaFillsUp
        expr: |
          (predict_linear(mooring_quota_used_bytes{job=~".*(mooring|etcd).*"}[4h], 24 * 3600)
              or predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(mooring|etcd).*"}[4h], 24 * 3600))
            > (etcd_server_quota_backend_bytes{job=~".*(mooring|etcd).*"} > 0)
            unless on (job, instance) mooring_history_bounded_by_space == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: the storage quota will be exhausted within a day on {{ $labels.instance }}'
          description: 'Enable auto-compaction-by-space, or set a shorter auto-compaction-retention. With neither, every version of every key is kept.'
      - alert: MooringTeamQuotaNearlyUsed
        expr: |
          max by (job, registry_namespace, quota, resource) (100 * mooring_quota_usage{job=~".*(mooring|etcd).*"} / mooring_quota_limit) >= 80
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.quota }} uses {{ $value | humanize }}% of its limit ({{ $labels.resource }})'
          description: 'Its writes are rejected at 100%. Run mooring quota, then reduce the usage or raise the limit.'
      # The console warns by the same rule. Writes are refused when about 128 MiB are left.
      - alert: MooringDiskNearlyFull
        expr: |
          100 * mooring_disk_free_bytes{job=~".*(mooring|etcd).*"} / mooring_disk_size_bytes < 15
            and mooring_disk_free_bytes < 10 * 1024 ^ 3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: only {{ $value | humanize }}% of the disk is free on {{ $labels.instance }}'
          description: 'If the disk fills up, all members reject writes. Remove other files from the disk, or expand it.'
      - alert: MooringDiskFillsUp
        expr: |
          predict_linear(mooring_disk_free_bytes{job=~".*(mooring|etcd).*"}[1h], 4 * 3600) < 0
            and mooring_disk_free_bytes / mooring_disk_size_bytes < 0.4
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: the disk will be full within four hours on {{ $labels.instance }}'
          description: 'If the disk fills up, all members reject writes. If the store is not growing, another process is filling the disk.'
      - alert: MooringLogSyncSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le)
            (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*(mooring|etcd).*"}[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: p99 Raft log fsync latency is {{ $value | humanizeDuration }} on {{ $labels.instance }}'
          description: 'Every write waits for an fsync. Check whether another process is using the disk, or move to a faster one.'
      - alert: MooringEngineLags
        expr: mooring_apply_lag_entries{job=~".*(mooring|etcd).*"} > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }} committed entries are waiting to be applied on {{ $labels.instance }}'
          description: 'The storage engine cannot keep up, and new writes will be rejected with "too many requests". Check the disk and CPU, or reduce the write rate.'
      # For hourly backups. A restart resets the metric, so "for" must exceed their interval.
      - alert: MooringBackupOld
        expr: time() - max by (job) (mooring_backup_last_timestamp_seconds{job=~".*(mooring|etcd).*"}) > 2 * 3600
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: no backup has been taken for several hours'
          description: 'Check mooring-backup.service or the CronJob, or schedule mooring snapshot save DIRECTORY --keep 24 --keep-daily 7 to run hourly.'
      - alert: MooringLeasesHeld
        expr: mooring_leases_held{job=~".*(mooring|etcd).*"} > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }} leases were not renewed in time'
          description: 'Many clients cannot reach the leader, {{ $labels.instance }}. The expiry guard is keeping their leases for up to five times their TTL, and at most five minutes, or for an hour in a lost region. Check the network.'

  - name: mooring-registry
    rules:
      - alert: MooringServiceUnavailable
        expr: max by (job, registry_namespace, problem) (mooring_catalogue_problems{job=~".*(mooring|etcd).*", problem!="degraded"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: {{ $value }} services in namespace {{ $labels.registry_namespace }} have no healthy instances ({{ $labels.problem }})'
          description: 'The console and /catalogue/v1/problems?namespace={{ $labels.registry_namespace }} list the affected services and the reason for each.'
      - alert: MooringServiceDegraded
        expr: max by (job, registry_namespace) (mooring_catalogue_problems{job=~".*(mooring|etcd).*", problem="degraded"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value }} services in namespace {{ $labels.registry_namespace }} have instances that are down'
          description: 'The console and /catalogue/v1/problems?namespace={{ $labels.registry_namespace }} list the affected services and the reason for each.'
      - alert: MooringProbesSkipped
        expr: rate(mooring_health_probes_total{job=~".*(mooring|etcd).*", result="skipped"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.instance }} is skipping some health check probes'
          description: 'The affected instances keep their last status. See the server log for the reason, and check --health-check-networks.'

  - name: mooring-process
    rules:
      - alert: MooringHeapNearlyFull
        expr: |
          100 * sum by (job, instance) (jvm_memory_pool_collection_used_bytes{job=~".*(mooring|etcd).*"})
            / sum by (job, instance) (jvm_memory_max_bytes{job=~".*(mooring|etcd).*", area="heap"}) > 85
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }}% of the heap is in use after garbage collection on {{ $labels.instance }}'
          description: 'Increase the heap with -Xmx in MOORING_JAVA_OPTS.'
      - alert: MooringAuditLinesDropped
        expr: increase(mooring_audit_dropped_lines_total{job=~".*(mooring|etcd).*"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.instance }} is dropping audit log entries'
          description: 'The audit log disk is full or too slow, or the file cannot be opened. The server log shows which.'
      - alert: MooringFewFilesLeft
        expr: 100 * process_open_fds{job=~".*(mooring|etcd).*"} / process_max_fds{job=~".*(mooring|etcd).*"} > 80
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }}% of the file descriptor limit is in use on {{ $labels.instance }}'
          description: 'Clients cannot connect once the limit is reached. Increase LimitNOFILE or ulimit -n.'
      - alert: MooringCertificateExpires
        expr: mooring_certificate_expiry_seconds{job=~".*(mooring|etcd).*"} - time() < 14 * 24 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: the {{ $labels.listener }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          description: 'Replace the certificate file. The member reloads it without a restart.'

  - name: mooring-dangers
    rules:
      - alert: MooringDanger
        expr: mooring_danger{job=~".*(mooring|etcd).*", danger!~"probes-held|damaged-member|region-lost"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: health warning {{ $labels.danger }} is active on {{ $labels.instance }}'
          description: 'See the console overview for what to do, or search the server log for "health warning {{ $labels.danger }}".'
      - alert: MooringClientsNearCapacity
        expr: mooring_client_share_held{job=~".*(mooring|etcd).*"} / mooring_client_share_capacity > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: clients are using {{ $value | humanizePercentage }} of the {{ $labels.resource }} available on {{ $labels.instance }}'
          description: 'New watchers or connections from the largest consumer are rejected, and large deletes may be too. The server log identifies that client. Fix its leak, or increase the heap or max-connections.'
      - alert: MooringProbesHeld
        expr: mooring_health_checks_held{job=~".*(mooring|etcd).*"} > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: the expiry guard is keeping {{ $value }} unresponsive probed instances up'
          description: 'They will be marked down after five minutes. Check the network and DNS on the members. The server log lists the services.'
