package core

import (
	"slices"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Metrics is what a broker counts, at one moment.
type Metrics struct {
	// Ready says that clients are served; Failure, if not nil, why they will not be any more. A full disk is neither: it refuses
	// produces, and who could not reach the broker could not delete anything.
	Ready   bool
	Failure error
	Waits   string // for whom a start waits, and why these are not there; "": for nobody

	Connections int
	Traffic     wire.Traffic
	Unsent      int64 // bytes of answers that have not left

	Brokers, Topics, Partitions int   // of the cluster, as this broker knows it
	MetadataEnd                 int64 // of what it knows

	Replicas        int // here
	Leads           int // of these
	UnderReplicated int // of those it leads: fewer in sync than there are replicas
	UnderMinISR     int // of those it leads: acks=all is refused
	Offline         int // ranges of offsets in doubt
	LogBytes        int64
	DataLosses      int64 // truncations below the high watermark

	JournalBytes, JournalBytesMax int
	Journal                       storage.JournalCounts

	ByTopic []TopicMetrics // in ascending order of names
	// ByPartition is of partitions led here, and ByGroup of groups coordinated here; at most SeriesMax of each. LeftOut says of how many
	// nothing is told.
	ByPartition []PartitionMetrics
	ByGroup     []GroupMetrics
	ByQueue     []api.SharePartitionStats // of partitions led here that share groups read; at most SeriesMax
	LeftOut     int
	Refused     []ProduceErrorCount // of produce, in ascending order of errors
	// Throttled says how clients were held back by their quotas, by kind of quota.
	Throttled [quota.NumKinds]api.ThrottleStats
}

// ProduceErrorCount is how many partitions of produce requests were answered with an error.
type ProduceErrorCount struct {
	Error      protocol.Error
	Partitions int64
}

// TopicMetrics is the traffic of one topic here.
type TopicMetrics struct {
	Topic string
	replica.Traffic
}

// PartitionMetrics is where a partition begins and ends.
type PartitionMetrics struct {
	Topic      string
	Partition  int32
	Start, End int64
	Late       time.Duration // a transaction has been open for so long, which none may be; 0: there is none
}

// GroupMetrics is how many records a group has still to read in a partition.
type GroupMetrics struct {
	Group, Topic string
	Partition    int32
	Lag          int64
}

// SeriesMax bounds how many partitions, and how many offsets of groups, are told of one by one.
const SeriesMax = 1000

// EncodeErrors returns how many answers did not fit the version they were asked in, since the start: none, unless this program is wrong.
func (b *Broker) EncodeErrors() (n int64) {
	for _, s := range []*wire.Server{b.server, b.controllerServer} {
		if s != nil {
			n += s.Traffic().Unwritten
		}
	}
	return n
}

// metricsChunk is how many replicas are looked at in one go (rule T2).
const metricsChunk = 1000

// Metrics counts. Everything but what is said of replicas is of one moment.
func (b *Broker) Metrics(t *task.Task) Metrics {
	m := Metrics{Ready: b.isServing && b.stopped == nil && b.failure == nil, Failure: b.failure}
	if !m.Ready && b.startupBlocker != nil {
		m.Waits = b.startupBlocker()
	}
	if b.server != nil {
		m.Connections, m.Traffic, m.Unsent = b.server.Connections(), *b.server.Traffic(), b.server.Unsent()
	}
	if b.directory != nil {
		m.JournalBytes, m.JournalBytesMax, m.Journal = b.directory.BytesUsed(), b.directory.BytesMax(), b.directory.JournalCounts()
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
	for piece := range slices.Chunk(b.replicas.Numbers(), metricsChunk) {
		for _, number := range piece {
			if p := b.replicas.ByNumber(number); p != nil {
				m.addReplica(b, number, p)
			}
		}
		if len(piece) == metricsChunk {
			t.Yield()
		}
	}
	return m
}

func (m *Metrics) addReplica(b *Broker, number storage.LogNumber, p *replica.Partition) {
	m.Replicas++
	m.LogBytes += p.Log.Bytes()
	m.Offline += len(p.Log.CorruptRanges())
	if !p.IsLeader() {
		return
	}
	m.Leads++
	if len(m.ByPartition) < SeriesMax {
		row := PartitionMetrics{Topic: p.Topic, Partition: p.ID, Start: int64(p.Log.Start()), End: int64(p.VisibleEnd())}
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

// Abandoned returns how many requests are in progress whose clients have closed their connections: at rest none.
func (b *Broker) Abandoned() (n int) {
	for _, s := range []*wire.Server{b.server, b.controllerServer} {
		if s != nil {
			n += s.Abandoned()
		}
	}
	return n
}
