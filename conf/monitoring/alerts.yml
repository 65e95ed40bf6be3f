# Alerting rules for Prometheus. A job whose name contains "mooring" or "etcd" is one cluster.
# severity: critical wakes someone up, warning waits until the morning.
groups:
  - name: mooring-cluster
    rules:
      - alert: MooringNoQuorum
        expr: |
          count by (job) (up{job=~".*(mooring|etcd).*"} == 1)
            <= 0.5 * count by (job) (up{job=~".*(mooring|etcd).*"})
          or count by (job) (up{job=~".*(mooring|etcd).*"})
            unless count by (job) (up{job=~".*(mooring|etcd).*"} == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: half of the members or more are down'
          description: 'Writes and linearizable reads wait until a majority of the members runs again.'
      - alert: MooringMemberDown
        expr: up{job=~".*(mooring|etcd).*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.instance }} is down'
          description: 'The member cannot be scraped. The cluster survives fewer further failures.'
      - alert: MooringNoLeader
        expr: etcd_server_has_leader{job=~".*(mooring|etcd).*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.instance }} has no leader'
          description: 'The member cannot reach a majority. It answers only serializable reads.'
      - alert: MooringLeaderUnstable
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*(mooring|etcd).*"}[15m]) >= 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }} changes of leader in 15 minutes'
          description: >-
            The network between the members or a disk pauses for longer than election-timeout.
            Compare the latencies of peers and of the log on the dashboard.
      - alert: MooringPeerSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, To, le)
            (rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*(mooring|etcd).*"}[5m]))) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.instance }} needs {{ $value | humanizeDuration }} to member {{ $labels.To }} and back'
          description: 'Every write waits for one such round trip to a majority.'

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
          summary: '{{ $labels.job }}: {{ $value | humanize }}% of {{ $labels.grpc_method }} fail on {{ $labels.instance }}'
          description: 'These are faults of the server, not refusals such as a missing key or permission.'
      - alert: MooringRequestsSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, type, le)
            (rate(etcd_server_request_duration_seconds_bucket{job=~".*(mooring|etcd).*"}[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: one of 100 {{ $labels.type }} takes {{ $value | humanizeDuration }} on {{ $labels.instance }}'
          description: 'The log of the member names slow requests, and where their time went.'
      - alert: MooringProposalsFail
        expr: increase(etcd_server_proposals_failed_total{job=~".*(mooring|etcd).*"}[15m]) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }} writes got no result in 15 minutes on {{ $labels.instance }}'
          description: 'Their clients do not know whether they happened. Usually the leader was lost.'

  - name: mooring-storage
    rules:
      - alert: MooringAlarmActive
        expr: max by (job, server_id, alarm_type) (etcd_debugging_server_alarms{job=~".*(mooring|etcd).*"}) == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: alarm {{ $labels.alarm_type }} of member {{ $labels.server_id }}'
          description: >-
            NOSPACE: writes are refused until keys are deleted or compacted, or the quota is raised;
            if mooring_disk_full is 1, until the disk has room.
            CORRUPT: the members' data differs, and none has a majority; see docs/reference/damage.md.
      - alert: MooringMemberDamaged
        expr: max by (job, member, state) (mooring_member_damaged{job=~".*(mooring|etcd).*"}) == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: member {{ $labels.member }} is damaged ({{ $labels.state }})'
          description: 'Check its disk. Its log says how far the repair is, or what to do.'
      # The timestamp is 0 until the first verification after a start.
      - alert: MooringStoreNotVerified
        expr: time() - mooring_store_verified_timestamp_seconds{job=~".*(mooring|etcd).*"} > 36 * 3600
        for: 12h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.instance }} has not completed the daily verification of its store'
          description: 'Damage may go unnoticed. The log of the member says why the verification fails.'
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
          summary: '{{ $labels.job }}: {{ $value | humanize }}% of the quota is used on {{ $labels.instance }}'
          description: 'At 100% all writes are refused. Compact, delete keys, or raise quota-backend-bytes; without a quota, enlarge the disk.'
      - alert: MooringQuotaFillsUp
        expr: |
          (predict_linear(mooring_quota_used_bytes{job=~".*(mooring|etcd).*"}[4h], 24 * 3600)
              or predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(mooring|etcd).*"}[4h], 24 * 3600))
            > (etcd_server_quota_backend_bytes{job=~".*(mooring|etcd).*"} > 0)
            unless on (job, instance) mooring_history_bounded_by_space == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: the quota will be used up within a day on {{ $labels.instance }}'
          description: 'Set auto-compaction-by-space, or a shorter auto-compaction-retention. Without them every version of every key is kept.'
      # The console warns by the same rule. Writes are refused when about 128 MiB are left.
      - alert: MooringDiskNearlyFull
        expr: |
          100 * mooring_disk_free_bytes{job=~".*(mooring|etcd).*"} / mooring_disk_size_bytes < 15
            and mooring_disk_free_bytes < 10 * 1024 ^ 3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: only {{ $value | humanize }}% of the disk is free on {{ $labels.instance }}'
          description: 'When it is full, all members refuse writes. Remove other files from the disk, or enlarge it.'
      - alert: MooringDiskFillsUp
        expr: |
          predict_linear(mooring_disk_free_bytes{job=~".*(mooring|etcd).*"}[1h], 4 * 3600) < 0
            and mooring_disk_free_bytes / mooring_disk_size_bytes < 0.4
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: the disk will be full within four hours on {{ $labels.instance }}'
          description: 'Then all members refuse writes. If the size of the store does not grow, another program fills the disk.'
      - alert: MooringLogSyncSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le)
            (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*(mooring|etcd).*"}[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: the disk needs {{ $value | humanizeDuration }} to sync the log on {{ $labels.instance }}'
          description: 'Every write waits for this. Another program may be using the disk, or it is too slow.'
      - alert: MooringEngineLags
        expr: mooring_apply_lag_entries{job=~".*(mooring|etcd).*"} > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }} committed writes are not applied on {{ $labels.instance }}'
          description: 'The storage engine cannot keep up. New writes will be refused with "too many requests".'
      # For hourly backups. A restart resets the metric, so "for" must exceed their interval.
      - alert: MooringBackupOld
        expr: time() - max by (job) (mooring_backup_last_timestamp_seconds{job=~".*(mooring|etcd).*"}) > 2 * 3600
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: no backup has been taken for hours'
          description: 'Look at mooring-backup.service or the CronJob, or run mooring snapshot save DIRECTORY --keep 24 --keep-daily 7 every hour.'
      - alert: MooringLeasesHeld
        expr: mooring_leases_held{job=~".*(mooring|etcd).*"} > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }} leases are not renewed in time'
          description: 'Many clients cannot reach the leader {{ $labels.instance }}. Their leases are kept for up to five times their TTL, and at most five minutes.'

  - name: mooring-registry
    rules:
      - alert: MooringServiceUnavailable
        expr: max by (job, registry_namespace, problem) (mooring_catalogue_problems{job=~".*(mooring|etcd).*", problem!="degraded"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: {{ $value }} services in the namespace {{ $labels.registry_namespace }} have no instance that is up ({{ $labels.problem }})'
          description: 'The console and /catalogue/v1/problems name them, each with its reason.'
      - alert: MooringServiceDegraded
        expr: max by (job, registry_namespace) (mooring_catalogue_problems{job=~".*(mooring|etcd).*", problem="degraded"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value }} services in the namespace {{ $labels.registry_namespace }} have instances that are down'
          description: 'The console and /catalogue/v1/problems name them, each with its reason.'
      - alert: MooringProbesSkipped
        expr: rate(mooring_health_probes_total{job=~".*(mooring|etcd).*", result="skipped"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.instance }} cannot judge some health checks'
          description: 'Their instances keep their status. The log of the member says why; see --health-check-networks.'

  - name: mooring-process
    rules:
      - alert: MooringHeapNearlyFull
        expr: |
          100 * sum by (job, instance) (jvm_memory_pool_collection_used_bytes{job=~".*(mooring|etcd).*"})
            / sum by (job, instance) (jvm_memory_max_bytes{job=~".*(mooring|etcd).*", area="heap"}) > 85
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }}% of the heap is in use after collections on {{ $labels.instance }}'
          description: 'Give the member a larger heap: MOORING_JAVA_OPTS=-Xmx…'
      - alert: MooringAuditLinesDropped
        expr: increase(mooring_audit_dropped_lines_total{job=~".*(mooring|etcd).*"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: changes are missing in the audit log of {{ $labels.instance }}'
          description: 'Its disk is full or too slow, or the file cannot be opened. The log of the member says which.'
      - alert: MooringFewFilesLeft
        expr: 100 * process_open_fds{job=~".*(mooring|etcd).*"} / process_max_fds{job=~".*(mooring|etcd).*"} > 80
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $value | humanize }}% of the file descriptors are open on {{ $labels.instance }}'
          description: 'At the limit, clients cannot connect. Raise LimitNOFILE or ulimit -n.'
      - alert: MooringCertificateExpires
        expr: mooring_certificate_expiry_seconds{job=~".*(mooring|etcd).*"} - time() < 14 * 24 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: the {{ $labels.listener }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          description: 'Replace the file; the member takes it up without a restart.'

  - name: mooring-dangers
    rules:
      - alert: MooringDanger
        expr: mooring_danger{job=~".*(mooring|etcd).*", danger!~"probes-held|damaged-member"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: {{ $labels.instance }} reports the danger {{ $labels.danger }}'
          description: 'The overview of the console, and the line "danger {{ $labels.danger }}" in the log of the member, say what to do.'
      - alert: MooringClientsNearCapacity
        expr: mooring_client_share_held{job=~".*(mooring|etcd).*"} / mooring_client_share_capacity > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }}: clients hold {{ $value | humanizePercentage }} of the {{ $labels.resource }} that {{ $labels.instance }} has for them'
          description: 'The largest holder gets no further watchers or connections, and large deletes may be refused. The line "clients hold" in the log names it. Mend its leak, or raise the heap or max-connections.'
      - alert: MooringProbesHeld
        expr: mooring_health_checks_held{job=~".*(mooring|etcd).*"} > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }}: {{ $value }} probed instances are silent, and the expiry guard keeps them up'
          description: 'They go down after five minutes. Check the network and the name service of the members; the log names the services.'
