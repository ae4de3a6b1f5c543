package monitor

import "github.com/prometheus/client_golang/prometheus"

// Family describes a Prometheus metric family.
type Family struct {
	Name   string
	Type   string // counter, gauge or histogram
	Labels []string
	Help   string
}

const (
	counter   = "counter"
	gauge     = "gauge"
	histogram = "histogram"
)

// The metric families, grouped by subject.
var (
	metricBuildInfo = newFamily("build_info", gauge, "always 1; what was built", "version")
	metricReady     = newFamily("ready", gauge, "1 when clients are served: after recovery, until the broker stops or fails; also when a full disk refuses records")

	metricConnections         = newFamily("connections", gauge, "connections of clients that are open")
	metricConnectionsAccepted = newFamily("connections_accepted_total", counter, "connections taken")
	metricConnectionsLimited  = newFamily("connections_limited_total", counter,
		"connections refused (max.connections and those per address) or delayed (max.connection.creation.rate)", "how")
	metricConnectionsClosed = newFamily("connections_closed_total", counter,
		"connections the broker closed: idle (connections.max.idle.ms), refused (because of what was sent) or unread "+
			"(answers were not read, queued.max.response.bytes)", "reason")
	metricAuthentications     = newFamily("logins_total", counter, "logins of clients: succeeded, or failed (wrong password, bad token, or a mechanism that is not enabled)", "result")
	metricCertificateDaysLeft = newFamily("certificate_days_left", gauge, "until the first certificate of a listener with TLS runs out", "listener")

	metricReceivedBytes   = newFamily("network_received_bytes_total", counter, "bytes of requests")
	metricSentBytes       = newFamily("network_sent_bytes_total", counter, "bytes of answers")
	metricUnsentBytes     = newFamily("network_unsent_bytes", gauge, "bytes of answers that clients have not read yet (at most queued.max.response.bytes, an eighth more, and one answer)")
	metricUnsentLimitHits = newFamily("network_unsent_limit_total", counter, "how often these came to queued.max.response.bytes, so that requests waited")
	metricRequestTime     = newFamily("request_seconds", histogram,
		"from a request's arrival to its answer, with all waiting that it asked for (acks, long polls)", "api")

	metricProduceErrors = newFamily("produce_errors_total", counter,
		"partitions of produce requests that were answered with an error, by Kafka's name of it; "+
			"KAFKA_STORAGE_ERROR: records are not taken, for instance because the disk is full", "error")

	metricThrottledResponses = newFamily("throttled_answers_total", counter, "answers that told a client to wait, since it had used up its quota", "quota")
	metricThrottleTime       = newFamily("throttle_seconds_total", counter, "how long these clients were told to wait, in all", "quota")

	metricBrokers           = newFamily("cluster_brokers", gauge, "brokers registered in the cluster, as this broker knows")
	metricTopics            = newFamily("cluster_topics", gauge, "topics of the cluster")
	metricPartitions        = newFamily("cluster_partitions", gauge, "partitions of the cluster")
	metricMetadataEndOffset = newFamily("metadata_end_offset", gauge, "up to where this broker has applied the metadata log, exclusive")

	metricReplicas        = newFamily("replicas", gauge, "replicas of partitions here")
	metricLeaderReplicas  = newFamily("leader_replicas", gauge, "replicas here that lead")
	metricUnderReplicated = newFamily("under_replicated_partitions", gauge, "partitions led here that have fewer replicas in sync than replicas")
	metricUnderMinISR     = newFamily("under_min_isr_partitions", gauge, "partitions led here that refuse acks=all, since too few replicas are in sync")
	metricOfflineRanges   = newFamily("offline_ranges", gauge, "ranges of offsets that are not served, because their bytes are damaged")
	metricDataLoss        = newFamily("data_loss_truncations_total", counter, "truncations of a replica here below its high watermark: committed records were lost")
	metricLogBytes        = newFamily("log_size_bytes", gauge, "record bytes of all replicas here")

	metricJournalUsed       = newFamily("journal_used_bytes", gauge, "the part of the journal that is needed")
	metricJournalLimit      = newFamily("journal_limit_bytes", gauge, "how much that may be (journal.max.bytes)")
	metricJournalWritten    = newFamily("journal_written_bytes_total", counter, "bytes of commits")
	metricJournalCommitTime = newFamily("journal_commit_seconds", histogram, "the write of a commit, with its sync under durability=fsync")
	metricSegmentReads      = newFamily("segment_reads_total", counter, "parts of older segments that consumers asked for: kept in memory (read.cache.bytes), "+
		"mapped from the system's page cache, or read past it", "from")
	metricDiskFree = newFamily("disk_free_bytes", gauge, "what this user may still write where the data folder is")

	metricProducedRecords = newFamily("topic_produced_records_total", counter, "records taken from producers", "topic")
	metricProducedBytes   = newFamily("topic_produced_bytes_total", counter, "bytes of these, as they came (compressed)", "topic")
	metricProducedBatches = newFamily("topic_produced_batches_total", counter, "batches they came in", "topic")
	metricFetchedBytes    = newFamily("topic_fetched_bytes_total", counter, "record bytes sent to consumers", "topic")
	metricStartOffset     = newFamily("partition_start_offset", gauge, "the first offset of a partition led here", "topic", "partition")
	metricEndOffset       = newFamily("partition_end_offset", gauge, "the offset after the last record that consumers see, of a partition led here", "topic", "partition")
	metricLateTransaction = newFamily("partition_late_transaction_seconds", gauge, "how long a transaction has been open in a partition led here; "+
		"only where that is longer than any may be (transaction.max.timeout.ms)", "topic", "partition")
	metricGroupLag        = newFamily("group_lag_records", gauge, "records that a consumer group has not committed yet; of groups coordinated here", "group", "topic", "partition")
	metricShareOpen       = newFamily("queue_open_records", gauge, "records between the first one that a share group has not done and the last one that it was given; of partitions led here that it reads", "group", "topic", "partition")
	metricShareAcquired   = newFamily("queue_locked_records", gauge, "… of which members are working on so many", "group", "topic", "partition")
	metricShareOldestLock = newFamily("queue_oldest_lock_seconds", gauge, "how long a member has been working on the oldest of these", "group", "topic", "partition")
	metricShareArchived   = newFamily("queue_given_up_records_total", counter, "records that nobody gets any more, since this broker leads: tried too often (share.delivery.count.limit), or rejected",
		"group", "topic", "partition", "why")
	metricSeriesOmitted   = newFamily("series_left_out", gauge, "partitions, and offsets of groups, that have no series of their own: there are more than 1,000")
	metricReplicatedBytes = newFamily("topic_replicated_bytes_total", counter, "record bytes sent to followers", "topic")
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
		all = append(all, f.Family)
	}
	return all
}
