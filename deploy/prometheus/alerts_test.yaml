# promtool test rules deploy/prometheus/alerts_test.yaml
#
# Each rule fires on what it is for, and is quiet on what looks like it.
rule_files: [alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a healthy cluster through a drain and a restart is quiet
    interval: 1m
    input_series:
      - &scraped {series: 'up{job="godwit",instance="n0"}', values: "1x180"}
      - {series: 'godwit_cluster_members{job="godwit",instance="n1",state="ALIVE"}', values: "3x60 2 2x2 3x120"}
      - {series: 'godwit_cluster_members{job="godwit",instance="n2",state="ALIVE"}', values: "3x60 2 2x2 3x120"}
      - {series: 'godwit_cluster_members{job="godwit",instance="n1",state="SUSPECT"}', values: "0x60 1 1x2 0x120"}
      - {series: 'godwit_state_writes_total{job="godwit",instance="n1",op="update",result="ok"}', values: "0+600x180"}
      - {series: 'godwit_state_writes_total{job="godwit",instance="n1",op="update",result="error"}', values: "0+1x180"}
      - {series: 'godwit_state_writes_total{job="godwit",instance="n1",op="update",result="lost"}', values: "0+100x180"}
      - {series: 'godwit_state_write_seconds_bucket{job="godwit",instance="n1",op="update",le="1"}', values: "0+598x180"}
      - {series: 'godwit_state_write_seconds_bucket{job="godwit",instance="n1",op="update",le="+Inf"}', values: "0+600x180"}
      - {series: 'godwit_disk_free_bytes{job="godwit",instance="n1",folder="/data"}', values: "900e9-1e8x180"}
      - {series: 'godwit_disk_size_bytes{job="godwit",instance="n1",folder="/data"}', values: "20e12x180"}
      - {series: 'godwit_disk_free_bytes{job="godwit",instance="n2",folder="/data"}', values: "1e9x180"}
      - {series: 'godwit_disk_size_bytes{job="godwit",instance="n2",folder="/data"}', values: "1.02e9x180"}
      - {series: 'godwit_state_rollback_timestamp_seconds{job="godwit",instance="n1"}', values: "0x180"}
      - {series: 'godwit_fenced_writes_total{job="godwit",instance="n1"}', values: "0x60 3x120"}
      - {series: 'godwit_takeovers_total{job="godwit",instance="n2",reason="release"}', values: "0x60 5x120"}
      - {series: 'godwit_takeover_seconds_bucket{job="godwit",instance="n2",le="30"}', values: "0x60 5x120"}
      - {series: 'godwit_takeover_seconds_bucket{job="godwit",instance="n2",le="60"}', values: "0x60 5x120"}
      - {series: 'godwit_takeover_seconds_bucket{job="godwit",instance="n2",le="+Inf"}', values: "0x60 5x120"}
      - {series: 'godwit_transfers_ended_total{job="godwit",instance="n1",state="FAILED",direction="DOWNLOAD"}', values: "4x60 0x120"}
      - {series: 'godwit_transfers_ended_total{job="godwit",instance="n1",state="COMPLETED",direction="DOWNLOAD"}', values: "0+10x60 0+10x120"}
      - {series: 'godwit_transfers{job="godwit",instance="n1",state="QUEUED",direction="DOWNLOAD"}', values: "0+10x30 300-10x30 0x120"}
      - {series: 'godwit_transfers{job="godwit",instance="n1",state="RUNNING",direction="DOWNLOAD"}', values: "8x180"}
      - {series: 'godwit_transfer_bytes_total{job="godwit",instance="n1",direction="DOWNLOAD"}', values: "0+1000000x180"}
      - {series: 'godwit_refetched_bytes_total{job="godwit",instance="n1",reason="retry"}', values: "0+10000x180"}
      - {series: 'godwit_host_errors_total{job="godwit",instance="n1",host="a.example"}', values: "0+5x180"}
      - {series: 'godwit_host_throttled_seconds_total{job="godwit",instance="n1",host="a.example"}', values: "0+10x180"}
      - {series: 'godwit_group_triggers_total{job="godwit",instance="n1",result="fired"}', values: "0+1x180"}
      - {series: 'godwit_task_deliveries_total{job="godwit",instance="n1",result="failed"}', values: "0+1x180"}
      - {series: 'godwit_task_deliveries_total{job="godwit",instance="n1",result="ok"}', values: "0+2x180"}
      - {series: 'godwit_build_info{job="godwit",instance="n1",version="v1"}', values: "1x60 _x120"}
      - {series: 'godwit_build_info{job="godwit",instance="n1",version="v2"}', values: "_x60 1x120"}
      - {series: 'godwit_build_info{job="godwit",instance="n2",version="v1"}', values: "1x90 _x90"}
      - {series: 'godwit_build_info{job="godwit",instance="n2",version="v2"}', values: "_x90 1x90"}
      - {series: 'process_open_fds{job="godwit",instance="n1"}', values: "500x180"}
      - {series: 'process_max_fds{job="godwit",instance="n1"}', values: "1024x180"}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 30m}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 63m}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 75m}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 170m}

  - name: all targets vanish, come back, and then fail
    interval: 1m
    input_series:
      - {series: 'up{job="godwit",instance="n1"}', values: "1x10 stale _x18 1x9 0x10"}
      - {series: 'up{job="other",instance="n1"}', values: "1x60"}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="GodwitNoNodeScraped"}', value: 1}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 35m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 48m
        exp_samples:
          - {labels: '{alertname="GodwitNoNodeScraped"}', value: 1}
          - {labels: '{alertname="GodwitNodeDown"}', value: 1}

  - name: a node loses the store for good, and another is short of memory for a moment
    interval: 1m
    input_series:
      - *scraped
      - {series: 'godwit_cluster_members_impaired{job="godwit",instance="n1",impairment="no-store"}', values: "0 1x10"}
      - {series: 'godwit_cluster_members_impaired{job="godwit",instance="n2",impairment="no-store"}', values: "0 1x10"}
      - {series: 'godwit_cluster_members_impaired{job="godwit",instance="n1",impairment="shortage"}', values: "0x9 1"}
    promql_expr_test:
      - expr: 'count by (alertname, impairment) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="GodwitMemberImpaired",impairment="no-store"}', value: 1}

  - name: a node dies
    interval: 1m
    input_series:
      - *scraped
      - {series: 'up{job="godwit",instance="n3"}', values: "1x10 0x20"}
      - {series: 'up{job="other",instance="x"}', values: "0x30"}
      - {series: 'godwit_cluster_members{job="godwit",instance="n1",state="DEAD"}', values: "0x10 1x20"}
      - {series: 'godwit_cluster_members{job="godwit",instance="n1",state="SUSPECT"}', values: "0x30"}
      - {series: 'godwit_takeovers_total{job="godwit",instance="n1",reason="death"}', values: "0x10 4x20"}
      - {series: 'godwit_takeovers_total{job="godwit",instance="n1",reason="restart"}', values: "0x30"}
      - {series: 'godwit_fenced_writes_total{job="godwit",instance="n1"}', values: "0x10 2x20"}
      - {series: 'godwit_takeover_seconds_bucket{job="godwit",instance="n1",le="30"}', values: "0x30"}
      - {series: 'godwit_takeover_seconds_bucket{job="godwit",instance="n1",le="60"}', values: "0x10 4x20"}
      - {series: 'godwit_takeover_seconds_bucket{job="godwit",instance="n1",le="+Inf"}', values: "0x10 4x20"}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="GodwitNodeDown"}', value: 1}
          - {labels: '{alertname="GodwitMemberLost"}', value: 1}
          - {labels: '{alertname="GodwitTakeovers"}', value: 1}
          - {labels: '{alertname="GodwitTakeoverSlow"}', value: 1}

  - name: the network or the store is in trouble
    interval: 1m
    input_series:
      - *scraped
      - {series: 'godwit_cluster_members{job="godwit",instance="n1",state="ALIVE"}', values: "3x10 1x20"}
      - {series: 'godwit_cluster_members{job="godwit",instance="n2",state="ALIVE"}', values: "3x10 2x20"}
      - {series: 'godwit_state_writes_total{job="godwit",instance="n1",op="update",result="ok"}', values: "0+60x30"}
      - {series: 'godwit_state_writes_total{job="godwit",instance="n1",op="create",result="unknown"}', values: "0x10 0+2x20"}
      - {series: 'godwit_state_write_seconds_bucket{job="godwit",instance="n1",op="update",le="1"}', values: "0+50x30"}
      - {series: 'godwit_state_write_seconds_bucket{job="godwit",instance="n1",op="update",le="3"}', values: "0+60x30"}
      - {series: 'godwit_state_write_seconds_bucket{job="godwit",instance="n1",op="update",le="+Inf"}', values: "0+60x30"}
      - {series: 'godwit_state_rollback_timestamp_seconds{job="godwit",instance="n1"}', values: "0x10 630x20"}
      - {series: 'godwit_fenced_writes_total{job="godwit",instance="n1"}', values: "0x10 2x20"}
      - {series: 'godwit_takeovers_total{job="godwit",instance="n1",reason="death"}', values: "0x30"}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="GodwitMembersDisagree"}', value: 1}
          - {labels: '{alertname="GodwitStateWritesFail"}', value: 1}
          - {labels: '{alertname="GodwitStateStoreSlow"}', value: 1}
          - {labels: '{alertname="GodwitStateRolledBack"}', value: 1}
          - {labels: '{alertname="GodwitFencedWrites"}', value: 1}

  - name: hosts are in trouble
    interval: 1m
    input_series:
      - *scraped
      - {series: 'godwit_build_info{job="godwit",instance="n1",version="v1"}', values: "1x60"}
      - {series: 'godwit_transfers_ended_total{job="godwit",instance="n1",state="FAILED",direction="DOWNLOAD"}', values: "0x40 10x20"}
      - {series: 'godwit_host_errors_total{job="godwit",instance="n1",host="known.example"}', values: "7x40 40x20"}
      - {series: 'godwit_host_errors_total{job="godwit",instance="n1",host="new.example"}', values: "_x40 40x20"}
      - {series: 'godwit_host_errors_total{job="godwit",instance="n1",host="good.example"}', values: "500x40 502x20"}
      - {series: 'godwit_host_errors_total{job="godwit",instance="n1",host="other"}', values: "0x40 90x20"}
      - {series: 'godwit_host_throttled_seconds_total{job="godwit",instance="n1",host="busy.example"}', values: "0x10 0+50x50"}
      - {series: 'godwit_host_throttled_seconds_total{job="godwit",instance="n1",host="good.example"}', values: "0x10 300x50"}
    promql_expr_test:
      - expr: 'count by (alertname, host) (ALERTS{alertstate="firing"})'
        eval_time: 45m
        exp_samples:
          - {labels: '{alertname="GodwitHostFails",host="known.example"}', value: 1}
          - {labels: '{alertname="GodwitHostFails",host="new.example"}', value: 1}
          - {labels: '{alertname="GodwitHostThrottles",host="busy.example"}', value: 1}
          - {labels: '{alertname="GodwitTransfersFail"}', value: 1}

  - name: one bad run names its sync, also while the sync moves to another node
    interval: 1m
    input_series:
      - *scraped
      - {series: 'godwit_sync_last_run_status{job="godwit",instance="n1",namespace="ml",name="failed",status="FAILED"}', values: "0x9 1x30 stale"}
      - {series: 'godwit_sync_last_run_status{job="godwit",instance="n2",namespace="ml",name="failed",status="FAILED"}', values: "_x43 1x17 0x30"}
      - {series: 'godwit_sync_paused{job="godwit",instance="n1",namespace="ml",name="failed"}', values: "0x40 stale"}
      - {series: 'godwit_sync_last_run_status{job="godwit",instance="n1",namespace="ml",name="incomplete",status="INCOMPLETE"}', values: "0x9 1x50 stale"}
      - {series: 'godwit_sync_last_run_status{job="godwit",instance="n1",namespace="ml",name="held",status="NEEDS_APPROVAL"}', values: "0x9 1x50 0x30"}
      - {series: 'godwit_sync_deadline_timestamp_seconds{job="godwit",instance="n1",namespace="ml",name="hangs"}', values: "600x40 stale"}
      - {series: 'godwit_sync_deadline_timestamp_seconds{job="godwit",instance="n2",namespace="ml",name="hangs"}', values: "_x43 600x17 90000x30"}
      - {series: 'godwit_sync_last_run_status{job="godwit",instance="n1",namespace="ml",name="paused",status="FAILED"}', values: "1x90"}
      - {series: 'godwit_sync_paused{job="godwit",instance="n1",namespace="ml",name="paused"}', values: "1x90"}
      - {series: 'godwit_sync_last_run_status{job="godwit",instance="n1",namespace="ml",name="healthy",status="COMPLETED"}', values: "1x90"}
      - {series: 'godwit_sync_last_run_status{job="godwit",instance="n1",namespace="ml",name="healthy",status="FAILED"}', values: "0x90"}
      - {series: 'godwit_sync_deadline_timestamp_seconds{job="godwit",instance="n1",namespace="ml",name="healthy"}', values: "600x12 90000x78"}
    promql_expr_test:
      - expr: 'count by (alertname, namespace, name) (ALERTS{alertstate="firing"})'
        eval_time: 9m
        exp_samples: []
      - expr: 'count by (alertname, namespace, name) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="GodwitSyncFailed",namespace="ml",name="failed"}', value: 1}
          - {labels: '{alertname="GodwitSyncFailed",namespace="ml",name="incomplete"}', value: 1}
      - expr: 'count by (alertname, namespace, name) (ALERTS{alertstate="firing"})'
        eval_time: 42m
        exp_samples:
          - {labels: '{alertname="GodwitSyncFailed",namespace="ml",name="failed"}', value: 1}
          - {labels: '{alertname="GodwitSyncFailed",namespace="ml",name="incomplete"}', value: 1}
          - {labels: '{alertname="GodwitSyncLate",namespace="ml",name="hangs"}', value: 1}
          - {labels: '{alertname="GodwitSyncNeedsApproval",namespace="ml",name="held"}', value: 1}
      - expr: 'count by (alertname, namespace, name) (ALERTS{alertstate="firing"})'
        eval_time: 70m
        exp_samples: []

  - name: a sync is silent, also while it moves to another node, until a file arrives
    interval: 1m
    input_series:
      - *scraped
      - {series: 'godwit_sync_silent{job="godwit",instance="n1",namespace="ml",name="feed"}', values: "0x9 1x10 stale"}
      - {series: 'godwit_sync_silent{job="godwit",instance="n2",namespace="ml",name="feed"}', values: "_x23 1x7 0x20"}
      - {series: 'godwit_sync_silent{job="godwit",instance="n1",namespace="ml",name="busy"}', values: "0x50"}
    promql_expr_test:
      - expr: 'count by (alertname, name) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - {labels: '{alertname="GodwitSyncSilent",name="feed"}', value: 1}
      - expr: 'count by (alertname, name) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples: []

  - name: work needs attention for long, also while it moves, and other work only briefly
    interval: 1m
    input_series:
      - *scraped
      - {series: 'godwit_needs_attention{job="godwit",instance="n1",kind="task"}', values: "1x20 stale"}
      - {series: 'godwit_needs_attention{job="godwit",instance="n2",kind="task"}', values: "0x22 1x27 0x20"}
      - {series: 'godwit_needs_attention{job="godwit",instance="n2",kind="transfer"}', values: "0x20 6x15 0x35"}
      - {series: 'godwit_needs_attention{job="godwit",instance="n2",kind="sync"}', values: "0x70"}
    promql_expr_test:
      - expr: 'count by (alertname, kind) (ALERTS{alertstate="firing"})'
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="GodwitNeedsAttention",kind="task"}', value: 1}
      - expr: 'count by (alertname, kind) (ALERTS{alertstate="firing"})'
        eval_time: 60m
        exp_samples: []

  - name: transfers, groups and tasks are in trouble
    interval: 1m
    input_series:
      - *scraped
      - {series: 'godwit_transfers_ended_total{job="godwit",instance="n1",state="FAILED",direction="DOWNLOAD"}', values: "0x170 3x10"}
      - {series: 'godwit_transfers{job="godwit",instance="n1",state="QUEUED",direction="UPLOAD"}', values: "1+2x180"}
      - {series: 'godwit_transfers{job="godwit",instance="n1",state="RUNNING",direction="DOWNLOAD"}', values: "8x180"}
      - {series: 'godwit_transfer_bytes_total{job="godwit",instance="n1",direction="DOWNLOAD"}', values: "0+1000000x160 160000000x20"}
      - {series: 'godwit_refetched_bytes_total{job="godwit",instance="n1",reason="restart"}', values: "0+900000x160 144000000x20"}
      - {series: 'godwit_group_triggers_total{job="godwit",instance="n1",result="failed"}', values: "0x170 1x10"}
      - {series: 'godwit_task_deliveries_total{job="godwit",instance="n1",result="failed"}', values: "0+1x180"}
      - {series: 'godwit_task_deliveries_total{job="godwit",instance="n1",result="ok"}', values: "0x180"}
      - {series: 'godwit_build_info{job="godwit",instance="n1",version="v1"}', values: "1x180"}
      - {series: 'godwit_build_info{job="godwit",instance="n2",version="v2"}', values: "1x180"}
      - {series: 'godwit_syncs_overdue{job="godwit",instance="n1"}', values: "0x150 1x30"}
      - {series: 'process_open_fds{job="godwit",instance="n1"}', values: "900x180"}
      - {series: 'process_max_fds{job="godwit",instance="n1"}', values: "1024x180"}
      - {series: 'godwit_disk_free_bytes{job="godwit",instance="n1",folder="/data"}', values: "200e9-1e9x180"}
      - {series: 'godwit_disk_free_bytes{job="godwit",instance="n2",folder="/data"}', values: "5e8x180"}
      - {series: 'godwit_disk_size_bytes{job="godwit",instance="n2",folder="/data"}', values: "6e9x180"}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 178m
        exp_samples:
          - {labels: '{alertname="GodwitTransfersFail"}', value: 1}
          - {labels: '{alertname="GodwitDiskFills"}', value: 2}
          - {labels: '{alertname="GodwitQueueGrows"}', value: 1}
          - {labels: '{alertname="GodwitStandsStill"}', value: 1}
          - {labels: '{alertname="GodwitRefetches"}', value: 1}
          - {labels: '{alertname="GodwitGroupsFail"}', value: 1}
          - {labels: '{alertname="GodwitDeliveriesFail"}', value: 1}
          - {labels: '{alertname="GodwitSyncOverdue"}', value: 1}
          - {labels: '{alertname="GodwitVersionsDiffer"}', value: 1}
          - {labels: '{alertname="GodwitFilesRunOut"}', value: 1}

  - name: only the first node has faults of its configuration
    interval: 1m
    input_series:
      - *scraped
      - {series: 'godwit_certificate_expiry_timestamp_seconds{job="godwit",instance="n1"}', values: 2500000x20}
      - {series: 'godwit_certificate_expiry_timestamp_seconds{job="godwit",instance="n2"}', values: 86400x20}
      - {series: 'godwit_certificate_expiry_timestamp_seconds{job="godwit",instance="n3"}', values: 0x20}
      - {series: 'godwit_certificate_overdue_timestamp_seconds{job="godwit",instance="n1"}', values: 60x20}
      - {series: 'godwit_certificate_overdue_timestamp_seconds{job="godwit",instance="n2"}', values: 77760x20}
      - {series: 'godwit_certificate_overdue_timestamp_seconds{job="godwit",instance="n3"}', values: 0x20}
      - {series: 'godwit_config_reload_success{job="godwit",instance="n1"}', values: 0x20}
      - {series: 'godwit_config_reload_success{job="godwit",instance="n2"}', values: 1x20}
      - {series: 'godwit_config_hosts_differ{job="godwit",instance="n1"}', values: 1x20}
      - {series: 'godwit_config_hosts_differ{job="godwit",instance="n2"}', values: 0x17 1x2}
      - {series: 'godwit_node_warning{job="godwit",instance="n1",warning="all-drained"}', values: 1x20}
      - {series: 'godwit_node_warning{job="godwit",instance="n2",warning="tokens-differ"}', values: 0x17 1x2}
      - {series: 'godwit_node_warning{job="godwit",instance="n2",warning="restart-needed"}', values: 1x20}
      - {series: 'godwit_history_large{job="godwit",instance="n1"}', values: 1x20}
      - {series: 'godwit_history_large{job="godwit",instance="n2"}', values: 0x20}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="GodwitCertificateExpires",instance="n1"}', value: 1}
          - {labels: '{alertname="GodwitReloadFailed",instance="n1"}', value: 1}
          - {labels: '{alertname="GodwitHostLimitsDiffer",instance="n1"}', value: 1}
          - {labels: '{alertname="GodwitHistoryLarge",instance="n1"}', value: 1}
          - {labels: '{alertname="GodwitNodeWarns",instance="n1"}', value: 1}

  - name: an unreadable record is named once, until it is removed
    interval: 1m
    input_series:
      - *scraped
      - {series: 'godwit_records_unreadable{job="godwit",instance="n1",namespace="ml",kind="remote",name="lake",reason="damaged"}', values: 1x10 stale}
      - {series: 'godwit_records_unreadable{job="godwit",instance="n2",namespace="ml",kind="remote",name="lake",reason="damaged"}', values: 1x10 stale}
      - {series: 'godwit_records_unreadable{job="godwit",instance="n3"}', values: 0x20}
    alert_rule_test:
      - {eval_time: 4m, alertname: GodwitRecordUnreadable}
      - eval_time: 6m
        alertname: GodwitRecordUnreadable
        exp_alerts:
          - exp_labels: {job: godwit, namespace: ml, kind: remote, name: lake, reason: damaged, severity: warning}
            exp_annotations:
              summary: "The record of remote ml/lake cannot be read"
              description: "Its work has stopped. Reason: damaged."
              runbook: docs/monitoring.md#godwitrecordunreadable
      - {eval_time: 13m, alertname: GodwitRecordUnreadable}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="GodwitRecordUnreadable"}', value: 1}
