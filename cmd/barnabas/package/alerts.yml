# Sample alerts for Prometheus. Change job="barnabas" if your scrape config uses another job name.
# The links lead to the manual that the Debian package installs.
#
# Several clusters may share a job. Rules that combine nodes therefore join them with barnabas:node, and
# aggregate by cluster_id.
groups:
  - name: barnabas
    rules:
      - record: barnabas:node # a node of release 0.8 or earlier has no cluster_id
        expr: >-
          topk by (job, namespace, instance) (1, max by (job, namespace, instance, cluster_id) (barnabas_node_info))
          or on (job, namespace, instance) max by (job, namespace, instance) (barnabas_build_info)
      - record: barnabas:cluster_blocked
        expr: max by (job, namespace, cluster_id, state) (barnabas_blocked * on (job, namespace, instance) group_left (cluster_id) barnabas:node)
      - record: barnabas:cluster_last_start_seconds
        expr: max by (job, namespace, cluster_id) (process_start_time_seconds * on (job, namespace, instance) group_left (cluster_id) barnabas:node)
      - record: barnabas:cluster_reassigning_partitions
        expr: sum by (job, namespace, cluster_id) (barnabas_reassigning_partitions * on (job, namespace, instance) group_left (cluster_id) barnabas:node)
      - record: barnabas:node_near_restart # a node of its cluster has just restarted
        expr: barnabas:node and on (job, namespace, cluster_id) changes(barnabas:cluster_last_start_seconds[10m]) > 0
      - record: barnabas:node_near_reassignment
        expr: barnabas:node and on (job, namespace, cluster_id) max_over_time(barnabas:cluster_reassigning_partitions[10m]) > 0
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
      - alert: BarnabasNodeMissing # for a node that the two alerts above miss, such as a pod that cannot be scheduled
        expr: >-
          max by (job, namespace, cluster_id, node_id) (barnabas_cluster_missing_node * on (job, namespace, instance) group_left (cluster_id) barnabas:node)
          unless on (job, namespace, cluster_id, node_id)
          (last_over_time(barnabas_node_info[1d]) and on (job, namespace, instance) (up == 0 or barnabas_ready == 0))
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "cluster {{ $labels.cluster_id }} has lost node {{ $labels.node_id }}: barnabas cluster status"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#a-broker-is-down-or-not-ready"
      - alert: BarnabasClusterMissing # beside other clusters, it ends after a day
        expr: >-
          group by (job, namespace, cluster_id) (last_over_time(barnabas_node_info{cluster_id!=""}[1d]))
          unless group by (job, namespace, cluster_id) (last_over_time(barnabas_node_info[1d]) and on (job, namespace, instance) up)
          or (absent(up{job="barnabas"}) unless on () last_over_time(barnabas_node_info{cluster_id!=""}[1d]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "no node of {{ or $labels.cluster_id `any cluster` }} is a scrape target"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#a-broker-is-down-or-not-ready"
      - alert: BarnabasBrokersUnscraped
        expr: >-
          max by (job, namespace, cluster_id) ((barnabas_cluster_brokers - barnabas_cluster_fenced_brokers) * on (job, namespace, instance) group_left (cluster_id) barnabas:node)
          - count by (job, namespace, cluster_id) (barnabas_node_info{role="broker"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} running brokers of cluster {{ $labels.cluster_id }} are not scraped, so their alerts cannot fire"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#a-broker-is-down-or-not-ready"
      - alert: BarnabasRestartsOften
        expr: changes(process_start_time_seconds[1h]) > 3 and on (job, namespace, instance) barnabas:node
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times within an hour"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#a-broker-is-down-or-not-ready"
      - alert: BarnabasNoController # a follower remembers its dead leader, and reports only that it has no session
        expr: >-
          max without (state) (barnabas:cluster_blocked{state="no-quorum"}) > 0
          or (max without (state) (barnabas:cluster_blocked{state="no-session"}) > 0
          unless max by (job, namespace, cluster_id) (barnabas_controller_active * on (job, namespace, instance) group_left (cluster_id) barnabas:node) > 0)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "brokers find no active controller, so nothing fails over"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#a-broker-is-down-or-not-ready"
      - alert: BarnabasPartitionsOffline
        expr: max without (state) (barnabas:cluster_blocked{state=~"no-leader|store-recovery"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader: barnabas cluster status"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#writes-fail"
      - alert: BarnabasRefusesRecords
        expr: rate(barnabas_produce_errors_total{error="KAFKA_STORAGE_ERROR"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is rejecting writes; check its disk and its log"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#writes-fail"
      - record: barnabas:recent_rejections # any error that is not routine, except those that maintenance explains
        expr: >-
          increase(barnabas_rejections_total[10m]) > 0
          unless on (job, namespace, instance) barnabas:node_near_restart
          unless (barnabas_rejections_total{error=~".*LEADER.*|.*COORDINATOR.*|REPLICA_NOT_AVAILABLE"}
          and on (job, namespace, instance) barnabas:node_near_reassignment)
      - record: barnabas:recent_disconnections
        expr: >-
          increase(barnabas_logins_total{result="failed"}[10m]) > 0
          or increase(barnabas_connections_closed_total{reason!="idle"}[10m]) > 0
      - alert: BarnabasRejectsRequests
        expr: barnabas:recent_rejections
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps rejecting {{ $labels.api }} requests: barnabas explain {{ $labels.error }}"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#requests-keep-failing"
      - alert: BarnabasRejectsClients
        expr: barnabas:recent_disconnections
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps disconnecting clients ({{ or $labels.reason `failed authentication` }}); its log names them"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#requests-keep-failing"
      # A job that fails at least hourly, on any broker. One or two failures end before the alert fires.
      # Errors that follow a change of leader are left out, because clients retry them.
      - alert: BarnabasRejectionsRecur
        expr: >-
          group by (job, namespace, cluster_id, api, error, reason) (
          (max_over_time(barnabas:recent_rejections{error!~".*LEADER.*|.*COORDINATOR.*|REPLICA_NOT_AVAILABLE"}[1h])
          or max_over_time(barnabas:recent_disconnections[1h]))
          * on (job, namespace, instance) group_left (cluster_id) barnabas:node)
        for: 150m
        labels: {severity: warning}
        annotations:
          summary: "cluster {{ $labels.cluster_id }} rejects {{ or $labels.api `client` }} requests at least hourly ({{ or $labels.error $labels.reason `failed authentication` }})"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#requests-keep-failing"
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
      - alert: BarnabasWarningsRecur
        expr: >-
          increase(barnabas_log_warnings_total{event!~"security.(login_failed|request_denied|dry_run_.*)"}[15m]) > 0
          unless on (job, namespace, instance) barnabas:node_near_restart
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps logging the warning {{ $labels.event }}"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#the-log-has-errors-or-gaps"
      - record: barnabas:background_failures_total
        expr: barnabas_log_warnings_total{event=~"storage.compaction_failed|quorum.snapshot_not_written|coordinator.prune_error|security.certificate_not_reloaded"}
      - alert: BarnabasBackgroundWorkFailed # fires for an hour, because retries that fail alike may not be logged
        expr: >-
          increase(barnabas:background_failures_total[1h]) > 0
          or (barnabas:background_failures_total unless barnabas:background_failures_total offset 1h)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has logged {{ $labels.event }}, and may still be failing"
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
      - alert: BarnabasClusterUnstable
        expr: >-
          (increase(barnabas_isr_changes_total{change="shrink"}[10m]) > 0 unless on (job, namespace, instance) barnabas:node_near_reassignment
          or changes(barnabas_controller_epoch[10m]) > 0)
          unless on (job, namespace, instance) barnabas:node_near_restart
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps seeing {{ if $labels.change }}replicas leave their ISRs{{ else }}controller elections{{ end }}"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#replicas-are-out-of-sync"
      - alert: BarnabasRackDiversityLost
        expr: barnabas_rack_diversity_lost_partitions > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions led by {{ $labels.instance }} are in fewer racks than they could be: barnabas cluster status"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#replicas-are-badly-placed"
      - alert: BarnabasLowReplication
        expr: barnabas_low_replication_partitions > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions led by {{ $labels.instance }} have too few replicas: barnabas cluster status"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#replicas-are-badly-placed"
      - alert: BarnabasConfigsDiffer
        expr: barnabas_differing_configs > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} configs that protect records differ between the nodes: barnabas cluster status"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#configs-differ-between-nodes"
      - alert: BarnabasReassignmentStalled
        expr: time() - barnabas_reassignment_progress_timestamp_seconds > 900
        labels: {severity: warning}
        annotations:
          summary: "the reassignments of the partitions led by {{ $labels.instance }} have made no progress for {{ $value | humanizeDuration }}"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#replicas-are-badly-placed"
      - record: barnabas:group_waiting_since_seconds
        expr: >-
          min by (job, namespace, cluster_id, group, topic)
          (barnabas_group_topic_waiting_since_timestamp_seconds * on (job, namespace, instance) group_left (cluster_id) barnabas:node)
      - alert: BarnabasGroupStalled # raise the time for groups that run on a schedule
        expr: time() - barnabas:group_waiting_since_seconds > 900
        labels: {severity: warning}
        annotations:
          summary: "records of {{ $labels.topic }} have waited for group {{ $labels.group }} for {{ $value | humanizeDuration }}: barnabas group describe {{ $labels.group }}"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#consumers-fall-behind-or-stop"
      - alert: BarnabasOffsetBeyondEnd
        expr: >-
          sum by (job, namespace, cluster_id, group, topic)
          (barnabas_group_topic_beyond_end_partitions * on (job, namespace, instance) group_left (cluster_id) barnabas:node) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "group {{ $labels.group }} would skip records, because its offsets exceed the end of {{ $value }} partitions of {{ $labels.topic }}"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#consumers-fall-behind-or-stop"
      - record: barnabas:group_expired_records
        expr: >-
          sum by (job, namespace, cluster_id, group, topic)
          (barnabas_group_topic_expired_records * on (job, namespace, instance) group_left (cluster_id) barnabas:node)
      - record: barnabas:group_end_offset
        expr: >-
          sum by (job, namespace, cluster_id, group, topic)
          (barnabas_group_topic_end_offset * on (job, namespace, instance) group_left (cluster_id) barnabas:node)
      - record: barnabas:group_lag_records
        expr: >-
          sum by (job, namespace, cluster_id, group, topic)
          (barnabas_group_topic_lag_records * on (job, namespace, instance) group_left (cluster_id) barnabas:node)
      # Expired records count, or the lag would stop growing once retention overtakes a group. The
      # range bridges failovers, during which the lag is unknown.
      - record: barnabas:group_unread_records
        expr: >-
          last_over_time(barnabas:group_lag_records[3m]) + last_over_time(barnabas:group_expired_records[3m])
          or last_over_time(barnabas:group_lag_records[3m])
      - alert: BarnabasGroupFallsBehind # for 15 minutes, the lag was always higher than 15 minutes earlier
        # A healthy group's lag also grows with the traffic, and as its commits drift against the scrapes.
        # So the lag must exceed what its partitions get in five minutes. The second part is for a lag
        # that grows in bursts or stays high: it exceeds an hour's records, and is no lower than an hour ago.
        expr: >-
          barnabas:group_unread_records > barnabas:group_unread_records offset 15m
          unless barnabas:group_unread_records <=
          (last_over_time(barnabas:group_end_offset[3m]) - last_over_time(barnabas:group_end_offset[3m] offset 15m)) / 3
          or (barnabas:group_unread_records >= barnabas:group_unread_records offset 1h
          and barnabas:group_unread_records > barnabas:group_end_offset - barnabas:group_end_offset offset 1h
          and barnabas:group_waiting_since_seconds)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "group {{ $labels.group }} does not catch up with its lag of {{ $value }} records on {{ $labels.topic }}: barnabas group describe {{ $labels.group }}"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#consumers-fall-behind-or-stop"
      - alert: BarnabasRecordsExpiredUnread
        expr: max_over_time(barnabas:group_expired_records[15m]) > 0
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
      - record: barnabas:group_finished_records
        expr: barnabas:group_end_offset - barnabas:group_lag_records
      - record: barnabas:group_recently_rejected_records # a new series may begin above 0
        expr: >-
          sum by (job, namespace, cluster_id, group, topic) (
          ((barnabas_queue_given_up_records_total{why="rejected"} unless barnabas_queue_given_up_records_total offset 15m)
          or increase(barnabas_queue_given_up_records_total{why="rejected"}[15m]))
          * on (job, namespace, instance) group_left (cluster_id) barnabas:node)
      - alert: BarnabasShareRecordsRejected # over half of the records that the group has finished in 15 minutes
        expr: >-
          barnabas:group_recently_rejected_records > 0
          unless barnabas:group_recently_rejected_records <=
          (max_over_time(barnabas:group_finished_records[16m]) - min_over_time(barnabas:group_finished_records[16m])) / 2
        labels: {severity: warning}
        annotations:
          summary: "share group {{ $labels.group }} rejects most records of {{ $labels.topic }}, which are not delivered again"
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
        expr: >-
          time() - max by (job, namespace, cluster_id)
          (barnabas_last_backup_timestamp_seconds * on (job, namespace, instance) group_left (cluster_id) barnabas:node) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the last complete backup is {{ $value | humanizeDuration }} old"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#backups-fail"
      - alert: BarnabasSlowCommits
        expr: histogram_quantile(0.99, rate(barnabas_journal_commit_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} per journal write"
          runbook_url: "file:///usr/share/doc/barnabas/docs/TROUBLESHOOTING.md#writes-are-slow"
      - alert: BarnabasOverloaded
        expr: rate(barnabas_event_loop_busy_seconds_total[5m]) > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the event loop of {{ $labels.instance }} is saturated, so all its requests wait"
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
