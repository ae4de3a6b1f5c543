package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/ledger"
)

// The share group workload has one topic and one group. Each ShareConsumer produces to the topic
// and consumes from it. A ShareAdmin creates the topic, adds a partition, and checks that the group
// drains it. All of them report deliveries and acknowledgments to a ShareGroupModel, which checks
// them.

// ShareTopic is the topic that the share group consumes.
const ShareTopic = "jobs"

const shareGroupID = "crew"

// ShareGroupPlan configures the share group workload.
type ShareGroupPlan struct {
	LockDuration   time.Duration // duration of an acquisition lock
	SessionTimeout time.Duration
	MaxDeliveries  int16 // delivery count limit
	Partitions     int32 // initial partition count
	AddsPartition  bool  // a partition is added during the run
	StartsAtLatest bool  // share.auto.offset.reset is latest instead of earliest
	ReadCommitted  bool  // share.isolation.level is read_committed
	ResetsOffsets  bool  // at the end, offsets are reset and all records are processed again
	LeaderEpoch    func(p ledger.Partition, address string) (epoch int32, ok bool)
}

// ShareGroupModel is the state that a run's share consumers and their administrator share. It
// tracks every delivery and checks the share group's guarantees.
type ShareGroupModel struct {
	ShareGroupPlan
	partitions      []*sharePartition // by partition
	writes          *TxnState         // numbers every write to the topic, transactional or not
	ready           bool              // the topic exists and the group is configured
	groupStarted    bool              // the group has had an assignment, so it consumes new partitions from their start
	addingPartition bool              // CreatePartitions was sent, and the model lacks the new partition
	draining        bool              // producing has ended, and all consumers drain the topic
	pausing         bool              // all consumers must leave temporarily
	finished        bool              // all consumers must leave permanently
	activeWriters   int               // consumers that may still produce
	activeConsumers int               // consumers that have not left permanently
	pausedConsumers int               // consumers that have left temporarily
	resets          int               // number of offset resets
}

// sharePartition is the model of one partition of the topic.
type sharePartition struct {
	ledger.Partition
	firstOffset   int64 // the group must process every record from this offset on; -1 if unknown
	records       map[int64]*shareRecord
	lostResponses int // lost responses that may have acquired records

	stateKey string // the coordinator key of its share state
}

// NewShareGroupModel returns a model without deliveries.
func NewShareGroupModel(p ShareGroupPlan) *ShareGroupModel {
	q := &ShareGroupModel{ShareGroupPlan: p, writes: NewTxnState(0)}
	for range p.Partitions {
		q.addPartition()
	}
	return q
}

// confirmAddedPartition adds the requested partition to the model, once. The group may be assigned
// the partition before the administrator gets its response.
func (q *ShareGroupModel) confirmAddedPartition() {
	if q.addingPartition {
		q.addingPartition = false
		q.addPartition()
	}
}

func (q *ShareGroupModel) addPartition() {
	l := &sharePartition{Partition: ledger.Partition{Topic: ShareTopic, Index: int32(len(q.partitions))}, records: make(map[int64]*shareRecord)}
	if q.StartsAtLatest && !q.groupStarted {
		l.firstOffset = -1
	}
	q.partitions = append(q.partitions, l)
}

// shareRecord is the delivery history of one record.
type shareRecord struct {
	deliveries        []*delivery
	acknowledged      bool // an accept or reject was confirmed
	acknowledgedAt    task.Instant
	acknowledgedBy    *delivery
	maybeAcknowledged bool // an accept or reject was sent, with an unknown outcome
}

// delivery is one delivery of a record to a consumer.
type delivery struct {
	partition               *sharePartition
	offset                  int64
	count                   int16
	leaderEpoch             int32 // -1 if unknown
	requestedAt, receivedAt task.Instant
	session                 *shareSession
	returned                bool // the consumer has acknowledged or abandoned it
}

// record returns the model's state for the delivered record: its deliveries and acknowledgement.
func (g *delivery) record() *shareRecord { return g.partition.records[g.offset] }

// lockConflict describes a record that was delivered while another session seemed to hold its lock.
// It becomes a violation if that session turns out to have been open at the time.
type lockConflict struct {
	at     task.Instant
	detail string
}

// checkDelivery checks a delivery against the record's earlier deliveries, and adds it to them.
func (q *ShareGroupModel) checkDelivery(g *delivery, value []byte, violate func(invariant, detail string)) {
	l := g.partition
	j := l.records[g.offset]
	if j == nil {
		j = &shareRecord{}
		l.records[g.offset] = j
	}
	if l.firstOffset < 0 || g.offset < l.firstOffset {
		l.firstOffset = g.offset
	}
	reportViolation := func(invariant, format string, values ...any) {
		violate(invariant, fmt.Sprintf("offset %d of %s, delivery %d: ",
			g.offset, l, g.count)+fmt.Sprintf(format, values...))
	}
	if why := q.uncommittedReason(value); why != "" && q.ReadCommitted {
		reportViolation("GivenUncommitted", "%s", why)
	}
	if j.acknowledged && (g.requestedAt >= j.acknowledgedAt || g.leaderEpoch >= 0 && g.leaderEpoch == j.acknowledgedBy.leaderEpoch && g.count > j.acknowledgedBy.count) {
		reportViolation("DoneAgain", "already acknowledged at %v", time.Duration(j.acknowledgedAt))
	}
	if g.count > q.MaxDeliveries {
		reportViolation("TriedTooOften", "the delivery limit is %d", q.MaxDeliveries)
	}
	for _, before := range j.deliveries {
		if g.leaderEpoch < 0 || before.leaderEpoch != g.leaderEpoch {
			continue
		}
		if g.count == before.count || g.requestedAt >= before.receivedAt && g.count < before.count {
			reportViolation("CountFell", "the same leader reported delivery count %d earlier", before.count)
		}
		if g.count > before.count && !before.returned && !before.session.closed && g.receivedAt < before.requestedAt.Add(q.LockDuration) {
			before.session.conflicts = append(before.session.conflicts, lockConflict{g.receivedAt, fmt.Sprintf(
				"offset %d of %s, delivery %d: still locked by another consumer, which acquired it at %v",
				g.offset, l, g.count, time.Duration(before.receivedAt))})
		}
	}
	j.deliveries = append(j.deliveries, g)
}

// uncommittedReason explains why a read_committed group must not receive the record with this value
// yet. It returns "" if the record may be delivered.
func (q *ShareGroupModel) uncommittedReason(value []byte) string {
	v := decodeTxnValue(value)
	if int(v.Transaction) >= len(q.writes.History.Transactions) {
		return fmt.Sprintf("value %q was never produced", value)
	}
	switch written := &q.writes.History.Transactions[v.Transaction]; {
	case written.Ends == linearizability.Never:
		return "the record's transaction is open, but the group is read_committed"
	case !written.Commits:
		return "the record's transaction was aborted, but the group is read_committed"
	}
	return ""
}

// findUnprocessed returns a record in log, at or after the partition's first offset, that was never
// accepted or rejected. It ignores records that may have reached the delivery limit, counting each
// lost response as a possible delivery.
func (q *ShareGroupModel) findUnprocessed(l *sharePartition, log []linearizability.CommittedRead) (offset int64, is bool) {
	for _, r := range log {
		j := l.records[r.Offset]
		if l.firstOffset < 0 || r.Offset < l.firstOffset {
			continue
		}
		if j == nil {
			j = &shareRecord{}
		}
		attempts := l.lostResponses
		for _, g := range j.deliveries {
			attempts = max(attempts, int(g.count)+l.lostResponses)
		}
		if !j.acknowledged && !j.maybeAcknowledged && attempts < int(q.MaxDeliveries) {
			return r.Offset, true
		}
	}
	return 0, false
}

// reset clears all deliveries after an offset reset. The group must process every record again.
func (q *ShareGroupModel) reset() {
	q.resets++
	for _, l := range q.partitions {
		// each departed consumer may have had a fetch in flight
		l.records, l.firstOffset, l.lostResponses = make(map[int64]*shareRecord), 0, q.activeConsumers
	}
}

// describeRecord describes a record's deliveries for a violation message.
func (l *sharePartition) describeRecord(offset int64) string {
	j := l.records[offset]
	if j == nil {
		return "the record was never delivered"
	}
	text := ""
	for _, g := range j.deliveries {
		text += fmt.Sprintf("delivered at %v with delivery count %d in leader epoch %d; ",
			time.Duration(g.receivedAt), g.count, g.leaderEpoch)
	}
	return text + fmt.Sprintf("%d responses were lost", l.lostResponses)
}

// ackBatch is a consumer's acknowledgments for one partition.
type ackBatch struct {
	partition  *sharePartition
	deliveries []*delivery // sorted by offset
	types      []int8
	resets     int
}

// sort sorts the deliveries by offset, as brokers require.
func (w *ackBatch) sort() {
	slices.SortFunc(w.deliveries, func(a, b *delivery) int { return int(a.offset - b.offset) })
}
