package client

import (
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/generate/planinfo"
)

// The share group workload has one topic and one group. Each ShareConsumer produces to the topic
// and consumes from it. A ShareAdmin creates the topic, adds a partition, and checks that the group
// drains it. All of them record their observations in the history of a ShareGroupModel, which
// package linearizability checks event by event.

// ShareTopic is the topic that the share group consumes.
const ShareTopic = planinfo.ShareTopic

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

// ShareGroupModel is the state that a run's share consumers and their administrator share.
type ShareGroupModel struct {
	ShareGroupPlan
	History         linearizability.ShareHistory
	checker         *linearizability.ShareChecker
	sessionCount    uint32            // share sessions opened so far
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
	name     string // in the history
	stateKey string // the coordinator key of its share state
}

// NewShareGroupModel returns a model without deliveries.
func NewShareGroupModel(p ShareGroupPlan) *ShareGroupModel {
	q := &ShareGroupModel{ShareGroupPlan: p, writes: NewTxnState(0)}
	q.History = linearizability.ShareHistory{
		LockDuration: p.LockDuration, DeliveryLimit: int32(p.MaxDeliveries), ReadCommitted: p.ReadCommitted,
	}
	q.checker = linearizability.NewShareChecker(&q.History)
	for range p.Partitions {
		q.addPartition(0)
	}
	return q
}

// confirmAddedPartition adds the requested partition to the model, once. The group may be assigned
// the partition before the administrator gets its response.
func (q *ShareGroupModel) confirmAddedPartition(now task.Instant) {
	if q.addingPartition {
		q.addingPartition = false
		q.addPartition(now)
	}
}

func (q *ShareGroupModel) addPartition(now task.Instant) {
	part := ledger.Partition{Topic: ShareTopic, Index: int32(len(q.partitions))}
	l := &sharePartition{Partition: part, name: part.String()}
	q.partitions = append(q.partitions, l)
	if !q.StartsAtLatest || q.groupStarted {
		q.History.Events = append(q.History.Events, shareEvent{Kind: linearizability.ShareReset, Time: int64(now), Partition: l.name})
	}
}

type shareEvent = linearizability.ShareEvent

// observe adds an event that c observes now to the history, and reports the anomalies that it
// reveals.
func (q *ShareGroupModel) observe(c *Client, e shareEvent) {
	e.Time = int64(c.Now())
	q.History.Events = append(q.History.Events, e)
	for _, f := range q.checker.Check() {
		about := violation.RecordSubject(f.Partition, f.Offset)
		c.Hooks().Violate(f.Anomaly.String(), c.Hooks().Subjects.About(about, f.Partition+": "+f.Detail))
	}
}

// RecordLoss records that the topic or its share state may have lost what was written since the given
// time.
func (q *ShareGroupModel) RecordLoss(since, now task.Instant) {
	for _, l := range q.partitions {
		q.History.Events = append(q.History.Events, shareEvent{Kind: linearizability.ShareLoss, Time: int64(now), Partition: l.name, Call: int64(since)})
	}
}

// observeDrained records that the group has passed all records of the log.
func (q *ShareGroupModel) observeDrained(c *Client, l *sharePartition, log []linearizability.CommittedRead) {
	if len(log) > 0 {
		c.Hooks().CountCheck(linearizability.QueueLost.String(), q.checker.DetectsLoss(l.name))
	}
	for len(log) > 0 {
		n := 1
		for n < len(log) && log[n].Offset == log[0].Offset+int64(n) {
			n++
		}
		q.observe(c, shareEvent{Kind: linearizability.ShareDrained, Partition: l.name, Offset: log[0].Offset, Count: int32(n)})
		log = log[n:]
	}
}

// observeReset records an offset reset. The group must process every record again.
func (q *ShareGroupModel) observeReset(c *Client) {
	q.resets++
	for _, l := range q.partitions {
		q.observe(c, shareEvent{Kind: linearizability.ShareReset, Partition: l.name})
		for range q.activeConsumers { // each departed consumer may have had a fetch in flight
			q.observe(c, shareEvent{Kind: linearizability.ShareNoResponse, Partition: l.name})
		}
	}
}

// delivery is a record that a consumer has acquired.
type delivery struct {
	partition *sharePartition
	offset    int64
	session   *shareSession
}

// event returns an event of the given kind about the delivery.
func (g *delivery) event(kind linearizability.ShareEventKind) shareEvent {
	return shareEvent{Kind: kind, Session: g.session.number, Partition: g.partition.name, Offset: g.offset}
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
