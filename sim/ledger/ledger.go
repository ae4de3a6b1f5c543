// Package ledger is the simulator's omniscient memory: what was issued, what was acknowledged, and who saw what.
//
// It is told by clients (which read the wire) and reads disks with a parser of its own, so that no error of core's record
// or journal code can hide from it (rule O1). It judges as it goes, and once more at the end.
//
// Values are records that carry a producer's number and a running number, so that every record of a run is different and
// says where it belongs.
//
// What it does not do: judge real-time order beyond what is said here; that is linearizability's.
package ledger

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
)

// Partition names a partition of the run.
type Partition struct {
	Topic       string
	Index       int32
	Incarnation int // which topic of that name: a topic that is deleted and made again is another one
}

// String returns the name of the partition's folder.
func (p Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Index) }

// ProducerClass is what a producer may expect.
type ProducerClass struct {
	Partition  Partition
	Idempotent bool
	// DurableAcks: an acknowledgement is for good. Not so for acks=1 where another replica may become leader, and for acks=0.
	DurableAcks bool
	// NoRetries: it sends each batch once and never again, whatever becomes of it.
	NoRetries bool
}

// producerState is one producer's history on its partition.
type producerState struct {
	ProducerClass
	offsets    []int64 // of each number; -1 when not known
	retried    []bool  // more than once: a producer that is not idempotent may then be duplicated
	timestamps []int64 // the record's timestamp, in milliseconds
	batchSizes []int32 // of the batch that begins with the number, in bytes, once it was sent
}

// offsetState is what is known of one offset.
type offsetState struct {
	value Value
	known bool
	acked bool // for good
	read  bool // by a consumer, so it was committed
}

// Ledger is the memory of one run.
type Ledger struct {
	// Violate is called for everything that should not be.
	Violate func(invariant, detail string)
	// Wall returns the latest time any broker's wall clock may have shown, in milliseconds.
	Wall func() int64
	// ProducerIDExpiration is how long a broker remembers an idempotent producer, by its wall clock and the times of records (Kafka's
	// producer.id.expiration.ms). One that was forgotten is protected no longer.
	ProducerIDExpiration time.Duration
	// LogAppendTime: brokers give records their times, so nobody here knows them.
	LogAppendTime bool
	// MaxClockLag is by how much such a time may have been too early, in milliseconds: wall clocks go wrong.
	MaxClockLag int64
	// Recompresses: brokers may compress batches anew, and a small one may become larger by that.
	Recompresses bool

	producers        []*producerState
	partitions       map[Partition]*partitionState
	producerIDs      map[int64]bool
	sortedPartitions []Partition
	cachedPartition  Partition // what of was asked for, and found: mostly the same again
	cachedState      *partitionState
	deletedTopics    map[[16]byte]bool // topics, by id
	groups           map[string]*Group
}

type partitionState struct {
	slots           []offsetState
	ackedEnd        int64 // after the last acknowledged offset, for good
	readEnd         int64
	topicID         [16]byte
	hasTopicID      bool // the topic's id is known
	deleteRequested bool // its deletion was asked for: nothing is owed
	logStartState
}

// New returns an empty ledger.
func New(violate func(invariant, detail string), wall func() int64) *Ledger {
	return &Ledger{
		Violate: violate, Wall: wall, ProducerIDExpiration: math.MaxInt64, partitions: make(map[Partition]*partitionState), producerIDs: make(map[int64]bool), deletedTopics: make(map[[16]byte]bool),
		groups: make(map[string]*Group),
	}
}

// AddProducer gives a producer its number.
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

// Partitions returns the partitions of the run that are there, in order.
func (l *Ledger) Partitions() (there []Partition) {
	for _, p := range l.sortedPartitions {
		if !l.partitions[p].deleteRequested {
			there = append(there, p)
		}
	}
	return there
}

// SetTopicID notes the id of the topic that a partition belongs to.
func (l *Ledger) SetTopicID(p Partition, topic [16]byte) {
	known := l.stateOf(p)
	known.topicID, known.hasTopicID = topic, true
}

// TopicID returns the id of the topic that a partition belongs to, if it is known.
func (l *Ledger) TopicID(p Partition) (id [16]byte, ok bool) {
	known := l.stateOf(p)
	return known.topicID, known.hasTopicID
}

// MarkPartitionDeleted notes that the partition's deletion was asked for: from now on nothing of it is owed.
func (l *Ledger) MarkPartitionDeleted(p Partition) {
	known := l.stateOf(p)
	known.deleteRequested = true
	l.deletedTopics[known.topicID] = true
}

// MarkTopicDeleted notes that somebody asks for the deletion of a topic about which the ledger knows nothing else.
func (l *Ledger) MarkTopicDeleted(topic [16]byte) { l.deletedTopics[topic] = true }

// IsTopicDeleted says whether the deletion of the topic was asked for.
func (l *Ledger) IsTopicDeleted(topic [16]byte) bool { return l.deletedTopics[topic] }

// RecordProducerID notes that a broker gave a producer this id with epoch 0: nobody may ever be given it again.
func (l *Ledger) RecordProducerID(id int64) {
	if l.producerIDs[id] {
		l.Violate("ProducerIDReused", fmt.Sprintf("producer id %d was given twice", id))
	}
	l.producerIDs[id] = true
}

// AckedEnd returns the offset after the last that was acknowledged for good.
func (l *Ledger) AckedEnd(p Partition) int64 { return l.stateOf(p).ackedEnd }

// End returns the offset after the last that was acknowledged for good, or given to a consumer: what a leader alone had acknowledged is
// there for good once it was read.
func (l *Ledger) End(name Partition) int64 {
	p := l.stateOf(name)
	return max(p.ackedEnd, p.readEnd)
}

// Issue gives out the producer's next value, for a record with the timestamp.
func (l *Ledger) Issue(number uint32, stamp int64) Value {
	p := l.producers[number]
	p.offsets, p.retried, p.timestamps, p.batchSizes = append(p.offsets, -1), append(p.retried, false), append(p.timestamps, stamp), append(p.batchSizes, 0)
	return Value{number, uint32(len(p.offsets) - 1)}
}

// Retry notes that the value was sent once more.
func (l *Ledger) Retry(v Value) { l.producers[v.Producer].retried[v.Number] = true }

// Ack notes that the broker acknowledged the values, the first at the base offset.
func (l *Ledger) Ack(values []Value, base int64) {
	p := l.producers[values[0].Producer]
	if !p.DurableAcks {
		return
	}
	for i, v := range values {
		offset := base + int64(i)
		l.recordValue(p.Partition, offset, v, "acknowledged")
		part := l.stateOf(p.Partition)
		if offset < int64(len(part.slots)) { // place refused nothing
			part.slots[offset].acked = true
			part.ackedEnd = max(part.ackedEnd, offset+1)
		}
	}
}

// Read notes that a consumer was given the value at the offset.
func (l *Ledger) Read(part Partition, offset int64, payload []byte) {
	v, ok := Decode(payload)
	if !ok || !l.wasIssued(v, part) {
		l.Violate("NeverWritten", fmt.Sprintf("%s offset %d holds what nobody wrote there: %x", part, offset, payload[:min(len(payload), ValueBytes)]))
		return
	}
	l.recordValue(part, offset, v, "read")
	p := l.stateOf(part)
	if offset < int64(len(p.slots)) {
		p.slots[offset].read = true
		p.readEnd = max(p.readEnd, offset+1)
	}
}

// wasIssued says whether the value was issued for the partition.
func (l *Ledger) wasIssued(v Value, part Partition) bool {
	return int(v.Producer) < len(l.producers) && int(v.Number) < len(l.producers[v.Producer].offsets) &&
		l.producers[v.Producer].Partition == part
}

// maxOffset bounds what a slice is made for on a broker's word.
const maxOffset = 1 << 28

// recordValue notes that the value stands at the offset, and judges: one offset holds one value for ever, and a value of an
// idempotent producer stands at one offset only.
func (l *Ledger) recordValue(part Partition, offset int64, v Value, how string) {
	if offset < 0 || offset > maxOffset {
		l.Violate("NeverWritten", fmt.Sprintf("%s: value %s %s at offset %d", part, v, how, offset))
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
		l.Violate(name, fmt.Sprintf("%s offset %d held %s and now %s is %s there", part, offset, s.value, v, how))
		return
	}
	s.value, s.known = v, true
	of := l.producers[v.Producer]
	before := of.offsets[v.Number]
	protected := of.Idempotent && l.Wall()-of.timestamps[v.Number]+l.MaxClockLag <= l.ProducerIDExpiration.Milliseconds()
	if before >= 0 && before != offset && (protected || !of.retried[v.Number]) {
		l.Violate("Duplicate", fmt.Sprintf("%s: record %s stands at offset %d, and once more at offset %d", part, v, before, offset))
		return
	}
	of.offsets[v.Number] = offset
	if protected && v.Number > 0 {
		if last := of.offsets[v.Number-1]; last > offset {
			l.Violate("Order", fmt.Sprintf("%s: record %s stands at offset %d, before the one that was sent earlier, at offset %d", part, v, offset, last))
		}
	}
}

// CheckFinalRead judges the end of a run, after BeginFinalRead: read says from where to where a partition was read again, after everything settled.
func (l *Ledger) CheckFinalRead(read func(Partition) (from, to int64)) {
	for _, name := range l.Partitions() {
		p := l.partitions[name]
		from, to := read(name)
		if to < p.ackedEnd {
			l.Violate("LostWrite", fmt.Sprintf("%s ends before offset %d, though offset %d was acknowledged", name, to, p.ackedEnd-1))
		}
		if from < p.startAtFinalRead {
			l.Violate("DeletedRecordsBack", fmt.Sprintf("%s begins at offset %d, though all before offset %d was deleted", name, from, p.startAtFinalRead))
		}
	}
}
