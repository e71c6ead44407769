# What is worth waking or telling somebody. Each rule has a paragraph in
# docs/monitoring.md that says what it means and what to do; alerts_test.yaml
# holds series on which it fires and on which it does not. A cluster is one job.
groups:
  - name: godwit
    rules:
      - alert: GodwitNodeDown
        expr: up{job="godwit"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          description: "Prometheus has not reached {{ $labels.instance }} for a minute. Other nodes resume its transfers, with fewer slots in total."
          runbook: docs/monitoring.md#godwitnodedown

      - alert: GodwitNoNodeScraped
        expr: absent(up{job="godwit"} == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus scrapes no godwit node"
          description: "All nodes are down, or Prometheus has no targets for them. Alerts on their metrics cannot fire."
          runbook: docs/monitoring.md#godwitnonodescraped

      - alert: GodwitMemberLost
        expr: max by (job, state) (godwit_cluster_members{state=~"SUSPECT|DEAD"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} members are {{ $labels.state }}"
          description: "A node sees members that have not responded for longer than a restart takes."
          runbook: docs/monitoring.md#godwitmemberlost

      - alert: GodwitMemberImpaired
        expr: max by (job, impairment) (godwit_cluster_members_impaired) > 0
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} members cannot work: {{ $labels.impairment }}"
          description: "The cluster has fewer slots until they recover: godwit node ls"
          runbook: docs/monitoring.md#godwitmemberimpaired

      - alert: GodwitMembersDisagree
        expr: max by (job) (godwit_cluster_members{state="ALIVE"}) != min by (job) (godwit_cluster_members{state="ALIVE"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The nodes do not see the same members"
          description: "Some nodes count {{ $value }} members that are alive and others fewer: the network between them is cut or leaky."
          runbook: docs/monitoring.md#godwitmembersdisagree

      - alert: GodwitNodeWarns
        expr: godwit_node_warning{warning=~"all-drained|new-cluster|tokens-differ|egress-differs|commands-differ|roots-differ"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the warning {{ $labels.warning }}"
          description: "Work stands still, or depends on the node that gets it. godwit node ls has the cause and the remedy."
          runbook: docs/monitoring.md#godwitnodewarns

      - alert: GodwitStateWritesFail
        expr: |
          sum by (job) (rate(godwit_state_writes_total{result=~"error|unknown"}[5m]))
            > 0.01 * sum by (job) (rate(godwit_state_writes_total[5m]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Writes to the state store fail"
          description: "More than one write in a hundred fails or ends without a response. Without the store a node suspends its transfers after 5 s."
          runbook: docs/monitoring.md#godwitstatewritesfail

      - alert: GodwitDiskFills
        expr: |
          godwit_disk_free_bytes < clamp_max(godwit_disk_size_bytes / 10, 2^30)
            or predict_linear(godwit_disk_free_bytes[1h], 4 * 3600) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.folder }} of {{ $labels.instance }} fills up"
          description: "Less than a tenth of the disk and less than 1 GiB is left, or the folder will be full in four hours."
          runbook: docs/monitoring.md#godwitdiskfills

      - alert: GodwitStateStoreSlow
        expr: histogram_quantile(0.95, sum by (job, le) (rate(godwit_state_write_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The state store is slow"
          description: "One write in twenty takes {{ $value | humanizeDuration }} or longer. Nodes suspend their transfers when it takes 5 s."
          runbook: docs/monitoring.md#godwitstatestoreslow

      - alert: GodwitStateRolledBack
        expr: time() - max by (job) (godwit_state_rollback_timestamp_seconds > 0) < 3600
        labels: {severity: warning}
        annotations:
          summary: "The state store has gone back in time"
          description: "A node found older records {{ $value | humanizeDuration }} ago. Recent requests may be lost."
          runbook: docs/monitoring.md#godwitstaterolledback

      - alert: GodwitFencedWrites
        expr: |
          sum by (job) (increase(godwit_fenced_writes_total[15m])) > 0
            unless sum by (job) (increase(godwit_takeovers_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Records are written by two owners"
          description: "{{ $value | humanize }} writes were refused in 15 minutes because another owner has the record, although no transfer changed its owner."
          runbook: docs/monitoring.md#godwitfencedwrites

      - alert: GodwitTakeovers
        expr: sum by (job) (increase(godwit_takeovers_total{reason="death"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Nodes die"
          description: "{{ $value | humanize }} transfers were taken over from dead nodes in 15 minutes."
          runbook: docs/monitoring.md#godwittakeovers

      - alert: GodwitTakeoverSlow
        expr: histogram_quantile(0.95, sum by (job, le) (increase(godwit_takeover_seconds_bucket[30m]))) > 30
        labels: {severity: warning}
        annotations:
          summary: "Transfers stand still for long when they change owners"
          description: "One in twenty took {{ $value | humanizeDuration }} until it ran again."
          runbook: docs/monitoring.md#godwittakeoverslow

      - alert: GodwitTransfersFail
        expr: sum by (job) (increase(godwit_transfers_ended_total{state="FAILED"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Transfers fail"
          description: "About {{ $value | humanize }} transfers failed in 15 minutes."
          runbook: docs/monitoring.md#godwittransfersfail

      # A host that was not used before has a new series, of which increase() misses the start.
      - alert: GodwitHostFails
        expr: |
          sum by (job, host) (
            (godwit_host_errors_total{host!="other"} unless godwit_host_errors_total offset 15m)
              and on (job, instance) godwit_build_info offset 15m
            or increase(godwit_host_errors_total{host!="other"}[15m])
          ) > 10
            and on (job) sum by (job) (increase(godwit_transfers_ended_total{state="FAILED"}[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.host }} fails"
          description: "About {{ $value | humanize }} requests to {{ $labels.host }} failed in 15 minutes, and so did several transfers."
          runbook: docs/monitoring.md#godwithostfails

      - alert: GodwitHostThrottles
        expr: max by (job, host) (increase(godwit_host_throttled_seconds_total{host!="other"}[30m])) > 900
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.host }} throttles transfers"
          description: "{{ $labels.host }} asked to be left alone for {{ $value | humanizeDuration }} of the last 30 minutes. Transfers from and to it wait."
          runbook: docs/monitoring.md#godwithostthrottles

      - alert: GodwitQueueGrows
        expr: |
          deriv(sum by (job) (godwit_transfers{state="QUEUED"})[1h:1m]) > 0
            and min_over_time(sum by (job) (godwit_transfers{state="QUEUED"})[1h:1m]) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "More transfers come than run"
          description: "Transfers have been waiting for two hours, and more and more of them."
          runbook: docs/monitoring.md#godwitqueuegrows

      - alert: GodwitStandsStill
        expr: |
          sum by (job) (godwit_transfers{state="RUNNING"}) > 0
            and sum by (job) (rate(godwit_transfer_bytes_total[5m])) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} transfers run and no byte moves"
          description: "Nothing has been received or sent for a quarter of an hour, although transfers run."
          runbook: docs/monitoring.md#godwitstandsstill

      - alert: GodwitRefetches
        expr: |
          sum by (job) (increase(godwit_refetched_bytes_total[1h]))
            > 0.2 * sum by (job) (increase(godwit_transfer_bytes_total{direction="DOWNLOAD"}[1h]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Much is fetched again"
          description: "More than a fifth of what was fetched in an hour had been fetched before."
          runbook: docs/monitoring.md#godwitrefetches

      - alert: GodwitGroupsFail
        expr: sum by (job) (increase(godwit_group_triggers_total{result="failed"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Completion groups end without their task"
          description: "{{ $value | humanize }} groups could not be completed in 15 minutes: too many of their members failed or were canceled."
          runbook: docs/monitoring.md#godwitgroupsfail

      - alert: GodwitDeliveriesFail
        expr: |
          sum by (job) (increase(godwit_task_deliveries_total{result="failed"}[30m]))
            > sum by (job) (increase(godwit_task_deliveries_total{result="ok"}[30m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A receiver does not take background tasks"
          description: "More deliveries failed than arrived. They are repeated, and dead letters in the end."
          runbook: docs/monitoring.md#godwitdeliveriesfail

      # The range bridges the time in which work moves to another node.
      - alert: GodwitNeedsAttention
        expr: max_over_time(sum by (job, kind) (godwit_needs_attention)[5m:1m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Work of the kind {{ $labels.kind }} needs attention"
          description: "It has failed, has a warning or cannot continue. 'godwit status' lists it with the next step."
          runbook: docs/monitoring.md#godwitneedsattention

      # The series of a sync move with it to another node. The ranges bridge that gap.
      - alert: GodwitSyncFailed
        expr: |
          max by (job, namespace, name) (max_over_time(godwit_sync_last_run_status{status=~"FAILED|INCOMPLETE"}[5m])) == 1
            unless max by (job, namespace, name) (max_over_time(godwit_sync_paused[5m])) == 1
        labels: {severity: warning}
        annotations:
          summary: "The sync {{ $labels.name }} in the namespace {{ $labels.namespace }} has failed"
          description: "Its last run has failed or is incomplete: godwit sync explain {{ $labels.name }} -n {{ $labels.namespace }}"
          runbook: docs/monitoring.md#godwitsyncfailed

      - alert: GodwitSyncLate
        expr: time() > max by (job, namespace, name) (max_over_time(godwit_sync_deadline_timestamp_seconds[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The sync {{ $labels.name }} in the namespace {{ $labels.namespace }} is late"
          description: "A run has not started, or takes far longer than usual: godwit sync explain {{ $labels.name }} -n {{ $labels.namespace }}"
          runbook: docs/monitoring.md#godwitsynclate

      - alert: GodwitSyncNeedsApproval
        expr: |
          max by (job, namespace, name) (max_over_time(godwit_sync_last_run_status{status="NEEDS_APPROVAL"}[5m])) == 1
            unless max by (job, namespace, name) (max_over_time(godwit_sync_paused[5m])) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The sync {{ $labels.name }} in the namespace {{ $labels.namespace }} waits for approval"
          description: "It holds back many deletions: godwit sync report {{ $labels.name }} -n {{ $labels.namespace }} --only deleted"
          runbook: docs/monitoring.md#godwitsyncneedsapproval

      - alert: GodwitSyncSilent
        expr: max by (job, namespace, name) (max_over_time(godwit_sync_silent[5m])) == 1
        labels: {severity: warning}
        annotations:
          summary: "The sync {{ $labels.name }} in the namespace {{ $labels.namespace }} is silent"
          description: "No file has arrived in the expected time: godwit sync explain {{ $labels.name }} -n {{ $labels.namespace }}"
          runbook: docs/monitoring.md#godwitsyncsilent

      - alert: GodwitSyncOverdue
        expr: sum by (job) (godwit_syncs_overdue) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} scheduled syncs have not succeeded in time"
          description: "They were due twice since their last success."
          runbook: docs/monitoring.md#godwitsyncoverdue

      - alert: GodwitCertificateExpires
        expr: godwit_certificate_expiry_timestamp_seconds - time() and (godwit_certificate_overdue_timestamp_seconds > 0) < time()
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires soon"
          description: "Clients and other nodes refuse an expired certificate. Time left: {{ $value | humanizeDuration }}."
          runbook: docs/monitoring.md#godwitcertificateexpires

      - alert: GodwitHistoryLarge
        expr: godwit_history_large == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Ended transfers are about to fill the memory of {{ $labels.instance }}"
          description: "godwit doctor and the node's log name a retention that fits."
          runbook: docs/monitoring.md#godwithistorylarge

      - alert: GodwitReloadFailed
        expr: godwit_config_reload_success == 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reload its configuration"
          description: "The node keeps its old values, and may not start again."
          runbook: docs/monitoring.md#godwitreloadfailed

      - alert: GodwitHostLimitsDiffer
        expr: godwit_config_hosts_differ == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has other limits of hosts than its cluster"
          description: "A server may get more connections or requests than its limit allows."
          runbook: docs/monitoring.md#godwithostlimitsdiffer

      - alert: GodwitVersionsDiffer
        expr: count by (job) (count by (job, version) (godwit_build_info)) > 1
        for: 2h
        labels: {severity: info}
        annotations:
          summary: "The nodes are of {{ $value }} versions"
          description: "An upgrade stopped half-way two hours ago."
          runbook: docs/monitoring.md#godwitversionsdiffer

      - alert: GodwitRecordUnreadable
        expr: max by (job, namespace, kind, name, reason) (godwit_records_unreadable) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The record of {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} cannot be read"
          description: "Its work has stopped. Reason: {{ $labels.reason }}."
          runbook: docs/monitoring.md#godwitrecordunreadable

      - alert: GodwitFilesRunOut
        expr: process_open_fds{job="godwit"} > 0.8 * process_max_fds{job="godwit"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has nearly all files open that it may"
          description: "{{ $value }} files and connections are open, more than four fifths of the limit."
          runbook: docs/monitoring.md#godwitfilesrunout
