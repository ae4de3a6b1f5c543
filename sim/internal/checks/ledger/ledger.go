// Package ledger is the simulator's white-box oracle. It records what was produced, acknowledged
// and consumed, and checks invariants as events arrive and again at the end of a run.
//
// Clients report what they see on the wire, and the ledger reads disks with its own parser. A bug
// in core's record or journal code therefore cannot hide itself (rule O1).
//
// Each record value carries a producer number and a sequence number, so every record of a run is
// unique and identifies its origin.
//
// Real-time ordering is checked by package linearizability, not here.
package ledger

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"barnabas/sim/internal/checks/violation"
)

// Partition identifies a partition within a run.
type Partition struct {
	Topic       string
	Index       int32
	Incarnation int // distinguishes topics that are recreated under the same name
}

// String returns the name of the partition's directory.
func (p Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Index) }

// Subject returns the partition as the subject of a violation.
func (p Partition) Subject() violation.Subject { return violation.Subject{Partition: p.String()} }

// ProducerClass describes the guarantees that a producer can expect.
type ProducerClass struct {
	Partition  Partition
	Idempotent bool
	// DurableAcks means that acknowledged records are never lost. It is false for acks=0, and for
	// acks=1 if another replica may become leader.
	DurableAcks bool
	// NoRetries means that each batch is sent only once, whatever the outcome.
	NoRetries bool
}

// producerState is one producer's history on its partition.
type producerState struct {
	ProducerClass
	offsets    []int64 // by record number; -1 if unknown
	retried    []bool  // resent records may be duplicated if the producer is not idempotent
	timestamps []int64 // in milliseconds
	batchSizes []int32 // in bytes, at the first record of each batch that was sent
	eventAgeMs int64   // how long after their timestamps the records are issued
}

// SetEventAge declares that a producer's records are issued that many milliseconds after their timestamps.
func (l *Ledger) SetEventAge(producer uint32, ms int64) { l.producers[producer].eventAgeMs = ms }

// offsetState is what is known about one offset.
type offsetState struct {
	value Value
	known bool
	acked bool // durably acknowledged
	read  bool // consumed, and therefore committed
}

// Ledger records the client-visible events of one run.
type Ledger struct {
	// Violate is called for each violation.
	Violate func(invariant, detail string)
	// Subjects knows what the details that are passed to Violate are about. It may be nil.
	Subjects *violation.Subjects
	// Wall returns the latest time any broker's wall clock may have shown, in milliseconds.
	Wall func() int64
	// RetentionWall is Wall without the clocks that no other replica shares (rule S28).
	RetentionWall func() int64
	// ProducerIDExpiration is producer.id.expiration.ms, which brokers measure by their wall
	// clock. Retries of an expired producer are not deduplicated.
	ProducerIDExpiration time.Duration
	// LogAppendTime means that brokers assign the timestamps, so the ledger does not know them.
	LogAppendTime bool
	// MaxClockLag is how far broker-assigned timestamps may lag because of clock skew, in
	// milliseconds.
	MaxClockLag int64
	// Recompresses means that brokers may recompress batches, which can make small ones larger.
	Recompresses bool

	producers        []*producerState
	partitions       map[Partition]*partitionState
	producerIDs      map[int64]bool
	sortedPartitions []Partition
	cachedPartition  Partition // the last argument of stateOf
	cachedState      *partitionState
	deletedTopics    map[[16]byte]bool // by topic ID
	groups           map[string]*Group
}

type partitionState struct {
	slots           []offsetState
	ackedEnd        int64 // after the last durably acknowledged offset
	readEnd         int64
	topicID         [16]byte
	hasTopicID      bool
	deleteRequested bool // the partition's records are no longer required
	losses          int  // calls of ForgetFrom
	logStartState
}

// New returns an empty ledger.
func New(violate func(invariant, detail string), wall func() int64) *Ledger {
	return &Ledger{
		Violate: violate, Wall: wall, RetentionWall: wall, ProducerIDExpiration: math.MaxInt64, partitions: make(map[Partition]*partitionState), producerIDs: make(map[int64]bool), deletedTopics: make(map[[16]byte]bool),
		groups: make(map[string]*Group),
	}
}

// reportf reports a violation with the subject that its arguments mark.
func (l *Ledger) reportf(invariant, format string, arguments ...any) {
	l.Violate(invariant, l.Subjects.Sprintf(format, arguments...))
}

// AddProducer registers a producer and returns its number.
func (l *Ledger) AddProducer(c ProducerClass) uint32 {
	l.producers = append(l.producers, &producerState{ProducerClass: c})
	l.stateOf(c.Partition)
	return uint32(len(l.producers) - 1)
}

func (l *Ledger) stateOf(p Partition) *partitionState {
	if l.cachedState != nil && l.cachedPartition == p {
		return l.cachedState
	}
	known, ok := l.partitions[p]
	if !ok {
		known = &partitionState{logStartState: logStartState{retention: Forever}}
		l.partitions[p] = known
		at, _ := slices.BinarySearchFunc(l.sortedPartitions, p, comparePartitions)
		l.sortedPartitions = slices.Insert(l.sortedPartitions, at, p)
	}
	l.cachedPartition, l.cachedState = p, known
	return known
}

func comparePartitions(a, b Partition) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Index, b.Index), cmp.Compare(a.Incarnation, b.Incarnation))
}

// Partitions returns the sorted partitions that are not marked as deleted.
func (l *Ledger) Partitions() (there []Partition) {
	for _, p := range l.sortedPartitions {
		if !l.partitions[p].deleteRequested {
			there = append(there, p)
		}
	}
	return there
}

// SetTopicID records the topic ID of a partition.
func (l *Ledger) SetTopicID(p Partition, topic [16]byte) {
	known := l.stateOf(p)
	known.topicID, known.hasTopicID = topic, true
}

// TopicID returns the topic ID of a partition, if it is known.
func (l *Ledger) TopicID(p Partition) (id [16]byte, ok bool) {
	known := l.stateOf(p)
	return known.topicID, known.hasTopicID
}

// MarkPartitionDeleted records a request to delete the partition's topic. Its records are no longer
// required.
func (l *Ledger) MarkPartitionDeleted(p Partition) {
	known := l.stateOf(p)
	known.deleteRequested = true
	l.deletedTopics[known.topicID] = true
}

// MarkTopicDeleted records a request to delete a topic that the ledger does not otherwise track.
func (l *Ledger) MarkTopicDeleted(topic [16]byte) { l.deletedTopics[topic] = true }

// IsTopicDeleted reports whether deletion of the topic was requested.
func (l *Ledger) IsTopicDeleted(topic [16]byte) bool { return l.deletedTopics[topic] }

// RecordProducerID records that a broker issued the producer ID with epoch 0, and checks that it
// was never issued before.
func (l *Ledger) RecordProducerID(id int64) {
	if l.producerIDs[id] {
		l.Violate("ProducerIDReused", fmt.Sprintf("producer ID %d was issued twice", id))
	}
	l.producerIDs[id] = true
}

// AckedEnd returns the offset after the last durably acknowledged record.
func (l *Ledger) AckedEnd(p Partition) int64 { return l.stateOf(p).ackedEnd }

// End returns the offset after the last record that was durably acknowledged or consumed. A record
// acknowledged with acks=1 must persist once it has been consumed.
func (l *Ledger) End(name Partition) int64 {
	p := l.stateOf(name)
	return max(p.ackedEnd, p.readEnd)
}

// Issue returns the producer's next value, for a record with the given timestamp.
func (l *Ledger) Issue(number uint32, stamp int64) Value {
	p := l.producers[number]
	p.offsets, p.retried, p.timestamps, p.batchSizes = append(p.offsets, -1), append(p.retried, false), append(p.timestamps, stamp), append(p.batchSizes, 0)
	return Value{number, uint32(len(p.offsets) - 1)}
}

// Retry records that the value was resent.
func (l *Ledger) Retry(v Value) { l.producers[v.Producer].retried[v.Number] = true }

// Ack records that the broker acknowledged the values, starting at the base offset.
func (l *Ledger) Ack(values []Value, base int64) {
	p := l.producers[values[0].Producer]
	if !p.DurableAcks {
		return
	}
	for i, v := range values {
		offset := base + int64(i)
		l.recordValue(p.Partition, offset, v, "acknowledged")
		part := l.stateOf(p.Partition)
		if offset < int64(len(part.slots)) { // otherwise recordValue rejected the offset
			part.slots[offset].acked = true
			part.ackedEnd = max(part.ackedEnd, offset+1)
		}
	}
}

// Read records that a consumer received the payload at the offset.
func (l *Ledger) Read(part Partition, offset int64, payload []byte) {
	v, ok := Decode(payload)
	if !ok || !l.wasIssued(v, part) {
		l.reportf("NeverWritten", "%s offset %d holds a record that no producer sent to it: %x",
			part, violation.Offset(offset), payload[:min(len(payload), ValueBytes)])
		return
	}
	l.recordValue(part, offset, v, "read")
	p := l.stateOf(part)
	if offset < int64(len(p.slots)) {
		p.slots[offset].read = true
		p.readEnd = max(p.readEnd, offset+1)
	}
}

// wasIssued reports whether the value was issued for the partition.
func (l *Ledger) wasIssued(v Value, part Partition) bool {
	return int(v.Producer) < len(l.producers) && int(v.Number) < len(l.producers[v.Producer].offsets) &&
		l.producers[v.Producer].Partition == part
}

// maxOffset bounds the memory that an incorrect offset from a broker can make the ledger allocate.
const maxOffset = 1 << 28

// recordValue records the value at the offset. It checks that an offset never changes its value,
// and that an idempotent producer's values are unique and ordered.
func (l *Ledger) recordValue(part Partition, offset int64, v Value, how string) {
	if offset < 0 || offset > maxOffset {
		l.reportf("NeverWritten", "%s: record %s was %s at the invalid offset %d", part, v, how, offset)
		return
	}
	p := l.stateOf(part)
	for int64(len(p.slots)) <= offset {
		p.slots = append(p.slots, offsetState{})
	}
	s := &p.slots[offset]
	if s.known && s.value != v {
		name := "InconsistentOffset"
		if s.acked {
			name = "LostWrite"
		}
		l.reportf(name, "%s offset %d held record %s, but record %s was then %s there",
			part, violation.Offset(offset), s.value, v, how)
		return
	}
	s.value, s.known = v, true
	of := l.producers[v.Producer]
	before := of.offsets[v.Number]
	issuedAt := of.timestamps[v.Number] + of.eventAgeMs
	protected := of.Idempotent && l.Wall()-issuedAt+l.MaxClockLag <= l.ProducerIDExpiration.Milliseconds()
	if before >= 0 && before != offset && (protected || !of.retried[v.Number]) {
		l.reportf("Duplicate", "%s: record %s is at offset %d and again at offset %d",
			part, v, before, violation.Offset(offset))
		return
	}
	of.offsets[v.Number] = offset
	if protected && v.Number > 0 {
		if last := of.offsets[v.Number-1]; last > offset {
			l.reportf("Order", "%s: record %s is at offset %d, ahead of its predecessor at offset %d",
				part, v, violation.Offset(offset), last)
		}
	}
}

// CheckFinalRead checks the final read that followed BeginFinalRead. read returns the range that
// was read of each partition after the cluster settled.
func (l *Ledger) CheckFinalRead(read func(Partition) (from, to int64)) {
	for _, name := range l.Partitions() {
		p := l.partitions[name]
		from, to := read(name)
		if to < p.ackedEnd {
			l.reportf("LostWrite", "%s ends before offset %d, but offset %d was acknowledged",
				name, to, violation.Offset(p.ackedEnd-1))
		}
		if from < p.startAtFinalRead {
			l.reportf("DeletedRecordsBack", "%s begins at offset %d, but records before offset %d were deleted",
				name, violation.Offset(from), p.startAtFinalRead)
		}
	}
}
