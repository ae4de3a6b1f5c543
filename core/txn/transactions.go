package txn

import (
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// Host is where transactions live. What Append, Answer and Committed are told during a call belongs to one decision: the records are
// appended together, and the answers leave when they are committed.
type Host interface {
	Now() task.Instant
	Wall() env.Timestamp
	// At has decide called as a decision of its own.
	At(when task.Instant, decide func()) *task.Timer
	// Append adds a record. A nil value removes the key.
	Append(key, value []byte)
	// Respond has f called when the decision is committed, or with an error when that is not known.
	Respond(f func(error))
	// OnCommit has f called when the decision is committed, however long that takes. If this broker stops leading before, it is not called.
	OnCommit(f func())
}

// Options are what transactions need besides their host.
type Options struct {
	MaxTimeout time.Duration // transaction.max.timeout.ms
	Expiration time.Duration // transactional.id.expiration.ms
	// ExpirationInterval is transaction.remove.expired.transaction.cleanup.interval.ms.
	ExpirationInterval time.Duration
	// MaxPartitionsBytes bounds what the names and numbers of one transaction's partitions take: its record has to fit into one batch.
	MaxPartitionsBytes int
	// Version returns the finalised transaction.version.
	Version func() int16
	// WriteMarkers has the end written to all partitions of a transaction, and calls done when all have it.
	WriteMarkers func(Marker, func())
}

// Marker is how a transaction ended, as markers say it.
type Marker struct {
	Producer  int64
	Epoch     int16
	Committed bool
	Version   int16 // of the client's protocol
	Topics    []protocol.AddPartitionsToTxnTopic
}

// state is where a transaction is. The numbers are those of Kafka's records.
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

// isPrepared says whether it is decided how the transaction ends, and some partitions may not know it yet.
func (s state) isPrepared() bool { return s == prepareCommit || s == prepareAbort }

const (
	noProducer = int64(-1)
	noEpoch    = int16(-1)
	// maxProducerEpoch is the last epoch that a producer gets. One more is left for the coordinator, to fence it.
	maxProducerEpoch = int16(1<<15 - 2)
)

// transaction is what a transactional id stands for.
type transaction struct {
	id                 string
	producerID         int64
	previousProducerID int64 // the producer id before this one
	nextProducerID     int64 // the one that follows when the transaction has ended, since epochs have run out
	epoch              int16
	lastEpoch          int16 // the previous epoch, if its producer may still retry with it
	timeout            time.Duration
	state              state
	topics             ordered.Map[string, []int32] // ascending partitions
	startTimestamp     int64                        // by the wall clock, in milliseconds; -1: it has not begun
	updateTimestamp    int64
	clientVersion      int16 // of the client's protocol

	transitions int // so far: what was begun before one does not count after it
	timer       *task.Timer
}

// Transactions is the transactions of one partition of __transaction_state.
type Transactions struct {
	host    Host
	options Options
	byID    ordered.Map[string, *transaction]
	ages    env.RetentionClock
}

// New returns the transactions of an empty log.
func New(host Host, o Options) *Transactions { return &Transactions{host: host, options: o} }

// recordOverheadBytes is more than what a record takes besides the names in it.
const recordOverheadBytes = 4 << 10

// MaxDecisionBytes bounds what one decision appends besides what its request brings along: the record of a transaction with all its partitions.
func (s *Transactions) MaxDecisionBytes() int {
	return recordOverheadBytes + s.options.MaxPartitionsBytes
}

// Resigned has nothing to do: nobody waits here for a later decision.
func (s *Transactions) Resigned(error) {}

// Loaded resumes the transactions of the log. An ongoing one gets the rest of its timeout, and the
// markers of a prepared one are sent once its record is known to be committed.
func (s *Transactions) Loaded() {
	for _, t := range s.byID.All {
		switch {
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

// transitionTo writes down what the transaction has become. Its time runs from when it begins.
func (s *Transactions) transitionTo(t *transaction, to state) {
	staysOngoing := t.state == ongoing && to == ongoing
	t.state, t.updateTimestamp = to, int64(s.host.Wall())
	s.appendRecord(t)
	if staysOngoing {
		if mutant.On(mutant.TransactionWithoutEnd) {
			t.transitions++
		}
		return
	}
	t.transitions++
	t.timer.Stop()
	if to == ongoing {
		s.startTimeout(t, t.timeout)
	}
}

// remainingTimeout returns the rest of the timeout by the recorded start. The start may come from another
// broker's clock, so the result never exceeds the whole timeout.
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

// fenceAndAbort aborts the transaction in a new epoch, so that its producer can neither write to it nor commit
// it. Under transaction.version 2 the abort counts as the producer's own (KIP-890): an EndTxn that
// aborts or an InitProducerId with the previous epoch is a retry, and returns the new epoch.
func (s *Transactions) fenceAndAbort(t *transaction) {
	t.lastEpoch, t.clientVersion = noEpoch, 0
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
	s.transitionTo(t, prepareAbort)
	s.sendMarkers(t)
}

// sendMarkers has the markers go out when the decision that is being made is committed, and completes the transaction when all are written.
func (s *Transactions) sendMarkers(t *transaction) {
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

// hasPartition says whether the partition is in the transaction.
func (t *transaction) hasPartition(topic string, partition int32) bool {
	_, found := slices.BinarySearch(t.topics.At(topic), partition)
	return found
}

// addPartition puts a partition into the transaction.
func (t *transaction) addPartition(topic string, partition int32) {
	all := t.topics.At(topic)
	if i, found := slices.BinarySearch(all, partition); !found {
		t.topics.Set(topic, slices.Insert(all, i, partition))
	}
}

func (s *Transactions) appendRecord(t *transaction) {
	key, err := protocol.AppendKey(nil, &protocol.TransactionLogKey{TransactionalId: t.id})
	assert.That(err == nil, "a key can be encoded")
	version := min(s.options.Version(), 1)
	value, err := protocol.AppendVersioned(nil, t.toRecord(version), version)
	assert.That(err == nil, "a value can be encoded")
	s.host.Append(key, value)
}
