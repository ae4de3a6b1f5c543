package txn

import (
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/internal/clientstate"
	"barnabas/core/internal/txnfence"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// Host is the coordinator runtime that Transactions runs on. All calls to Append, Respond and
// OnCommit during one call into Transactions form one decision: the records are appended
// atomically, and the responses are sent when they are committed.
type Host interface {
	env.ExpiryHost
	// At schedules decide to run as a separate decision.
	At(when task.Instant, decide func()) *task.Timer
	// Append adds a record to the decision. A nil value is a tombstone.
	Append(key, value []byte)
	// Respond calls f when the decision is committed, or with an error if the outcome is unknown.
	Respond(f func(error))
	// OnCommit calls f when the decision is committed, without a timeout. If this broker loses
	// leadership first, f is not called.
	OnCommit(f func())
}

// Options holds the configuration and dependencies of Transactions.
type Options struct {
	MaxTimeout time.Duration // transaction.max.timeout.ms
	Expiration time.Duration // transactional.id.expiration.ms
	// ExpirationInterval is transaction.remove.expired.transaction.cleanup.interval.ms.
	ExpirationInterval time.Duration
	// MaxPartitionsBytes limits the encoded size of one transaction's partitions, because its
	// record must fit into one batch.
	MaxPartitionsBytes int
	// Version returns the finalized transaction.version.
	Version func() int16
	// FirstProducerID, if not nil, returns the lowest producer ID of the cluster's current history.
	FirstProducerID func() int64
	// WriteMarkers writes the marker to all partitions of a transaction, and then calls the
	// function.
	WriteMarkers func(Marker, func())
	Budget       *clientstate.Budget // the broker's memory for client state; may be nil
}

// Marker describes the markers that end a transaction.
type Marker struct {
	Producer  int64
	Epoch     int16
	Committed bool
	Version   int16 // the transaction version of the client
	Topics    []protocol.AddPartitionsToTxnTopic
}

// state is the state of a transaction. The values are those of Kafka's records.
type state int8

const (
	empty state = iota
	ongoing
	prepareCommit
	prepareAbort
	completeCommit
	completeAbort
)

func (s state) String() string {
	return [...]string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"}[s]
}

// isPrepared reports whether the outcome is decided, but some markers may not be written yet.
func (s state) isPrepared() bool { return s == prepareCommit || s == prepareAbort }

// canBecome reports whether a transition is legal. Above all, a decided outcome never changes.
func (s state) canBecome(to state) bool {
	switch to {
	case empty:
		return s != ongoing && !s.isPrepared()
	case ongoing, prepareAbort:
		return !s.isPrepared()
	case prepareCommit:
		return s == ongoing
	case completeCommit:
		return s == prepareCommit || s == to
	case completeAbort:
		return s == prepareAbort || s == to
	}
	return s == to
}

const (
	noProducer = int64(-1)
	noEpoch    = int16(-1)
	// maxProducerEpoch is the highest epoch that a producer gets. The next one is reserved for
	// fencing it.
	maxProducerEpoch = int16(1<<15 - 2)
)

// transaction is the state of a transactional ID.
type transaction struct {
	id                 string
	producerID         int64
	previousProducerID int64
	nextProducerID     int64 // takes over when this transaction ends, if the producer epochs are exhausted
	epoch              int16
	lastEpoch          int16 // the previous epoch, if its producer may still retry with it
	timeout            time.Duration
	state              state
	topics             ordered.Map[string, []int32] // topic → sorted partitions
	startTimestamp     int64                        // wall-clock time in milliseconds; -1 if not started
	updateTimestamp    int64
	clientVersion      int16 // the transaction version of the client

	transitions int // counts state transitions, to invalidate callbacks from earlier states
	timer       *task.Timer
	fence       txnfence.Fence

	measuredBytes int
}

// Transactions is the transaction coordinator for one partition of __transaction_state.
type Transactions struct {
	host    Host
	options Options
	byID    ordered.Map[string, *transaction]
	ages    env.RetentionClock

	memoryBytes   int64 // the sum of the transactions' measuredBytes
	releaseBudget func()
}

// New returns the state for an empty log.
func New(host Host, o Options) *Transactions {
	s := &Transactions{host: host, options: o}
	s.releaseBudget = o.Budget.Register(clientstate.TransactionalIDs, func() int64 { return s.memoryBytes })
	return s
}

// recordOverheadBytes is an upper bound on the size of a record without its names.
const recordOverheadBytes = 4 << 10

// MaxDecisionBytes returns an upper bound on what one decision appends in addition to the data of
// its request: a transaction's record with all its partitions.
func (s *Transactions) MaxDecisionBytes() int {
	return recordOverheadBytes + s.options.MaxPartitionsBytes
}

// Resigned releases the memory budget. No request waits for a later decision.
func (s *Transactions) Resigned(error) { s.releaseBudget() }

// Loaded resumes the transactions of the log. An ongoing one gets the rest of its timeout, and the
// markers of a prepared one are sent once its record is known to be committed.
func (s *Transactions) Loaded() {
	s.options.Budget.Loaded()
	for _, t := range s.byID.All {
		if t.state != empty { // otherwise its producer epoch has had no transaction
			t.fence.SuspectAll(t.epoch, s.host.Now())
		}
		switch {
		case t.state == ongoing && s.isOfOldHistory(t.producerID):
			s.startTimeout(t, 0)
		case t.state == ongoing:
			s.startTimeout(t, t.remainingTimeout(s.host.Wall()))
		case t.state.isPrepared():
			if mutant.On(mutant.DecisionForgotten) {
				continue
			}
			s.sendMarkers(t)
		}
	}
	s.ages.Begin(s.host.Now(), s.host.Wall())
	s.scheduleExpiry()
}

// transitionTo changes the transaction's state and writes its record. The timeout starts when the
// transaction becomes ongoing.
func (s *Transactions) transitionTo(t *transaction, to state) {
	if !t.state.canBecome(to) {
		assert.Failf("transactional ID %.100q: state %v must not become %v", t.id, t.state, to)
	}
	staysOngoing := t.state == ongoing && to == ongoing
	t.state, t.updateTimestamp = to, int64(s.host.Wall())
	s.appendRecord(t)
	s.measure(t)
	if staysOngoing {
		if mutant.On(mutant.TransactionWithoutEnd) {
			t.transitions++
		}
		return
	}
	t.transitions++
	t.timer.Stop()
	t.timer = nil
	if to == ongoing {
		s.startTimeout(t, t.timeout)
	}
}

// remainingTimeout returns the time left according to the recorded start. The start may come from
// another broker's clock, so the result is capped at the full timeout.
func (t *transaction) remainingTimeout(wall env.Timestamp) time.Duration {
	elapsed := int64(wall) - t.startTimestamp - 1 // both times are truncated to milliseconds
	return t.timeout - time.Duration(min(max(elapsed, 0), t.timeout.Milliseconds()))*time.Millisecond
}

// startTimeout aborts the transaction if it is still ongoing after the delay.
func (s *Transactions) startTimeout(t *transaction, delay time.Duration) {
	t.timer.Stop()
	changes := t.transitions
	t.timer = s.host.At(s.host.Now().Add(delay), func() {
		if t.transitions == changes && s.byID.At(t.id) == t {
			s.fenceAndAbort(t)
		}
	})
}

// fenceAndAbort aborts the transaction in a new epoch, so that its producer can neither write to it
// nor commit it. Under transaction.version 2 the abort counts as the producer's own (KIP-890): an
// EndTxn that aborts or an InitProducerId with the previous epoch is a retry, and returns the new
// epoch.
func (s *Transactions) fenceAndAbort(t *transaction) {
	assert.Equal(t.state, ongoing, t.id, "only an ongoing transaction is aborted by its coordinator")
	t.lastEpoch, t.clientVersion = noEpoch, 0
	fenced := min(t.epoch, maxProducerEpoch) // no producer gets a higher epoch
	canBump := t.epoch <= maxProducerEpoch
	if mutant.On(mutant.EpochKeptAtTimeout) {
		canBump = false
	}
	if canBump {
		if s.options.Version() >= epochBumpVersion {
			t.lastEpoch, t.clientVersion = t.epoch, epochBumpVersion
		}
		t.epoch++
	}
	assert.AtLeast(t.epoch, fenced+1, t.id, "an abort by the coordinator must fence the producer")
	s.transitionTo(t, prepareAbort)
	s.sendMarkers(t)
}

// sendMarkers sends the markers once the current decision is committed, and completes the
// transaction when all are written.
func (s *Transactions) sendMarkers(t *transaction) {
	if !t.state.isPrepared() {
		assert.Failf("transactional ID %.100q: markers require a decided outcome, but the state is %v", t.id, t.state)
	}
	end := Marker{
		Producer: t.producerID, Epoch: t.epoch, Committed: t.state == prepareCommit, Version: t.clientVersion, Topics: t.partitions(),
	}
	changes := t.transitions
	s.host.OnCommit(func() {
		s.options.WriteMarkers(end, func() {
			s.host.At(s.host.Now(), func() {
				if t.transitions == changes && s.byID.At(t.id) == t {
					s.complete(t)
				}
			})
		})
	})
}

func (s *Transactions) complete(t *transaction) {
	to := completeAbort
	if t.state == prepareCommit {
		to = completeCommit
	}
	if t.nextProducerID != noProducer {
		t.previousProducerID, t.producerID, t.nextProducerID, t.epoch = t.producerID, t.nextProducerID, noProducer, 0
	}
	t.topics = ordered.Map[string, []int32]{}
	s.transitionTo(t, to)
}

// partitions lists the partitions of the transaction.
func (t *transaction) partitions() (all []protocol.AddPartitionsToTxnTopic) {
	for name, partitions := range t.topics.All {
		all = append(all, protocol.AddPartitionsToTxnTopic{Name: name, Partitions: slices.Clone(partitions)})
	}
	return all
}

// hasPartition reports whether the partition is in the transaction.
func (t *transaction) hasPartition(topic string, partition int32) bool {
	_, found := slices.BinarySearch(t.topics.At(topic), partition)
	return found
}

func (t *transaction) addPartition(topic string, partition int32) {
	all := t.topics.At(topic)
	if i, found := slices.BinarySearch(all, partition); !found {
		t.topics.Set(topic, slices.Insert(all, i, partition))
	}
}

func (s *Transactions) appendRecord(t *transaction) {
	key, err := protocol.AppendKey(nil, &protocol.TransactionLogKey{TransactionalId: t.id})
	assert.That(err == nil, "encoding a record key must not fail")
	version := min(s.options.Version(), 1)
	value, err := protocol.AppendVersioned(nil, t.toRecord(version), version)
	assert.That(err == nil, "encoding a record value must not fail")
	s.host.Append(key, value)
}
