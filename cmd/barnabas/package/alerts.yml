# Sample alerts for Prometheus. Change job="barnabas" if your scrape config uses another job name.
# The links lead to the manual that the Debian package installs.
groups:
  - name: barnabas
    rules:
      - alert: BarnabasDown
        expr: up{job="barnabas"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#a-broker-is-down-or-not-ready"
      - alert: BarnabasNotReady
        expr: barnabas_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready; GET /readyz gives the reason"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#a-broker-is-down-or-not-ready"
      - alert: BarnabasNoController # a follower remembers its dead leader, and reports only that it has no session
        expr: >-
          max by (job) (barnabas_blocked{state="no-quorum"}) > 0
          or (max by (job) (barnabas_blocked{state="no-session"}) > 0 unless max by (job) (barnabas_controller_active) > 0)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "brokers find no active controller, so nothing fails over"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#a-broker-is-down-or-not-ready"
      - alert: BarnabasPartitionsOffline
        expr: max by (job) (barnabas_blocked{state=~"no-leader|store-recovery"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader: barnabas cluster status"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#writes-fail"
      - alert: BarnabasRefusesRecords
        expr: sum by (instance, error) (rate(barnabas_produce_errors_total{error="KAFKA_STORAGE_ERROR"}[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is rejecting writes; check its disk and its log"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#writes-fail"
      - alert: BarnabasDiskFillsUp
        expr: barnabas_disk_free_bytes < 10e9 or predict_linear(barnabas_disk_free_bytes[6h], 24 * 3600) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of free disk space, now or projected in a day"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#the-disk-fills-up"
      - alert: BarnabasDamagedRecords
        expr: barnabas_offline_ranges > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has corrupt offset ranges that are offline; its log lists them"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#records-are-corrupt-or-missing"
      - alert: BarnabasRecordsLost # fires for an hour, also if the broker restarts
        expr: |
          time() - max_over_time(barnabas_last_error_timestamp_seconds{event=~"controller.(unclean_election|partition_emptied)|replica.(data_loss|other_history)"}[1h]) < 3600
          or time() - max_over_time(barnabas_last_error_timestamp_seconds{event=~"storage.(loss_accepted|journal_rebuilt)|share.dead_letter_rejected"}[1h]) < 3600
          or time() - max_over_time(barnabas_last_error_timestamp_seconds{event=~"coordinator.(offsets_skipped|record_skipped)|group.offset_skipped"}[1h]) < 3600
          or increase(barnabas_unclean_leader_elections_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "committed records may be lost; the log of {{ $labels.instance }} names the partitions ({{ or $labels.event `unclean election` }})"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#records-are-corrupt-or-missing"
      - alert: BarnabasRecordsSetAside
        expr: barnabas_quarantined_bytes{kind=~"committed|stray"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of records that are no longer served: barnabas quarantine list"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#records-are-corrupt-or-missing"
      - alert: BarnabasErrorLogged
        expr: time() - max_over_time(barnabas_last_error_timestamp_seconds[15m]) < 900
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has logged the error {{ $labels.event }}"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#the-log-has-errors-or-gaps"
      - alert: BarnabasLogLinesDropped
        expr: increase(barnabas_log_lines_dropped_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has dropped log lines, which may include audit events"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#the-log-has-errors-or-gaps"
      - alert: BarnabasBlocked
        expr: barnabas_blocked > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is blocked in the state {{ $labels.state }}; barnabas cluster status names the way out"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#troubleshooting"
      - alert: BarnabasTooFewInSync
        expr: barnabas_under_min_isr_partitions > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions led by {{ $labels.instance }} reject acks=all"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#replicas-are-out-of-sync"
      - alert: BarnabasUnderReplicated
        expr: barnabas_under_replicated_partitions > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions led by {{ $labels.instance }} are under-replicated: barnabas cluster status"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#replicas-are-out-of-sync"
      # Expired records count, or the lag would stop growing once retention overtakes a group. The
      # range bridges failovers, during which the lag is unknown.
      - record: barnabas:group_unread_records
        expr: |
          max by (job, group, topic) (
            last_over_time(barnabas_group_topic_lag_records[3m]) + last_over_time(barnabas_group_topic_expired_records[3m])
            or last_over_time(barnabas_group_topic_lag_records[3m]))
      - alert: BarnabasGroupFallsBehind # for 15 minutes, the lag was always higher than 15 minutes earlier
        # A healthy group's lag also grows with the traffic, and as its commits drift against the scrapes.
        # So the lag must exceed what the topic gets in five minutes.
        expr: >-
          barnabas:group_unread_records > barnabas:group_unread_records offset 15m
          unless barnabas:group_unread_records <= on (job, topic) group_left ()
          300 * sum by (job, topic) (rate(barnabas_topic_produced_records_total[15m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "group {{ $labels.group }} has a growing lag of {{ $value }} records on {{ $labels.topic }}: barnabas group describe {{ $labels.group }}"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#consumers-fall-behind-or-stop"
      - alert: BarnabasRecordsExpiredUnread
        expr: max by (job, group, topic) (max_over_time(barnabas_group_topic_expired_records[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} offsets of {{ $labels.topic }} were deleted before group {{ $labels.group }} committed them"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#consumers-fall-behind-or-stop"
      - alert: BarnabasLagUnreported
        expr: barnabas_group_topics_unreported > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports no lag for {{ $value }} pairs of a group and a topic ({{ $labels.reason }}): barnabas group list"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#consumers-fall-behind-or-stop"
      - alert: BarnabasShareRecordsArchived # a new series may begin above 0
        expr: |
          increase(barnabas_queue_given_up_records_total{why="tried"}[15m]) > 0
          or (barnabas_queue_given_up_records_total{why="tried"} > 0 unless barnabas_queue_given_up_records_total offset 15m)
        labels: {severity: warning}
        annotations:
          summary: "records of {{ $labels.topic }} have reached the delivery limit of share group {{ $labels.group }}"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#consumers-fall-behind-or-stop"
      - alert: BarnabasJournalFull
        expr: barnabas_journal_used_bytes / barnabas_journal_limit_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is applying backpressure: its disk is slower than its producers"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#writes-are-slow"
      - alert: BarnabasClientStateFillsUp
        expr: barnabas_client_state_bytes / (barnabas_client_state_limit_bytes > 0) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is near client.state.max.bytes, at which new clients are rejected"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#writes-fail"
      - alert: BarnabasProducerStateFillsUp
        expr: barnabas_producer_entries / barnabas_producer_entries_limit > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is near producer.state.max.entries, at which new producers are rejected"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#writes-fail"
      - alert: BarnabasConnectionsFillUp
        expr: barnabas_connections / barnabas_connections_limit > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is near max.connections"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#clients-cannot-connect"
      - alert: BarnabasRefusesConnections
        expr: rate(barnabas_connections_limited_total{how="refused"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps rejecting connections; its log names the limit"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#clients-cannot-connect"
      - alert: BarnabasCertificateExpires
        expr: barnabas_certificate_days_left < 14
        labels: {severity: warning}
        annotations:
          summary: "the certificate of listener {{ $labels.listener }} on {{ $labels.instance }} expires in {{ $value | humanize }} days"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#clients-cannot-connect"
      - alert: BarnabasBackupTooOld # for daily backups; a cluster that has never had one has no series
        expr: time() - max by (job) (barnabas_last_backup_timestamp_seconds) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the last complete backup is {{ $value | humanizeDuration }} old"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#backups-fail"
      - alert: BarnabasSlowCommits
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(barnabas_journal_commit_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} per journal write"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#writes-are-slow"
      - alert: BarnabasLateTransaction
        expr: barnabas_partition_late_transaction_seconds > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "an open transaction blocks read_committed consumers of {{ $labels.topic }}-{{ $labels.partition }}: barnabas transaction describe {{ $labels.topic }}:{{ $labels.partition }}"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#consumers-fall-behind-or-stop"
      - alert: BarnabasUploadsStalled
        expr: barnabas_remote_stalled_partitions > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot upload {{ $value }} tiered partitions, so its disk fills: barnabas topic describe"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#tiered-storage-stalls"
      - alert: BarnabasUploadsFallBehind # for 30 minutes, the lag was always higher than 30 minutes earlier
        expr: barnabas_remote_upload_lag_bytes > barnabas_remote_upload_lag_bytes offset 30m
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a growing upload lag of {{ $value | humanize1024 }}B"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#tiered-storage-stalls"
      - alert: BarnabasCorruptRemoteReads
        expr: |
          increase(barnabas_remote_corrupt_reads_total[15m]) > 0
          or time() - barnabas_last_error_timestamp_seconds{event="tier.read_error"} < 900
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} found corrupt or missing data in the object store; its log names the objects"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#tiered-storage-stalls"
