package core

import (
	"slices"
	"time"

	"barnabas/core/api"
	"barnabas/core/internal/ioclass"
	"barnabas/core/internal/knob"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/core/wire"
)

// Metrics is a snapshot of a broker's counters and gauges.
type Metrics struct {
	// Ready is set while clients are served. Failure, if not nil, is why the broker has stopped
	// serving. A full disk affects neither: produces are rejected, but clients must still reach the
	// broker to delete data.
	Ready   bool
	Failure error
	Waits   string // what startup or an impaired broker is waiting for and why, or ""
	// Blocked counts the occurrences of each state in which the broker waits to protect data.
	Blocked map[string]int

	Connections int
	Traffic     wire.Traffic
	Unsent      int64 // bytes of unsent responses

	Brokers, Topics, Partitions int   // in the cluster, according to this broker's metadata
	MetadataEnd                 int64 // end offset of the applied metadata

	Replicas        int // hosted by this broker
	Leads           int // partitions that this broker leads
	UnderReplicated int // led partitions whose ISR is smaller than the replica set
	UnderMinISR     int // led partitions that reject acks=all
	Offline         int // corrupt offset ranges
	LogBytes        int64
	Quarantined     map[string]int64 // bytes that are set aside, by kind
	DataLosses      int64            // truncations below the high watermark

	// ProducerEntries counts the producers that have state on this broker, once per partition.
	ProducerEntries, ProducerEntriesMax int64
	// ClientStateBytes estimates the memory that counts toward client.state.max.bytes.
	ClientStateBytes, ClientStateBytesMax int64

	JournalBytes, JournalBytesMax int
	Journal                       storage.JournalCounts
	DiskIO                        ioclass.Counts

	ByTopic []TopicMetrics // sorted by topic
	// ByPartition covers the partitions that this broker leads, and ByGroup the groups that it
	// coordinates. Each has at most SeriesMax entries. LeftOut counts omitted entries.
	ByPartition []PartitionMetrics
	ByGroup     []GroupMetrics
	ByQueue     []api.SharePartitionStats // share partitions on this broker, at most SeriesMax
	LeftOut     int
	Refused     []ProduceErrorCount // sorted by error code
	// Throttled holds the throttle statistics of each kind of quota.
	Throttled [quota.NumKinds]api.ThrottleStats

	Tiered *TieredMetrics // nil without an object store
}

// ProduceErrorCount is the number of produce partitions that failed with one error code.
type ProduceErrorCount struct {
	Error      protocol.Error
	Partitions int64
}

// TopicMetrics is one topic's traffic on this broker.
type TopicMetrics struct {
	Topic string
	replica.Traffic
}

// PartitionMetrics holds a partition's log start offset and the end offset that consumers see.
type PartitionMetrics struct {
	Topic      string
	Partition  int32
	Start, End int64
	Late       time.Duration // age of a hanging transaction, or 0
	LocalBytes int64
	Tiered     *tier.Status // nil if the topic is not tiered
}

// GroupMetrics is a group's lag in one partition.
type GroupMetrics struct {
	Group, Topic string
	Partition    int32
	Lag          int64
}

// SeriesMax bounds the per-partition and per-group series.
const SeriesMax = 1000

// EncodeErrors returns how many responses could not be encoded in the request's version. Any value
// above 0 indicates a bug.
func (b *Broker) EncodeErrors() (n int64) {
	for _, s := range []*wire.Server{b.server, b.controllerServer} {
		if s != nil {
			n += s.Traffic().Unwritten
		}
	}
	return n
}

// Metrics collects the broker's metrics. The per-replica values and group lags may span several
// steps, while all others are from one instant.
func (b *Broker) Metrics(t *task.Task) Metrics {
	blocked := b.countBlocked(t)
	m := Metrics{Blocked: blocked, Ready: b.isServing && b.stopped == nil && b.failure == nil, Failure: b.failure}
	if !m.Ready && b.startupBlocker != nil {
		m.Waits = b.startupBlocker()
	}
	if m.Ready && !b.health.state.IsReady() {
		m.Ready, m.Waits = false, b.health.blockage().cause
	}
	if b.server != nil {
		m.Connections, m.Traffic, m.Unsent = b.server.Connections(), *b.server.Traffic(), b.server.Unsent()
	}
	if b.directory != nil {
		m.JournalBytes, m.JournalBytesMax, m.Journal = b.directory.BytesUsed(), b.directory.BytesMax(), b.directory.JournalCounts()
		m.DiskIO = b.directory.IOCounts()
		m.ProducerEntries, m.ProducerEntriesMax = int64(b.directory.ProducerEntries()), b.config.Long("producer.state.max.entries")
		usage := b.clientState.Usage()
		m.ClientStateBytes, m.ClientStateBytesMax = usage.Bytes, max(usage.Limit, 0)
	}
	if b.handlers != nil {
		for kind := range quota.NumKinds {
			m.Throttled[kind] = b.handlers.Throttled(kind)
		}
		for code, partitions := range b.handlers.ProduceErrors().All {
			m.Refused = append(m.Refused, ProduceErrorCount{code, partitions})
		}
	}
	m.Brokers, m.MetadataEnd = b.image.Brokers.Len(), int64(b.image.End)
	for _, topic := range b.image.Topics.All {
		m.Topics++
		m.Partitions += topic.Partitions.Len()
	}
	if b.replicas == nil {
		return m
	}
	m.DataLosses = b.replicas.DataLosses()
	m.Quarantined = make(map[string]int64)
	for _, q := range b.directory.Quarantined() {
		m.Quarantined[q.Kind] += q.Bytes
	}
	if b.env.Store != nil {
		m.Tiered = &TieredMetrics{Stats: b.tier.Stats()}
	}
	if b.handlers != nil {
		m.addGroupLags(t, b)
		for q := range b.handlers.SharePartitions {
			if len(m.ByQueue) == SeriesMax {
				m.LeftOut++
				break
			}
			m.ByQueue = append(m.ByQueue, q)
		}
	}
	for name, traffic := range b.replicas.Traffic {
		if n := len(m.ByTopic); n > 0 && m.ByTopic[n-1].Topic == name {
			m.ByTopic[n-1].Add(traffic)
			continue
		}
		m.ByTopic = append(m.ByTopic, TopicMetrics{name, *traffic})
	}
	for piece := range slices.Chunk(b.replicas.Numbers(), knob.MetricsChunk.Of(b.env.Limits)) {
		for _, number := range piece {
			if p := b.replicas.ByNumber(number); p != nil {
				m.addReplica(b, number, p)
			}
		}
		if len(piece) == knob.MetricsChunk.Of(b.env.Limits) {
			t.Yield()
		}
	}
	return m
}

func (m *Metrics) addReplica(b *Broker, number storage.LogNumber, p *replica.Partition) {
	m.Replicas++
	m.LogBytes += p.Log.Bytes()
	m.Offline += len(p.Log.CorruptRanges())
	var tiered *tier.Status
	if m.Tiered != nil {
		tiered = m.Tiered.addReplica(b.tier, p)
	}
	if !p.IsLeader() {
		return
	}
	m.Leads++
	if len(m.ByPartition) < SeriesMax {
		row := PartitionMetrics{Topic: p.Topic, Partition: p.ID, Start: int64(p.Log.Start()), End: int64(p.VisibleEnd())}
		row.LocalBytes, row.Tiered = p.Log.Bytes(), tiered
		if b.handlers != nil {
			row.Late = b.handlers.HangingTxnAge(number)
		}
		m.ByPartition = append(m.ByPartition, row)
	} else {
		m.LeftOut++
	}
	inSync, replicas, minISR := p.ReplicaCounts()
	if inSync < replicas {
		m.UnderReplicated++
	}
	if inSync < minISR {
		m.UnderMinISR++
	}
}

// UnsentBytes returns the size of the responses that are encoded but not sent yet. On an idle
// broker it is 0.
func (b *Broker) UnsentBytes() (n int64) {
	for _, s := range []*wire.Server{b.server, b.controllerServer} {
		if s != nil {
			n += s.UnsentBytes()
		}
	}
	return n
}

// Abandoned returns how many in-progress requests belong to closed connections. On an idle broker
// it is 0.
func (b *Broker) Abandoned() (n int) {
	for _, s := range []*wire.Server{b.server, b.controllerServer} {
		if s != nil {
			n += s.Abandoned()
		}
	}
	return n
}
