package monitor

import "github.com/prometheus/client_golang/prometheus"

// Family describes a Prometheus metric family.
type Family struct {
	Name   string
	Type   string // counter, gauge or histogram
	Labels []string
	Help   string
	// NoAlertReason says why no sample alert uses the family. It is empty if one does.
	NoAlertReason string
}

const (
	counter   = "counter"
	gauge     = "gauge"
	histogram = "histogram"
)

// The metric families, grouped by subject. Each needs a sample alert or an entry in withoutAlert.
var (
	metricBuildInfo = newFamily("build_info", gauge, "always 1, labeled with the build's version", "version")
	metricNodeInfo  = newFamily("node_info", gauge, "always 1, labeled with the node's identity; the role is broker, or controller for a dedicated one",
		"cluster_id", "node_id", "role")
	metricReady    = newFamily("ready", gauge, "1 while clients are served, from the end of recovery until the broker stops or fails; stays 1 when the disk is full")
	metricLoopBusy = newFamily("event_loop_busy_seconds_total", counter,
		"time that the event loop spent working; at a rate near 1, more cores do not make this broker faster")
	metricLogDropped = newFamily("log_lines_dropped_total", counter, "log lines that the process dropped because stderr did not accept them in time")
	metricWarnings   = newFamily("log_warnings_total", counter, "log events of level WARN that the broker has logged", "event")
	metricLastError  = newFamily("last_error_timestamp_seconds", gauge,
		"Unix time at which the broker last had each log event of level ERROR; absent for events that have not occurred since its start", "event")

	metricConnections         = newFamily("connections", gauge, "open client connections")
	metricConnectionsLimit    = newFamily("connections_limit", gauge, "max.connections")
	metricConnectionsAccepted = newFamily("connections_accepted_total", counter, "accepted connections")
	metricConnectionsLimited  = newFamily("connections_limited_total", counter,
		"connections refused (max.connections and the per-address limits and quotas) or delayed (max.connection.creation.rate)", "how")
	metricConnectionsClosed = newFamily("connections_closed_total", counter,
		"connections closed by the broker: idle (connections.max.idle.ms), refused (because of what the client sent) or unread "+
			"(the client did not read its responses; queued.max.response.bytes)", "reason")
	metricAuthentications     = newFamily("logins_total", counter, "client authentications that succeeded, or failed (wrong password, invalid token, or disabled mechanism)", "result")
	metricCertificateDaysLeft = newFamily("certificate_days_left", gauge, "days until a TLS listener's earliest certificate expires", "listener")

	metricReceivedBytes   = newFamily("network_received_bytes_total", counter, "request bytes received")
	metricSentBytes       = newFamily("network_sent_bytes_total", counter, "response bytes sent")
	metricUnsentBytes     = newFamily("network_unsent_bytes", gauge, "response bytes that clients have not read yet (at most queued.max.response.bytes plus three eighths and two responses, and the responses to followers)")
	metricUnsentLimitHits = newFamily("network_unsent_limit_total", counter, "times that unsent responses reached queued.max.response.bytes and slow clients had to wait")
	metricRequestTime     = newFamily("request_seconds", histogram,
		"time from a request's arrival to its response, including requested waits (acks, long polls)", "api")

	metricRequestErrors = newFamily("request_errors_total", counter,
		"error codes in responses, by Kafka error name; a response can have one for each partition or resource", "api", "error")
	metricRejections = newFamily("rejections_total", counter,
		"those errors, and the errors of acks=0, without the ones that healthy clients get routinely, such as REBALANCE_IN_PROGRESS", "api", "error")
	metricProduceErrors = newFamily("produce_errors_total", counter,
		"partition errors in produce responses, by Kafka error name; "+
			"KAFKA_STORAGE_ERROR means that writes are rejected, for example because the disk is full", "error")

	metricThrottledResponses = newFamily("throttled_answers_total", counter, "responses that throttled a client for exceeding its quota", "quota")
	metricThrottleTime       = newFamily("throttle_seconds_total", counter, "total throttle time imposed on clients", "quota")

	metricBrokers       = newFamily("cluster_brokers", gauge, "registered brokers, according to this broker's metadata")
	metricFencedBrokers = newFamily("cluster_fenced_brokers", gauge, "registered brokers that are fenced, for example because they are down")
	metricMissingNode   = newFamily("cluster_missing_node", gauge,
		"1 for each fenced broker that has replicas and, on the active controller, for each voter that does not fetch; the role is broker or voter", "node_id", "role")
	metricTopics            = newFamily("cluster_topics", gauge, "topics in the cluster")
	metricPartitions        = newFamily("cluster_partitions", gauge, "partitions in the cluster")
	metricMetadataEndOffset = newFamily("metadata_end_offset", gauge, "offset after the last metadata record that this broker has applied")

	metricLastBackup = newFamily("last_backup_timestamp_seconds", gauge,
		"Unix time at which barnabas backup last created a restore point of the cluster; absent before the first")

	metricActiveController = newFamily("controller_active", gauge, "1 on the active controller, and 0 on other nodes")
	metricQuorumEpoch      = newFamily("controller_epoch", gauge, "epoch of the metadata quorum, which rises with each election of a controller")
	metricElections        = newFamily("leader_elections_total", counter, "partition leaders that this node has elected as the active controller")
	metricUncleanElections = newFamily("unclean_leader_elections_total", counter, "those elections whose leader may lack committed records")
	metricISRChanges       = newFamily("isr_changes_total", counter, "ISR changes that this node has made as the active controller: shrink or expand", "change")

	metricReplicas             = newFamily("replicas", gauge, "partition replicas on this broker")
	metricLeaderReplicas       = newFamily("leader_replicas", gauge, "partitions that this broker leads")
	metricUnderReplicated      = newFamily("under_replicated_partitions", gauge, "partitions led by this broker whose ISR is smaller than their replica set, without the replicas that a reassignment is adding")
	metricUnderMinISR          = newFamily("under_min_isr_partitions", gauge, "partitions led by this broker that reject acks=all because their ISR is below min.insync.replicas")
	metricAtMinISR             = newFamily("at_min_isr_partitions", gauge, "partitions led by this broker whose ISR has exactly min.insync.replicas members")
	metricMaxFollowerLag       = newFamily("follower_max_lag_records", gauge, "largest number of offsets by which a follower on this broker ends below the last high watermark that it has received")
	metricReassigning          = newFamily("reassigning_partitions", gauge, "partitions led by this broker that are being reassigned")
	metricReassignmentProgress = newFamily("reassignment_progress_timestamp_seconds", gauge,
		"Unix time at which one of those reassignments was last seen to begin, end, or gain on its producers; absent if there is none")
	metricRackDiversity  = newFamily("rack_diversity_lost_partitions", gauge, "partitions led by this broker whose replicas span fewer racks than the running brokers allow")
	metricLowReplication = newFamily("low_replication_partitions", gauge,
		"partitions led by this broker that were created on fewer brokers, and have yet to get the replicas that the running brokers allow")
	metricDifferingConfigs = newFamily("differing_configs", gauge,
		"configs that protect records and differ between the brokers or from the active controller's; only the running broker with the lowest ID counts them")
	metricNotPreferred  = newFamily("not_preferred_leader_partitions", gauge, "partitions led by this broker whose preferred leader is another broker")
	metricOfflineRanges = newFamily("offline_ranges", gauge, "offset ranges that are not served because their data is corrupt")
	metricBlocked       = newFamily("blocked", gauge, "occurrences of each state in which the broker waits or rejects requests to protect data; barnabas cluster status names the way out", "state")
	metricDataLoss      = newFamily("data_loss_truncations_total", counter, "truncations of a local replica below its high watermark, which lose committed records")
	metricQuarantined   = newFamily("quarantined_bytes", gauge, "bytes of records that were set aside instead of deleted: tail, committed, batch or stray", "kind")
	metricLogBytes      = newFamily("log_size_bytes", gauge, "record bytes of all replicas on this broker's disk")

	metricProducerEntries      = newFamily("producer_entries", gauge, "idempotent producers that the broker tracks, counted once per partition")
	metricProducerEntriesLimit = newFamily("producer_entries_limit", gauge, "producer entries from which new producers are rejected (producer.state.max.entries)")
	metricClientState          = newFamily("client_state_bytes", gauge, "estimated memory of groups, offsets, transactional IDs, producer state and sessions, including those of followed partitions")
	metricClientStateLimit     = newFamily("client_state_limit_bytes", gauge, "size from which new client state is rejected (client.state.max.bytes); 0 without a limit")

	metricJournalUsed       = newFamily("journal_used_bytes", gauge, "journal bytes that are still needed for recovery")
	metricJournalLimit      = newFamily("journal_limit_bytes", gauge, "limit of the journal's size (journal.max.bytes)")
	metricJournalWritten    = newFamily("journal_written_bytes_total", counter, "bytes written to the journal")
	metricCheckpointWritten = newFamily("checkpoint_written_bytes_total", counter, "bytes written to the journal's checkpoint files")
	metricJournalCommitTime = newFamily("journal_commit_seconds", histogram, "latency of a journal write, including its sync with durability=fsync")
	metricSegmentReads      = newFamily("segment_reads_total", counter, "consumer reads of older segments, by source: kept (the read cache, read.cache.bytes), "+
		"mapped (the OS page cache) or read (copied from it)", "from")
	metricDiskFree = newFamily("disk_free_bytes", gauge, "disk space available to the broker in its data directory")

	metricDiskIOBytes = newFamily("disk_io_bytes_total", counter, "bytes written, and read from the device, by class: "+
		"commit, preallocation, writeback, checkpoint, follower, consumer, compaction, repair, upload, scrub or catch-up", "class")
	metricDiskIOOperations = newFamily("disk_io_operations_total", counter, "reads, writes and syncs, before the I/O scheduler splits them", "class")
	metricDiskIOWait       = newFamily("disk_io_wait_seconds_total", counter, "time for which the I/O scheduler has held those operations back", "class")
	metricDiskBandwidth    = newFamily("disk_bandwidth_bytes_per_second", gauge, "the I/O scheduler's estimate of the device's bandwidth, as of the last time that it was busy")

	metricProducedRecords = newFamily("topic_produced_records_total", counter, "records accepted from producers", "topic")
	metricProducedBytes   = newFamily("topic_produced_bytes_total", counter, "bytes accepted from producers, as sent (compressed)", "topic")
	metricProducedBatches = newFamily("topic_produced_batches_total", counter, "batches accepted from producers", "topic")
	metricFetchedBytes    = newFamily("topic_fetched_bytes_total", counter, "record bytes sent to consumers", "topic")
	metricStartOffset     = newFamily("partition_start_offset", gauge, "log start offset of a partition that this broker leads", "topic", "partition")
	metricEndOffset       = newFamily("partition_end_offset", gauge, "high watermark of a partition that this broker leads", "topic", "partition")
	metricLateTransaction = newFamily("partition_late_transaction_seconds", gauge, "age of the oldest open transaction in a partition that this broker leads; "+
		"present only if it exceeds transaction.max.timeout.ms", "topic", "partition")
	metricGroupLag        = newFamily("group_lag_records", gauge, "retained records after the committed offset of a consumer group that this broker coordinates", "group", "topic", "partition")
	metricShareOpen       = newFamily("queue_open_records", gauge, "unfinished records between a share group's start offset and its last delivered record, in a partition that this broker leads", "group", "topic", "partition")
	metricShareAcquired   = newFamily("queue_locked_records", gauge, "records that share group members have acquired and not yet acknowledged", "group", "topic", "partition")
	metricShareOldestLock = newFamily("queue_oldest_lock_seconds", gauge, "age of the oldest acquisition lock of a share partition", "group", "topic", "partition")
	metricShareArchived   = newFamily("queue_given_up_records_total", counter, "records archived since this broker became leader: tried (share.delivery.count.limit reached) or rejected",
		"group", "topic", "partition", "why")
	metricSeriesOmitted   = newFamily("series_left_out", gauge, "partitions, share partitions and group offsets that have no series because they are not among the worst 1,000 of their kind")
	metricReplicatedBytes = newFamily("topic_replicated_bytes_total", counter, "record bytes sent to followers", "topic")

	metricGroupTopicLag = newFamily("group_topic_lag_records", gauge,
		"a group's lag, summed over the partitions of a topic; absent while that of any is unknown. Without a committed offset, the records since the first scrape count. "+
			"For a share group, add up the brokers' series", "group", "topic")
	metricGroupExpired = newFamily("group_topic_expired_records", gauge,
		"offsets after a group's committed offsets that were deleted by retention or a trim, unless they are known to be no records; absent if there are none", "group", "topic")
	metricGroupEnd     = newFamily("group_topic_end_offset", gauge, "sum of the end offsets of the partitions that group_topic_lag_records covers", "group", "topic")
	metricGroupWaiting = newFamily("group_topic_waiting_since_timestamp_seconds", gauge,
		"Unix time since which records have waited in a partition while the group's position there has not moved; absent if none wait", "group", "topic")
	metricGroupBeyondEnd = newFamily("group_topic_beyond_end_partitions", gauge,
		"partitions in which a group's committed offset exceeds the end offset, so that it would skip the next records; absent if there are none", "group", "topic")
	metricGroupUnknown = newFamily("group_topics_unreported", gauge,
		"pairs of a group and a topic whose lag has no series: unknown (a leader is missing or does not respond) or limit (they lag, but are not among the worst 10,000)", "reason")

	metricRemoteBytes = newFamily("remote_size_bytes", gauge,
		"object store bytes of the tiered partitions that this broker leads; like all remote series, present only with tiered storage")
	metricRemoteUnlisted = newFamily("remote_unlisted_partitions", gauge,
		"tiered partitions that remote_size_bytes omits, because this broker has not listed their objects since it became leader")
	metricUploadLag       = newFamily("remote_upload_lag_bytes", gauge, "bytes of closed segments that await their upload, in partitions that this broker leads")
	metricUploadsStalled  = newFamily("remote_stalled_partitions", gauge, "replicas on this broker whose uploads or evictions fail; the log says why, and for leaders barnabas topic describe")
	metricRemoteRequests  = newFamily("remote_requests_total", counter, "object store requests, including failed ones: put, get, list or delete", "operation")
	metricRemoteErrors    = newFamily("remote_errors_total", counter, "failed object store requests")
	metricUploadedBytes   = newFamily("remote_uploaded_bytes_total", counter, "bytes written to the object store")
	metricDownloadedBytes = newFamily("remote_downloaded_bytes_total", counter, "bytes read from the object store or its cache")
	metricCorruptReads    = newFamily("remote_corrupt_reads_total", counter, "reads from the object store that failed their checksum")
	metricRemoteCache     = newFamily("remote_cache_reads_total", counter, "lookups in the object store's cache (remote.log.storage.cache.bytes): hit or miss", "result")

	metricPartitionLocalBytes  = newFamily("partition_local_bytes", gauge, "bytes on this broker's disk of a tiered partition that it leads", "topic", "partition")
	metricPartitionRemoteBytes = newFamily("partition_remote_bytes", gauge, "object store bytes of a tiered partition that this broker leads", "topic", "partition")
	metricPartitionUploadLag   = newFamily("partition_upload_lag_bytes", gauge, "bytes of closed segments that await their upload, in a tiered partition that this broker leads", "topic", "partition")
)

// registeredFamily is a Family with its Prometheus descriptor.
type registeredFamily struct {
	Family
	description *prometheus.Desc
}

// registered lists all families in declaration order.
var registered []*registeredFamily

const prefix = "barnabas_"

func newFamily(name, kind, help string, labels ...string) *registeredFamily {
	f := &registeredFamily{
		Family:      Family{Name: prefix + name, Type: kind, Labels: labels, Help: help},
		description: prometheus.NewDesc(prefix+name, help, labels, nil),
	}
	registered = append(registered, f)
	return f
}

// Families returns the broker's metric families. The standard go_ and process_ metrics are served
// as well.
func Families() []Family {
	var all []Family
	for _, f := range registered {
		family := f.Family
		family.NoAlertReason = noAlertReason(f)
		all = append(all, family)
	}
	return all
}
