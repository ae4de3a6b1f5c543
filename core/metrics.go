package core

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"barnabas/core/api"
	"barnabas/core/env"
	"barnabas/core/internal/history"
	"barnabas/core/internal/ioclass"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/replica"
	"barnabas/core/simhook"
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

	// LastErrors holds the time of the latest log event of level Error, by event name.
	LastErrors map[string]env.Timestamp
	// RequestErrors counts the error codes in the responses on client listeners.
	RequestErrors map[RequestError]int64
	// Rejections is RequestErrors without the errors that healthy clients get as a matter of course.
	Rejections map[RequestError]int64
	Controller ControllerMetrics

	Node NodeMetrics

	Connections, ConnectionsMax int
	Traffic                     wire.Traffic
	Unsent                      int64 // bytes of unsent responses

	Brokers, Topics, Partitions int // in the cluster, according to this broker's metadata
	FencedBrokers               int
	MetadataEnd                 int64 // end offset of the applied metadata

	LastBackup env.Timestamp // when barnabas backup last completed, or 0

	Replicas          int // hosted by this broker
	Leads             int // partitions that this broker leads
	UnderReplicated   int // led partitions whose ISR is smaller than the replication factor
	UnderMinISR       int // led partitions that reject acks=all
	AtMinISR          int // led partitions whose ISR has exactly min.insync.replicas members
	Reassigning       int // led partitions that are being reassigned
	NotPreferred      int // led partitions whose preferred leader is another broker
	RackDiversityLost int // led partitions that span fewer racks than they could
	LowReplication    int // led partitions of coordinators that have too few replicas for the cluster
	DifferingConfigs  int // safety configs whose values differ between nodes; only one broker counts them
	Offline           int // corrupt offset ranges
	LogBytes          int64
	Quarantined       map[string]int64 // bytes that are set aside, by kind; nil until the replicas are loaded
	MaxFollowerLag    int64            // the largest replica.Partition.FetchLag
	DataLosses        int64            // truncations below the high watermark

	// ReassignmentProgress is when a reassignment of a led partition was last seen to begin, advance
	// or end. It is 0 if none is running.
	ReassignmentProgress env.Timestamp

	// ProducerEntries counts the producers that have state on this broker, once per partition.
	ProducerEntries, ProducerEntriesMax int64
	// ClientStateBytes estimates the memory that counts toward client.state.max.bytes.
	ClientStateBytes, ClientStateBytesMax int64

	JournalBytes, JournalBytesMax int
	Journal                       storage.JournalCounts
	DiskIO                        ioclass.Counts

	ByTopic []TopicMetrics // sorted by topic
	// ByPartition covers the partitions that this broker leads, and ByGroup the groups that it
	// coordinates. Each has the worst SeriesMax entries. LeftOut counts omitted entries.
	ByPartition  []PartitionMetrics
	ByGroup      []GroupMetrics
	ByQueue      []api.SharePartitionStats // share partitions on this broker, at most SeriesMax
	LeftOut      int
	ByGroupTopic []GroupTopicMetrics // complete, unlike ByGroup
	Refused      []ProduceErrorCount // sorted by error code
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
			n += s.Traffic().Unencodable
		}
	}
	return n
}

// Readiness returns only Ready, Failure and Waits. Unlike Metrics, it visits no partition or group,
// and waits for no other broker.
func (b *Broker) Readiness() Metrics {
	m := Metrics{Ready: b.isServing && b.stopped == nil && b.failure == nil, Failure: b.failure}
	if !m.Ready && b.startupBlocker != nil {
		m.Waits = b.startupBlocker()
	}
	if m.Ready && !b.health.state.IsReady() {
		m.Ready, m.Waits = false, b.health.blockage().cause
	}
	return m
}

// Metrics collects the broker's metrics. The per-replica values and group lags may span several
// steps, while all others are from one instant.
func (b *Broker) Metrics(t *task.Task) Metrics {
	blocked := b.countBlocked(t)
	m := b.Readiness()
	m.Blocked, m.Controller = blocked, b.controllerMetrics
	m.LastErrors, m.RequestErrors = maps.Clone(b.lastErrors), maps.Clone(b.requestErrors)
	m.Rejections, m.Node = b.countRejections(), b.nodeMetrics()
	if b.quorum != nil {
		m.Controller.IsActive, m.Controller.Epoch = b.quorum.IsLeader(), int32(b.quorum.Epoch())
	}
	m.ConnectionsMax = b.config.Int("max.connections")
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
	m.LastBackup = env.Timestamp(history.BackupTime.Of(&b.image))
	for _, broker := range b.image.Brokers.All {
		if broker.Fenced {
			m.FencedBrokers++
		}
	}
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
		m.addSharePartitions(b)
	}
	m.Node.MissingBrokers = b.findMissingBrokers(t)
	placement := b.checkPlacement(t)
	m.RackDiversityLost, m.LowReplication = len(placement.fewRacks), len(placement.lowReplication)
	m.DifferingConfigs = len(b.health.differingConfigs)
	m.ReassignmentProgress = b.reassignments.at
	for name, traffic := range b.replicas.Traffic {
		if n := len(m.ByTopic); n > 0 && m.ByTopic[n-1].Topic == name {
			m.ByTopic[n-1].Add(traffic)
			continue
		}
		m.ByTopic = append(m.ByTopic, TopicMetrics{name, *traffic})
	}
	worst := worstRows[PartitionMetrics]{compare: comparePartitions}
	for piece := range slices.Chunk(b.replicas.Numbers(), b.env.Knobs.Of(simhook.KnobMetricsChunk)) {
		for _, number := range piece {
			if p := b.replicas.ByNumber(number); p != nil {
				m.addReplica(b, number, p, &worst)
			}
		}
		if len(piece) == b.env.Knobs.Of(simhook.KnobMetricsChunk) {
			t.Yield()
		}
	}
	m.ByPartition = worst.finish(&m)
	return m
}

// comparePartitions orders partitions by the age of a hanging transaction, and then by upload lag.
func comparePartitions(a, b PartitionMetrics) int {
	uploadLag := func(p PartitionMetrics) int64 {
		if p.Tiered == nil {
			return 0
		}
		return p.Tiered.LagBytes
	}
	return cmp.Or(cmp.Compare(a.Late, b.Late), cmp.Compare(uploadLag(a), uploadLag(b)))
}

func (m *Metrics) addSharePartitions(b *Broker) {
	worst := worstRows[api.SharePartitionStats]{compare: func(a, b api.SharePartitionStats) int {
		return cmp.Or(cmp.Compare(len(a.Stuck), len(b.Stuck)), cmp.Compare(a.GaveUp, b.GaveUp), cmp.Compare(a.Open, b.Open))
	}}
	for q := range b.handlers.SharePartitions {
		worst.add(q)
	}
	m.ByQueue = worst.finish(m)
}

func (m *Metrics) addReplica(b *Broker, number storage.LogNumber, p *replica.Partition, worst *worstRows[PartitionMetrics]) {
	m.Replicas++
	m.LogBytes += p.Log.Bytes()
	m.MaxFollowerLag = max(m.MaxFollowerLag, p.FetchLag())
	m.Offline += len(p.Log.CorruptRanges())
	var tiered *tier.Status
	if m.Tiered != nil {
		tiered = m.Tiered.addReplica(b.tier, p)
	}
	if !p.IsLeader() {
		return
	}
	m.Leads++
	row := PartitionMetrics{Topic: p.Topic, Partition: p.ID, Start: int64(p.Log.Start()), End: int64(p.VisibleEnd())}
	row.LocalBytes, row.Tiered = p.Log.Bytes(), tiered
	if b.handlers != nil {
		row.Late = b.handlers.HangingTxnAge(number)
	}
	worst.add(row)
	inSync, replicas, minISR := p.ReplicaCounts()
	if state := b.image.Partition(p.Log.TopicID, p.ID); state != nil {
		replicas = len(state.Replicas) - len(state.Adding) // as in Kafka, an unfinished copy is no missing replica
		if len(state.Adding)+len(state.Removing) > 0 {
			m.Reassigning++
		}
		if state.Replicas[0] != b.self {
			m.NotPreferred++
		}
	}
	if inSync == minISR {
		m.AtMinISR++
	}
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
