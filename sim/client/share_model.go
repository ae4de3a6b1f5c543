package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/ledger"
)

// A queue is a topic whose records the members of a share group divide. Workers fill and empty it, and one foreman has it begin, adds partitions,
// and sees to it that it ends empty. Everybody tells the Queue what brokers gave out and confirmed, and that knows what must not be.

// ShareTopic is that topic.
const ShareTopic = "jobs"

const shareGroupID = "crew"

// ShareGroupPlan is what a world's queue is like.
type ShareGroupPlan struct {
	LockDuration   time.Duration // how long a record is locked for a worker
	SessionTimeout time.Duration // how long the group waits for a sign of a worker
	MaxDeliveries  int16         // how often a record is given out
	Partitions     int32         // at first
	AddsPartition  bool          // it gets another one
	StartsAtLatest bool          // the group begins with the newest records, and else with the oldest
	ReadCommitted  bool          // … and gets none of open and aborted transactions
	ResetsOffsets  bool          // in the end, everything is done once more
	LeaderEpoch    func(p ledger.Partition, address string) (epoch int32, ok bool)
}

// ShareGroupModel is what all workers of a world have in common.
type ShareGroupModel struct {
	ShareGroupPlan
	partitions      []*sharePartition // by partition
	writes          *TxnState         // each write to the queue has its number there, also one that is no transaction
	ready           bool              // the topic is there, and the group has its settings
	groupStarted    bool              // the group has begun: a partition that comes later is read from its start
	draining        bool              // no worker writes any more, and everybody empties the queue
	pausing         bool              // everybody is to leave the group for a while
	finished        bool              // … for good
	activeWriters   int               // workers that may write yet
	activeConsumers int               // that have not left for good
	pausedConsumers int               // … and have left for a while
	resets          int               // how often the group has begun anew
}

// sharePartition is what is known of a partition of the queue.
type sharePartition struct {
	ledger.Partition
	firstOffset   int64 // the group has to do everything from this offset on; -1: not known
	records       map[int64]*shareRecord
	lostResponses int // answers that may have held records of it, and that nobody got

	stateKey string // the coordinator key of its share state
}

// NewShareGroupModel returns an empty one.
func NewShareGroupModel(p ShareGroupPlan) *ShareGroupModel {
	q := &ShareGroupModel{ShareGroupPlan: p, writes: NewTxnState(0)}
	for range p.Partitions {
		q.addPartition()
	}
	return q
}

// addPartition adds a partition.
func (q *ShareGroupModel) addPartition() {
	l := &sharePartition{Partition: ledger.Partition{Topic: ShareTopic, Index: int32(len(q.partitions))}, records: make(map[int64]*shareRecord)}
	if q.StartsAtLatest && !q.groupStarted {
		l.firstOffset = -1
	}
	q.partitions = append(q.partitions, l)
}

// shareRecord is what is known of a record.
type shareRecord struct {
	deliveries        []*delivery
	acknowledged      bool // that it is done
	acknowledgedAt    task.Instant
	acknowledgedBy    *delivery
	maybeAcknowledged bool // somebody said that it is done, and got no answer
}

// delivery is a record that a worker was given once.
type delivery struct {
	partition               *sharePartition
	offset                  int64
	count                   int16
	leaderEpoch             int32 // of the broker; -1: not known
	requestedAt, receivedAt task.Instant
	session                 *shareSession
	returned                bool // the worker has said something of it
}

// record returns what is known of the record.
func (g *delivery) record() *shareRecord { return g.partition.records[g.offset] }

// lockConflict is what was wrong if a session was there at that time.
type lockConflict struct {
	at     task.Instant
	detail string
}

// checkDelivery judges that a broker gives a record out.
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
		violate(invariant, fmt.Sprintf("offset %d of %s, given out for the time %d: ", g.offset, l, g.count)+fmt.Sprintf(format, values...))
	}
	if why := q.uncommittedReason(value); why != "" && q.ReadCommitted {
		reportViolation("GivenUncommitted", "%s", why)
	}
	if j.acknowledged && (g.requestedAt >= j.acknowledgedAt || g.leaderEpoch >= 0 && g.leaderEpoch == j.acknowledgedBy.leaderEpoch && g.count > j.acknowledgedBy.count) {
		reportViolation("DoneAgain", "it was done at %v", time.Duration(j.acknowledgedAt))
	}
	if g.count > q.MaxDeliveries {
		reportViolation("TriedTooOften", "%d times are allowed", q.MaxDeliveries)
	}
	for _, before := range j.deliveries {
		if g.leaderEpoch < 0 || before.leaderEpoch != g.leaderEpoch {
			continue
		}
		if g.count == before.count || g.requestedAt >= before.receivedAt && g.count < before.count {
			reportViolation("CountFell", "the same leader said %d before", before.count)
		}
		if g.count > before.count && !before.returned && !before.session.closed && g.receivedAt < before.requestedAt.Add(q.LockDuration) {
			before.session.conflicts = append(before.session.conflicts, lockConflict{g.receivedAt, fmt.Sprintf(
				"offset %d of %s is given out for the time %d, and is locked for another worker, who got it at %v",
				g.offset, l, g.count, time.Duration(before.receivedAt))})
		}
	}
	j.deliveries = append(j.deliveries, g)
}

// uncommittedReason says why a group that reads committed records must not have this one yet, or nothing.
func (q *ShareGroupModel) uncommittedReason(value []byte) string {
	v := decodeTxnValue(value)
	if int(v.Transaction) >= len(q.writes.History.Transactions) {
		return fmt.Sprintf("nobody has written %q", value)
	}
	switch written := &q.writes.History.Transactions[v.Transaction]; {
	case written.Ends == linearizability.Never:
		return "its transaction is open"
	case !written.Commits:
		return "its transaction was aborted"
	}
	return ""
}

// findUnprocessed returns one of the records that a log has, and that nobody has done, of those behind the group's first start. One that was given out as often as it may
// be is over, and an answer that nobody got may have had it.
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

// reset has the group begin anew: everything is to be done once more.
func (q *ShareGroupModel) reset() {
	q.resets++
	for _, l := range q.partitions {
		l.records, l.firstOffset, l.lostResponses = make(map[int64]*shareRecord), 0, q.activeConsumers // who left may have asked for some
	}
}

// describeRecord says what is known of a record.
func (l *sharePartition) describeRecord(offset int64) string {
	j := l.records[offset]
	if j == nil {
		return "it was never given out"
	}
	text := ""
	for _, g := range j.deliveries {
		text += fmt.Sprintf("given out at %v for the time %d by the leader of epoch %d; ", time.Duration(g.receivedAt), g.count, g.leaderEpoch)
	}
	return text + fmt.Sprintf("%d answers were lost", l.lostResponses)
}

// ackBatch are what a worker says of records of one partition.
type ackBatch struct {
	partition  *sharePartition
	deliveries []*delivery // in the order of their offsets
	types      []int8
	resets     int
}

// sort brings them into the order that brokers want.
func (w *ackBatch) sort() {
	slices.SortFunc(w.deliveries, func(a, b *delivery) int { return int(a.offset - b.offset) })
}
