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
      - alert: BarnabasGroupFallsBehind # for 15 minutes, the lag was always higher than 15 minutes earlier
        expr: sum by (group, topic) (barnabas_group_lag_records) > sum by (group, topic) (barnabas_group_lag_records offset 15m)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "group {{ $labels.group }} has a growing lag of {{ $value }} records on {{ $labels.topic }}: barnabas group describe {{ $labels.group }}"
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
        expr: increase(barnabas_remote_corrupt_reads_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} read corrupt data from the object store; its log names the objects"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#tiered-storage-stalls"
