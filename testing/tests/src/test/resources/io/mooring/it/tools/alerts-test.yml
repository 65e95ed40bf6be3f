# Faults, and the alerts of conf/monitoring/alerts.yml that must report them: promtool test rules.
rule_files:
  - alerts.yml
evaluation_interval: 1m
tests:
  - name: two of three members are down
    interval: 1m
    input_series:
      - series: up{job="mooring", instance="a"}
        values: 1x10
      - series: up{job="mooring", instance="b"}
        values: 1 0x9
      - series: up{job="mooring", instance="c"}
        values: 1 0x9
    alert_rule_test:
      - alertname: MooringNoQuorum
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: mooring}
            exp_annotations:
              summary: "mooring: quorum lost: half or more of the members are down"
              description: >-
                Writes and linearizable reads are blocked. Start members until a majority is running; if
                that is impossible, see docs/operate/recovery.md.
  - name: one of three members is down
    interval: 1m
    input_series:
      - series: up{job="mooring", instance="a"}
        values: 1x10
      - series: up{job="mooring", instance="b"}
        values: 1x10
      - series: up{job="mooring", instance="c"}
        values: 0x10
    alert_rule_test:
      - alertname: MooringNoQuorum
        eval_time: 5m
        exp_alerts: []
      - alertname: MooringMemberDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: mooring, instance: c}
            exp_annotations:
              summary: "mooring: c is down"
              description: >-
                Prometheus cannot scrape the member, and the cluster may tolerate fewer failures. Check
                the process and its server log.
  - name: read replicas fail in every way, and the cluster is healthy
    interval: 1m
    input_series:
      - series: up{job="mooring", instance="a"}
        values: 1x10
      - series: mooring_is_read_replica{job="mooring", instance="a"}
        values: 0x10
      - series: up{job="mooring", instance="crashed"}
        values: 1 0x9
      - series: mooring_is_read_replica{job="mooring", instance="crashed"}
        values: 1 stale
      - series: up{job="mooring", instance="new", role="replica"}
        values: 0x10
      - series: up{job="mooring", instance="remote"}
        values: 1x10
      - series: mooring_is_read_replica{job="mooring", instance="remote"}
        values: 1x10
      - series: etcd_server_has_leader{job="mooring", instance="remote"}
        values: 0x10
      - series: mooring_read_replica_up{job="mooring", instance="a", replica="r1"}
        values: 0x10
      - series: mooring_read_replica_lag_entries{job="mooring", instance="a", replica="r2"}
        values: 9000x10
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - labels: ALERTS{alertstate="firing", job="mooring", severity="warning", alertname="MooringReplicaUnavailable", instance="crashed"}
            value: 1
          - labels: ALERTS{alertstate="firing", job="mooring", severity="warning", alertname="MooringReplicaUnavailable", instance="new", role="replica"}
            value: 1
          - labels: ALERTS{alertstate="firing", job="mooring", severity="warning", alertname="MooringReplicaUnavailable", instance="remote"}
            value: 1
          - labels: ALERTS{alertstate="firing", job="mooring", severity="warning", alertname="MooringReplicaLost", replica="r1"}
            value: 1
          - labels: ALERTS{alertstate="firing", job="mooring", severity="warning", alertname="MooringReplicaLags", replica="r2"}
            value: 1
  - name: a lost region alerts once, until it is forgotten
    interval: 1m
    input_series:
      - series: mooring_region_up{job="mooring", instance="a", registry_region="eu"}
        values: 1x30
      - series: mooring_region_up{job="mooring", instance="a", registry_region="us"}
        values: 1 0x19 stale
      - series: mooring_region_up{job="mooring", instance="b", registry_region="us"}
        values: 1 0x19 stale
      - series: mooring_danger{job="mooring", instance="a", danger="region-lost"}
        values: 0 1x19 0x9
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: ALERTS{alertstate="firing", job="mooring", severity="critical", alertname="MooringRegionLost", registry_region="us"}
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25m
        exp_samples: []
  - name: read replicas do not make up for a member
    interval: 1m
    input_series:
      - series: up{job="mooring", instance="a"}
        values: 1 0x9
      - series: up{job="mooring", instance="r1"}
        values: 1x10
      - series: mooring_is_read_replica{job="mooring", instance="r1"}
        values: 1x10
      - series: up{job="mooring", instance="r2"}
        values: 1x10
      - series: mooring_is_read_replica{job="mooring", instance="r2"}
        values: 1x10
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples:
          - labels: ALERTS{alertstate="firing", job="mooring", severity="critical", alertname="MooringNoQuorum"}
            value: 1
  - name: all members are down
    interval: 1m
    input_series:
      - series: up{job="mooring", instance="a"}
        values: 0x10
    promql_expr_test:
      - expr: ALERTS{alertname="MooringNoQuorum", alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: ALERTS{alertname="MooringNoQuorum", alertstate="firing", severity="critical", job="mooring"}
            value: 1
  - name: all pods of one cluster vanish, and the pod of another is replaced
    interval: 1m
    input_series:
      - series: up{job="mooring", instance="a"}
        values: 1x4 stale
      - series: up{job="mooring-test", instance="b"}
        values: 1x4 stale
      - series: up{job="mooring-test", instance="c"}
        values: _x5 1x200
    alert_rule_test:
      - alertname: MooringMembersMissing
        eval_time: 4m
        exp_alerts: []
      - alertname: MooringMembersMissing
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, job: mooring}
            exp_annotations:
              summary: "mooring: Prometheus has no members to scrape"
              description: >-
                Every member has disappeared from service discovery. Check that the pods exist and that
                the job selects them. If you removed the cluster or renamed the job, silence this alert
                for a day.
  - name: a small disk is nearly full, and a large one has gigabytes left
    interval: 1m
    input_series:
      - series: mooring_disk_free_bytes{job="mooring", instance="a"}
        values: 2.2e8x20
      - series: mooring_disk_size_bytes{job="mooring", instance="a"}
        values: 2e9x20
      - series: mooring_disk_free_bytes{job="mooring", instance="b"}
        values: 1e11x20
      - series: mooring_disk_size_bytes{job="mooring", instance="b"}
        values: 1e12x20
    promql_expr_test:
      - expr: ALERTS{alertname=~"MooringDisk.*", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: ALERTS{alertname="MooringDiskNearlyFull", alertstate="firing", severity="warning", job="mooring", instance="a"}
            value: 1
  - name: one disk fills quickly, and another slowly
    interval: 1m
    input_series:
      - series: mooring_disk_free_bytes{job="mooring", instance="a"}
        values: 3e10-2e8x30
      - series: mooring_disk_size_bytes{job="mooring", instance="a"}
        values: 1e11x30
      - series: mooring_disk_free_bytes{job="mooring", instance="b"}
        values: 3e10-1e7x30
      - series: mooring_disk_size_bytes{job="mooring", instance="b"}
        values: 1e11x30
    promql_expr_test:
      - expr: ALERTS{alertname=~"MooringDisk.*", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: ALERTS{alertname="MooringDiskFillsUp", alertstate="firing", severity="critical", job="mooring", instance="a"}
            value: 1
  - name: one audit log drops lines, and another did long ago
    interval: 1m
    input_series:
      - series: mooring_audit_dropped_lines_total{job="mooring", instance="a"}
        values: 0x15 3x5
      - series: mooring_audit_dropped_lines_total{job="mooring", instance="b"}
        values: 0 3x20
    promql_expr_test:
      - expr: ALERTS{alertname="MooringAuditLinesDropped", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: ALERTS{alertname="MooringAuditLinesDropped", alertstate="firing", severity="warning", job="mooring", instance="a"}
            value: 1
  - name: the quota is nearly used by one member, and another has none
    interval: 1m
    input_series:
      - series: mooring_quota_used_bytes{job="mooring", instance="a"}
        values: 95x20
      - series: etcd_mvcc_db_total_size_in_use_in_bytes{job="mooring", instance="a"}
        values: 300x20
      - series: etcd_server_quota_backend_bytes{job="mooring", instance="a"}
        values: 100x20
      - series: etcd_mvcc_db_total_size_in_use_in_bytes{job="mooring", instance="b"}
        values: 95x20
      - series: etcd_server_quota_backend_bytes{job="mooring", instance="b"}
        values: -1x20
    promql_expr_test:
      - expr: ALERTS{alertname=~"MooringQuota.*", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: ALERTS{alertname="MooringQuotaNearlyUsed", alertstate="firing", severity="critical", job="mooring", instance="a"}
            value: 1
  - name: history fills the quota of one cluster as it should, and live data that of another
    interval: 1m
    input_series:
      - series: mooring_quota_used_bytes{job="mooring", instance="a"}
        values: 50+1x43 93x20
      - series: etcd_server_quota_backend_bytes{job="mooring", instance="a"}
        values: 100x64
      - series: mooring_history_bounded_by_space{job="mooring", instance="a"}
        values: 1x64
      - series: mooring_history_droppable_ratio{job="mooring", instance="a"}
        values: 0x64
      - series: mooring_history_droppable_ratio{job="mooring", instance="leader"}
        values: 0.5x64
      - series: mooring_quota_used_bytes{job="mooring-full", instance="b"}
        values: 97x64
      - series: etcd_server_quota_backend_bytes{job="mooring-full", instance="b"}
        values: 100x64
      - series: mooring_history_droppable_ratio{job="mooring-full", instance="b"}
        values: 0.02x64
    promql_expr_test:
      - expr: ALERTS{alertname=~"MooringQuota.*", alertstate="firing"}
        eval_time: 60m
        exp_samples:
          - labels: ALERTS{alertname="MooringQuotaNearlyUsed", alertstate="firing", severity="critical", job="mooring-full", instance="b"}
            value: 1
  - name: a tenth of the puts fail, and every second get finds no key
    interval: 1m
    input_series:
      - series: grpc_server_handled_total{job="mooring", instance="a", grpc_type="unary", grpc_service="KV", grpc_method="Put", grpc_code="OK"}
        values: 0+90x20
      - series: grpc_server_handled_total{job="mooring", instance="a", grpc_type="unary", grpc_service="KV", grpc_method="Put", grpc_code="Unavailable"}
        values: 0+10x20
      - series: grpc_server_handled_total{job="mooring", instance="a", grpc_type="unary", grpc_service="KV", grpc_method="Range", grpc_code="OK"}
        values: 0+50x20
      - series: grpc_server_handled_total{job="mooring", instance="a", grpc_type="unary", grpc_service="KV", grpc_method="Range", grpc_code="NotFound"}
        values: 0+50x20
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: ALERTS{alertname="MooringRequestsFail", alertstate="firing", severity="critical", job="mooring", instance="a", grpc_service="KV", grpc_method="Put"}
            value: 1
  - name: hourly backups come from one member, until they stop after three hours
    interval: 1m
    input_series:
      - series: mooring_backup_last_timestamp_seconds{job="mooring", instance="a"}
        values: 0x59 3600x59 7200x59 10800x300
      - series: mooring_backup_last_timestamp_seconds{job="mooring", instance="b"}
        values: 0x480
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 410m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 430m
        exp_samples:
          - labels: ALERTS{alertname="MooringBackupOld", alertstate="firing", severity="warning", job="mooring"}
            value: 1
  - name: many instances of a registry cannot renew their leases
    interval: 1m
    input_series:
      - series: mooring_leases_held{job="mooring", instance="a"}
        values: 0 3000x9
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: ALERTS{alertname="MooringLeasesHeld", alertstate="firing", severity="critical", job="mooring", instance="a"}
            value: 1
  - name: a service has lost all its instances, and another one some
    interval: 1m
    input_series:
      - series: mooring_catalogue_problems{job="mooring", instance="a", registry_namespace="default", problem="vanished"}
        values: 0 1x9
      - series: mooring_catalogue_problems{job="mooring", instance="b", registry_namespace="default", problem="vanished"}
        values: 0 1x9
      - series: mooring_catalogue_problems{job="mooring", instance="a", registry_namespace="test", problem="degraded"}
        values: 0 1x9
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: ALERTS{alertname="MooringServiceUnavailable", alertstate="firing", severity="critical", job="mooring", registry_namespace="default", problem="vanished"}
            value: 1
  - name: members differ for good, differed during a rollout, lack a voter, and hold silent instances
    interval: 1m
    input_series:
      - series: mooring_danger{job="mooring", instance="a", danger="settings-differ"}
        values: 1x20
      - series: mooring_danger{job="mooring", instance="b", danger="settings-differ"}
        values: 0x10 1x9
      - series: mooring_danger{job="mooring", instance="a", danger="plain-listener"}
        values: 0x20
      - series: mooring_danger{job="mooring", instance="b", danger="low-tolerance"}
        values: 1x20
      - series: mooring_health_checks_held{job="mooring", instance="a"}
        values: 0x14 20x5
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: ALERTS{alertname="MooringDanger", alertstate="firing", severity="warning", job="mooring", instance="a", danger="settings-differ"}
            value: 1
          - labels: ALERTS{alertname="MooringDanger", alertstate="firing", severity="warning", job="mooring", instance="b", danger="low-tolerance"}
            value: 1
          - labels: ALERTS{alertname="MooringProbesHeld", alertstate="firing", severity="critical", job="mooring", instance="a"}
            value: 1
  - name: a client leaks watchers on one member, and a burst of calls passes on another
    interval: 1m
    input_series:
      - series: mooring_client_share_held{job="mooring", instance="a", resource="memory"}
        values: 10+5x20
      - series: mooring_client_share_held{job="mooring", instance="b", resource="memory"}
        values: 10x15 99 10x3
      - series: mooring_client_share_capacity{job="mooring", instance="a", resource="memory"}
        values: 100x20
      - series: mooring_client_share_capacity{job="mooring", instance="b", resource="memory"}
        values: 100x20
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 16m
        exp_samples:
          - labels: ALERTS{alertname="MooringClientsNearCapacity", alertstate="firing", severity="warning", job="mooring", instance="a", resource="memory"}
            value: 1
  - name: one member is damaged, and another has not verified its store for two days
    interval: 5m
    input_series:
      - series: mooring_member_damaged{job="mooring", instance="a", member="c3", state="stopped"}
        values: 1x600
      - series: mooring_member_damaged{job="mooring", instance="b", member="c3", state="stopped"}
        values: 1x600
      - series: mooring_store_verified_timestamp_seconds{job="mooring", instance="a"}
        values: 1x600
      - series: mooring_store_verified_timestamp_seconds{job="mooring", instance="b"}
        values: 1x300 90000x300
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 49h
        exp_samples:
          - labels: ALERTS{alertname="MooringMemberDamaged", alertstate="firing", severity="critical", job="mooring", member="c3", state="stopped"}
            value: 1
          - labels: ALERTS{alertname="MooringStoreNotVerified", alertstate="firing", severity="warning", job="mooring", instance="a"}
            value: 1
  - name: one namespace reaches 80% of a quota, and another stays below
    interval: 1m
    input_series:
      - series: mooring_quota_usage{job="mooring", instance="a", quota="namespace pay", registry_namespace="pay", resource="keys"}
        values: 80x10
      - series: mooring_quota_limit{job="mooring", instance="a", quota="namespace pay", registry_namespace="pay", resource="keys"}
        values: 100x10
      - series: mooring_quota_usage{job="mooring", instance="a", quota="namespace shop", registry_namespace="shop", resource="keys"}
        values: 79x10
      - series: mooring_quota_limit{job="mooring", instance="a", quota="namespace shop", registry_namespace="shop", resource="keys"}
        values: 100x10
    alert_rule_test:
      - alertname: MooringTeamQuotaNearlyUsed
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: mooring, registry_namespace: pay, quota: namespace pay, resource: keys}
            exp_annotations:
              summary: "mooring: namespace pay uses 80% of its limit (keys)"
              description: Its writes are rejected at 100%. Run mooring quota, then reduce the usage or raise the limit.
