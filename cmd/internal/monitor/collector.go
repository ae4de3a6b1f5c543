package monitor

import (
	"context"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"

	"barnabas/core"
	"barnabas/core/metric"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/storage"
)

// scrapeTimeout bounds the wait for the broker's metrics.
const scrapeTimeout = 5 * time.Second

// collector is a prometheus.Collector that queries the broker on every scrape.
type collector struct {
	broker  Broker
	version string
	topics  topicLimiter
}

// Describe sends no descriptors, so the collector is unchecked and series may appear later.
func (c *collector) Describe(chan<- *prometheus.Desc) {}

// Collect emits the broker's metrics. The scrape fails if the broker does not respond.
func (c *collector) Collect(out chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()
	m, err := c.broker.Metrics(ctx)
	if err != nil {
		out <- prometheus.NewInvalidMetric(metricReady.description, err)
		return
	}
	s := emitter{out}
	s.value(metricBuildInfo, 1, c.version)
	s.value(metricReady, boolToFloat(m.Ready))
	s.value(metricLoopBusy, c.broker.LoopBusyTime().Seconds())
	s.value(metricLogDropped, float64(c.broker.DroppedLogLines()))
	collectNodes(s, &m.Node)
	c.collectNetwork(s, &m)
	c.collectErrors(s, &m)
	c.collectController(s, &m)
	for state, count := range m.Blocked {
		s.value(metricBlocked, float64(count), state)
	}
	if m.Quarantined != nil { // until the replicas are loaded, their state is unknown
		c.collectPartitions(s, &m)
		collectGroupTopics(s, m.ByGroupTopic)
	}
	c.collectDisk(s, &m)
	c.collectTiered(s, &m)
	for kind, t := range m.Throttled {
		s.value(metricThrottledResponses, float64(t.Responses), quota.Kind(kind).String())
		s.value(metricThrottleTime, t.Time.Seconds(), quota.Kind(kind).String())
	}
	for _, p := range m.ByPartition {
		s.value(metricStartOffset, float64(p.Start), p.Topic, strconv.Itoa(int(p.Partition)))
		s.value(metricEndOffset, float64(p.End), p.Topic, strconv.Itoa(int(p.Partition)))
		if p.Late > 0 {
			s.value(metricLateTransaction, p.Late.Seconds(), p.Topic, strconv.Itoa(int(p.Partition)))
		}
	}
	for _, g := range m.ByGroup {
		s.value(metricGroupLag, float64(g.Lag), labelValue(g.Group), g.Topic, strconv.Itoa(int(g.Partition)))
	}
	for i := range m.ByQueue {
		q := &m.ByQueue[i]
		labels := []string{labelValue(q.Group), q.Topic, strconv.Itoa(int(q.Partition))}
		s.value(metricShareOpen, float64(q.Open), labels...)
		s.value(metricShareAcquired, float64(q.Locked), labels...)
		s.value(metricShareOldestLock, q.Oldest.Seconds(), labels...)
		s.value(metricShareArchived, float64(q.GaveUp), append(labels, "tried")...)
		s.value(metricShareArchived, float64(q.Refused), append(labels, "rejected")...)
	}
	s.value(metricSeriesOmitted, float64(m.LeftOut))
	for _, t := range c.topics.limit(m.ByTopic) {
		s.value(metricProducedRecords, float64(t.ProducedRecords), t.Topic)
		s.value(metricProducedBytes, float64(t.ProducedBytes), t.Topic)
		s.value(metricProducedBatches, float64(t.ProducedBatches), t.Topic)
		s.value(metricFetchedBytes, float64(t.FetchedBytes), t.Topic)
		s.value(metricReplicatedBytes, float64(t.ReplicatedBytes), t.Topic)
	}
}

func collectNodes(s emitter, n *core.NodeMetrics) {
	role := "controller"
	if n.IsBroker {
		role = "broker"
	}
	s.value(metricNodeInfo, 1, n.ClusterID, strconv.Itoa(int(n.ID)), role)
	for _, id := range n.MissingBrokers {
		s.value(metricMissingNode, 1, strconv.Itoa(int(id)), "broker")
	}
	for _, id := range n.MissingVoters {
		s.value(metricMissingNode, 1, strconv.Itoa(int(id)), "voter")
	}
}

func (c *collector) collectNetwork(s emitter, m *core.Metrics) {
	s.value(metricConnections, float64(m.Connections))
	s.value(metricConnectionsLimit, float64(m.ConnectionsMax))
	s.value(metricConnectionsAccepted, float64(m.Traffic.Accepted))
	counts := c.broker.Counts()
	s.value(metricConnectionsLimited, float64(counts.Rejected), "refused")
	s.value(metricConnectionsLimited, float64(counts.Delayed), "delayed")
	s.value(metricConnectionsClosed, float64(m.Traffic.Idle), "idle")
	s.value(metricConnectionsClosed, float64(m.Traffic.BadRequests), "refused")
	s.value(metricConnectionsClosed, float64(m.Traffic.Unread), "unread")
	s.value(metricAuthentications, float64(m.Traffic.Authenticated), "succeeded")
	s.value(metricAuthentications, float64(m.Traffic.FailedAuthentications), "failed")
	for _, certificate := range c.broker.Certificates() {
		s.value(metricCertificateDaysLeft, time.Until(certificate.Expires).Hours()/24, certificate.Listener)
	}
	s.value(metricReceivedBytes, float64(m.Traffic.BytesIn))
	s.value(metricSentBytes, float64(m.Traffic.BytesOut))
	s.value(metricUnsentBytes, float64(m.Unsent))
	s.value(metricUnsentLimitHits, float64(m.Traffic.BacklogFull))
	for key := range m.Traffic.Requests {
		if h := &m.Traffic.Requests[key]; h.Count() > 0 {
			api, _ := protocol.APIByKey(int16(key))
			s.histogram(metricRequestTime, h, api.Name)
		}
	}
}

func (c *collector) collectErrors(s emitter, m *core.Metrics) {
	// Prometheus sees no increase in a series' first sample, so the one that has an alert starts at 0.
	produceErrors := map[protocol.Error]int64{protocol.ErrKafkaStorageError: 0}
	for _, r := range m.Refused {
		produceErrors[r.Error] = r.Partitions
	}
	for code, count := range produceErrors {
		s.value(metricProduceErrors, float64(count), code.Name())
	}
	for key, count := range m.RequestErrors {
		api, _ := protocol.APIByKey(key.APIKey)
		s.value(metricRequestErrors, float64(count), api.Name, key.Error.Name())
	}
	for key, count := range m.Rejections {
		api, _ := protocol.APIByKey(key.APIKey)
		s.value(metricRejections, float64(count), api.Name, key.Error.Name())
	}
	for name, count := range c.broker.Warnings() {
		s.value(metricWarnings, float64(count), name)
	}
	for name, milliseconds := range m.LastErrors {
		s.value(metricLastError, float64(milliseconds)/1000, name)
	}
}

func (c *collector) collectController(s emitter, m *core.Metrics) {
	s.value(metricActiveController, boolToFloat(m.Controller.IsActive))
	s.value(metricQuorumEpoch, float64(m.Controller.Epoch))
	s.value(metricElections, float64(m.Controller.Elections))
	s.value(metricUncleanElections, float64(m.Controller.UncleanElections))
	s.value(metricISRChanges, float64(m.Controller.ISRShrinks), "shrink")
	s.value(metricISRChanges, float64(m.Controller.ISRExpands), "expand")
}

func (c *collector) collectPartitions(s emitter, m *core.Metrics) {
	s.value(metricBrokers, float64(m.Brokers))
	s.value(metricFencedBrokers, float64(m.FencedBrokers))
	s.value(metricTopics, float64(m.Topics))
	s.value(metricPartitions, float64(m.Partitions))
	s.value(metricMetadataEndOffset, float64(m.MetadataEnd))
	if m.LastBackup > 0 {
		s.value(metricLastBackup, float64(m.LastBackup)/1000)
	}
	s.value(metricReplicas, float64(m.Replicas))
	s.value(metricLeaderReplicas, float64(m.Leads))
	s.value(metricUnderReplicated, float64(m.UnderReplicated))
	s.value(metricUnderMinISR, float64(m.UnderMinISR))
	s.value(metricOfflineRanges, float64(m.Offline))
	s.value(metricAtMinISR, float64(m.AtMinISR))
	s.value(metricMaxFollowerLag, float64(m.MaxFollowerLag))
	s.value(metricReassigning, float64(m.Reassigning))
	if m.ReassignmentProgress != 0 {
		s.value(metricReassignmentProgress, float64(m.ReassignmentProgress)/1000)
	}
	s.value(metricRackDiversity, float64(m.RackDiversityLost))
	s.value(metricLowReplication, float64(m.LowReplication))
	s.value(metricDifferingConfigs, float64(m.DifferingConfigs))
	s.value(metricNotPreferred, float64(m.NotPreferred))
	s.value(metricDataLoss, float64(m.DataLosses))
	for _, kind := range []string{storage.QuarantineBatch, storage.QuarantineCommitted, storage.QuarantineStray, storage.QuarantineTail} {
		s.value(metricQuarantined, float64(m.Quarantined[kind]), kind)
	}
	s.value(metricLogBytes, float64(m.LogBytes))
	s.value(metricProducerEntries, float64(m.ProducerEntries))
	s.value(metricProducerEntriesLimit, float64(m.ProducerEntriesMax))
	s.value(metricClientState, float64(m.ClientStateBytes))
	s.value(metricClientStateLimit, float64(m.ClientStateBytesMax))
}

func (c *collector) collectDisk(s emitter, m *core.Metrics) {
	s.value(metricJournalUsed, float64(m.JournalBytes))
	s.value(metricJournalLimit, float64(m.JournalBytesMax))
	s.value(metricJournalWritten, float64(m.Journal.Bytes))
	s.value(metricCheckpointWritten, float64(m.Journal.CheckpointBytes))
	s.histogram(metricJournalCommitTime, &m.Journal.Took)
	for _, io := range m.DiskIO.ByClass {
		s.value(metricDiskIOBytes, float64(io.Bytes), io.Class.String())
		s.value(metricDiskIOOperations, float64(io.Operations), io.Class.String())
		s.value(metricDiskIOWait, io.Waited.Seconds(), io.Class.String())
	}
	if m.DiskIO.BytesPerSecond > 0 {
		s.value(metricDiskBandwidth, float64(m.DiskIO.BytesPerSecond))
	}
	views := c.broker.Views()
	s.value(metricSegmentReads, float64(views.Cached), "kept")
	s.value(metricSegmentReads, float64(views.Mapped), "mapped")
	s.value(metricSegmentReads, float64(views.Read), "read")
	if free := c.broker.FreeBytes(); free >= 0 {
		s.value(metricDiskFree, float64(free))
	}
}

func (c *collector) collectTiered(s emitter, m *core.Metrics) {
	t := m.Tiered
	if t == nil {
		return
	}
	s.value(metricRemoteBytes, float64(t.RemoteBytes))
	s.value(metricRemoteUnlisted, float64(t.Unlisted))
	s.value(metricUploadLag, float64(t.LagBytes))
	s.value(metricUploadsStalled, float64(t.Stalled))
	s.value(metricRemoteRequests, float64(t.Puts), "put")
	s.value(metricRemoteRequests, float64(t.Gets), "get")
	s.value(metricRemoteRequests, float64(t.Lists), "list")
	s.value(metricRemoteRequests, float64(t.Deletes), "delete")
	s.value(metricRemoteErrors, float64(t.Errors))
	s.value(metricUploadedBytes, float64(t.UploadedBytes))
	s.value(metricDownloadedBytes, float64(t.DownloadedBytes))
	s.value(metricCorruptReads, float64(t.CorruptReads))
	cache := c.broker.StoreCache()
	s.value(metricRemoteCache, float64(cache.Hits), "hit")
	s.value(metricRemoteCache, float64(cache.Misses), "miss")
	for _, p := range m.ByPartition {
		if p.Tiered == nil {
			continue
		}
		labels := []string{p.Topic, strconv.Itoa(int(p.Partition))}
		s.value(metricPartitionLocalBytes, float64(p.LocalBytes), labels...)
		if p.Tiered.RemoteBytes >= 0 {
			s.value(metricPartitionRemoteBytes, float64(p.Tiered.RemoteBytes), labels...)
		}
		if p.Tiered.LagBytes >= 0 {
			s.value(metricPartitionUploadLag, float64(p.Tiered.LagBytes), labels...)
		}
	}
}

// labelValue converts a client-chosen name to a label value, which must be valid UTF-8. Distinct
// names give distinct values.
func labelValue(name string) string {
	if utf8.ValidString(name) && !isQuotedInvalidName(name) {
		return name
	}
	return strconv.Quote(name)
}

// isQuotedInvalidName reports whether a name equals the label value of another name.
func isQuotedInvalidName(name string) bool {
	inner, err := strconv.Unquote(name)
	return err == nil && labelValue(inner) == name
}

func boolToFloat(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

// emitter sends samples to Prometheus.
type emitter struct{ out chan<- prometheus.Metric }

func (s emitter) value(f *registeredFamily, value float64, labels ...string) {
	kind := prometheus.GaugeValue
	if f.Type == counter {
		kind = prometheus.CounterValue
	}
	s.out <- prometheus.MustNewConstMetric(f.description, kind, value, labels...)
}

func (s emitter) histogram(f *registeredFamily, h *metric.Histogram, labels ...string) {
	below, buckets := uint64(0), make(map[float64]uint64)
	for i, bound := range metric.Bounds() {
		below += uint64(h.Buckets[i])
		buckets[bound.Seconds()] = below
	}
	s.out <- prometheus.MustNewConstHistogram(f.description, uint64(h.Count()), h.Sum.Seconds(), buckets, labels...)
}
