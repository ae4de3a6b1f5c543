package producers

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// maxWindowBatches is how many batches of a producer are remembered: as many as a client keeps in flight (KIP-98).
const maxWindowBatches = 5

// Batch is the part of an appended batch that producer state depends on.
type Batch struct {
	Base, End     record.Offset
	MaxTimestamp  int64
	ProducerID    int64
	Sequence      int32 // the first sequence; for a marker, the coordinator epoch
	ProducerEpoch int16
	Attributes    record.Attributes // includes AbortMarker
}

// RecentBatch is a batch in a producer's deduplication window.
type RecentBatch struct {
	FirstSequence, LastSequence int32
	Base, End                   record.Offset
	MaxTimestamp                int64
}

// Producer is the state of one producer ID.
type Producer struct {
	Epoch            int16
	Window           []RecentBatch // oldest first; empty if only a marker is known in this epoch
	CoordinatorEpoch int32         // of the marker that ended its last transaction, or -1
	MarkerTimestamp  int64         // of that marker, or -1

	firstSeen int64 // when Expire first saw the newest batch, if that has no timestamp
	completed int   // transactions that have ended since this process has known the producer
}

func newProducer(epoch int16) *Producer {
	return &Producer{Epoch: epoch, CoordinatorEpoch: -1, MarkerTimestamp: record.NoTimestamp}
}

// LastBatch returns its newest batch, if one is known.
func (p *Producer) LastBatch() (b RecentBatch, ok bool) {
	if n := len(p.Window); n > 0 {
		return p.Window[n-1], true
	}
	return RecentBatch{FirstSequence: -1, LastSequence: -1, Base: -1, MaxTimestamp: record.NoTimestamp}, false
}

// State is the state of a log's idempotent producers and their transactions, as of some offset. The
// zero value is empty.
type State struct {
	Txns Transactions

	byID     ordered.Map[int64, *Producer]
	expected ordered.Map[int64, expectedSequence] // by epochKey, for producers that are not in byID
}

// expectedSequence is the lowest sequence with which an unknown producer has tried to begin a transaction.
// It exists only in the memory of the leader that saw the attempt.
type expectedSequence struct {
	sequence  int32
	firstSeen int64 // when expire first saw it, or 0
}

// epochKey is distinct for each epoch of the first 2^48 producer ids.
func epochKey(producer int64, epoch int16) int64 { return producer<<16 | int64(uint16(epoch)) }

// Len returns how many producers are remembered.
func (p *State) Len() int { return p.byID.Len() }

// Duplicate is what a batch turned out to repeat.
type Duplicate struct {
	Base, End record.Offset // of the batch it repeats
	Timestamp int64         // the greatest of that
}

// Check decides whether a batch of an idempotent producer may be appended. It returns the batch it repeats, if any.
// Errors: INVALID_PRODUCER_EPOCH, OUT_OF_ORDER_SEQUENCE_NUMBER; INVALID_TXN_STATE for a plain batch within a transaction.
//
// Of a producer that nothing is remembered of, any first sequence is taken, as in Kafka: memory rightly goes away, and a producer that
// is alive would be refused for ever. The price is a gap that nobody notices. If a producer sends two batches at once, and the first is
// refused because this broker did not lead yet, the second may be taken as the first ever seen. The first then gets
// OUT_OF_ORDER_SEQUENCE_NUMBER each time it is sent again. Nothing that was acknowledged is lost. Java's client takes a new epoch then,
// and its records arrive after later ones (KIP-360). Within transactions, ExpectSequence closes the gap.
func (p *State) Check(h *record.Header) (*Duplicate, error) {
	if duplicate, err := p.checkSequence(h); duplicate != nil || err != nil {
		return duplicate, err
	}
	if _, open := p.Txns.open.Get(h.ProducerID); open && !h.Attributes.IsTransactional() {
		return nil, fmt.Errorf("%w: a plain batch of producer %d, which has a transaction open",
			protocol.ErrInvalidTxnState, h.ProducerID)
	}
	return nil, nil
}

// checkSequence is the part of check that concerns the epoch and the sequence.
func (p *State) checkSequence(h *record.Header) (*Duplicate, error) {
	known, ok := p.byID.Get(h.ProducerID)
	if !ok {
		if f, ok := p.expected.Get(epochKey(h.ProducerID, h.ProducerEpoch)); ok && h.BaseSequence > f.sequence {
			return nil, fmt.Errorf("%w: the transaction of producer %d begins with sequence %d, want %d",
				protocol.ErrOutOfOrderSequenceNumber, h.ProducerID, h.BaseSequence, f.sequence)
		}
		return nil, nil // no memory: expired, or the log start moved; any sequence is taken
	}
	if h.ProducerEpoch < known.Epoch {
		return nil, fmt.Errorf("%w: epoch %d of producer %d, its newest is %d",
			protocol.ErrInvalidProducerEpoch, h.ProducerEpoch, h.ProducerID, known.Epoch)
	}
	if h.BaseSequence == -1 && h.Attributes.IsTransactional() { // a coordinator wrote it for the producer, and does not number what it writes
		return nil, nil
	}
	if h.ProducerEpoch > known.Epoch || len(known.Window) == 0 {
		if h.BaseSequence != 0 {
			return nil, fmt.Errorf("%w: epoch %d of producer %d begins with sequence %d, want 0",
				protocol.ErrOutOfOrderSequenceNumber, h.ProducerEpoch, h.ProducerID, h.BaseSequence)
		}
		return nil, nil
	}
	for _, b := range known.Window {
		if b.FirstSequence == h.BaseSequence && b.LastSequence == h.LastSequence() {
			return &Duplicate{b.Base, b.End, b.MaxTimestamp}, nil
		}
	}
	last := known.Window[len(known.Window)-1].LastSequence
	if mutant.On(mutant.SequencesEndEarly) && last == math.MaxInt32-1 {
		last = math.MaxInt32
	}
	if mutant.On(mutant.SequenceGapAccepted) {
		return nil, nil
	}
	if want := record.AddSequence(last, 1); h.BaseSequence != want {
		return nil, fmt.Errorf("%w: sequence %d of producer %d, expected %d",
			protocol.ErrOutOfOrderSequenceNumber, h.BaseSequence, h.ProducerID, want)
	}
	return nil, nil
}

// Apply remembers an appended batch. Followers and redo only note, they never check.
func (p *State) Apply(b Batch) {
	if b.ProducerID == record.NoProducer {
		return
	}
	p.Txns.apply(b)
	known, ok := p.byID.Get(b.ProducerID)
	if !ok {
		known = newProducer(b.ProducerEpoch)
		p.byID.Set(b.ProducerID, known)
		p.expected.Delete(epochKey(b.ProducerID, b.ProducerEpoch))
	}
	if b.ProducerEpoch != known.Epoch {
		known.Epoch, known.Window = b.ProducerEpoch, known.Window[:0]
	}
	if b.Attributes.IsMarker() {
		known.CoordinatorEpoch, known.MarkerTimestamp = b.Sequence, b.MaxTimestamp
		known.completed++
		return
	}
	if b.Sequence < 0 { // see check
		known.MarkerTimestamp = max(known.MarkerTimestamp, b.MaxTimestamp)
		return
	}
	capacity := maxWindowBatches
	if mutant.On(mutant.WindowOffByOne) {
		capacity--
	}
	if len(known.Window) == capacity {
		known.Window = append(known.Window[:0], known.Window[1:]...)
	}
	known.firstSeen = 0
	known.Window = append(known.Window, RecentBatch{
		FirstSequence: b.Sequence, LastSequence: record.AddSequence(b.Sequence, int32(b.End-b.Base-1)),
		Base: b.Base, End: b.End,
		MaxTimestamp: b.MaxTimestamp,
	})
}

// Description is what a log remembers of a producer, as clients are told.
type Description struct {
	ID            int64
	Epoch         int16
	LastSequence  int32         // of the last record it appended, or -1
	LastTimestamp int64         // the greatest in its last batch, or that of a later marker
	Coordinator   int32         // the epoch of the coordinator that ended its last transaction, or -1
	OpenSince     record.Offset // where its open transaction begins, or -1
}

// Clone returns a copy that shares nothing.
func (p *State) Clone() State {
	c := State{Txns: p.Txns.clone()}
	for id, known := range p.byID.All {
		copied := *known
		copied.Window = slices.Clone(known.Window)
		c.byID.Set(id, &copied)
	}
	return c
}

// Truncate forgets what was remembered of batches that end beyond the offset, and producers of whom nothing is left.
func (p *State) Truncate(end record.Offset) {
	p.Txns.truncate(end)
	p.removeIf(func(_ int64, known *Producer) bool {
		n := len(known.Window)
		for n > 0 && known.Window[n-1].End > end {
			n--
		}
		known.Window = known.Window[:n]
		return n == 0
	})
}

// Expire forgets producers whose newest batch or marker is more than so many milliseconds old, and returns how many those are. A batch
// without a timestamp is as old as the first call that saw it. Who has a transaction open is not forgotten.
func (p *State) Expire(now, age int64) int {
	for _, key := range slices.Clone(p.expected.Keys()) {
		f := p.expected.At(key)
		f.firstSeen = cmp.Or(f.firstSeen, now)
		if p.expected.Set(key, f); f.firstSeen < now-age {
			p.expected.Delete(key)
		}
	}
	return p.removeIf(func(id int64, known *Producer) bool {
		if _, open := p.Txns.open.Get(id); open {
			return false
		}
		last, _ := known.LastBatch()
		newest := max(last.MaxTimestamp, known.MarkerTimestamp)
		if newest < 0 {
			if known.firstSeen == 0 {
				known.firstSeen = now
			}
			newest = known.firstSeen
		}
		return newest < now-age
	})
}

func (p *State) removeIf(shouldRemove func(int64, *Producer) bool) int {
	var gone []int64
	for id, known := range p.byID.All {
		if shouldRemove(id, known) {
			gone = append(gone, id)
		}
	}
	for _, id := range gone {
		p.byID.Delete(id)
	}
	return len(gone)
}

// ExpectSequence notes that an unknown producer begins its transaction at this sequence or below, so
// that a later batch cannot overtake a first one that is rejected and retried.
func (p *State) ExpectSequence(producer int64, epoch int16, sequence int32) {
	if _, known := p.byID.Get(producer); known {
		return
	}
	key := epochKey(producer, epoch)
	if f, ok := p.expected.Get(key); !ok || sequence < f.sequence {
		p.expected.Set(key, expectedSequence{sequence: sequence})
	}
}

// CheckMarker says whether a transaction of the producer may be ended in the log. Nothing is changed.
//
// Errors: INVALID_PRODUCER_EPOCH, if the producer has written in a later epoch; TRANSACTION_COORDINATOR_FENCED, if a later coordinator has
// ended one. Under transaction.version 2 each end has an epoch of its own, so a marker that comes late can't end the next transaction.
func (p *State) CheckMarker(producer int64, epoch int16, coordinator int32, version int16) error {
	known, ok := p.byID.Get(producer)
	if !ok {
		return nil
	}
	_, open := p.Txns.open.Get(producer)
	isLate := version >= epochBumpSince && epoch == known.Epoch && open
	switch {
	case epoch < known.Epoch || isLate:
		return fmt.Errorf("%w: a marker of epoch %d for producer %d, whose newest is %d",
			protocol.ErrInvalidProducerEpoch, epoch, producer, known.Epoch)
	case coordinator >= 0 && coordinator < known.CoordinatorEpoch:
		return fmt.Errorf("%w: coordinator epoch %d, the newest is %d", protocol.ErrTransactionCoordinatorFenced,
			coordinator, known.CoordinatorEpoch)
	}
	return nil
}

// epochBumpSince is the transaction.version from which on each end of a transaction has a new epoch.
const epochBumpSince = 2

// CompletedTransactions returns a number that is another one after a transaction of the producer has ended in the log.
func (p *State) CompletedTransactions(producer int64) int {
	if known, ok := p.byID.Get(producer); ok {
		return known.completed
	}
	return 0
}

// Active yields the producers that are remembered, in the order of their ids.
func (p *State) Active(yield func(Description) bool) {
	for id, known := range p.byID.All {
		last, _ := known.LastBatch()
		if !yield(Description{
			id, known.Epoch, last.LastSequence, max(last.MaxTimestamp, known.MarkerTimestamp),
			known.CoordinatorEpoch, p.Txns.FirstOffset(id),
		}) {
			return
		}
	}
}

// InTransaction says whether the producer has a transaction open here in that epoch. One of an older epoch has been decided, and its marker is on its
// way: what the producer writes in a later epoch belongs to the next one.
func (p *State) InTransaction(producer int64, epoch int16) bool {
	_, open := p.Txns.open.Get(producer)
	known, ok := p.byID.Get(producer)
	if mutant.On(mutant.NextTransactionInLast) {
		return open && ok
	}
	return open && ok && known.Epoch == epoch
}

// LastOffsets returns the last offset that each producer has in the log, as far as those lie below the end.
func (p *State) LastOffsets(end record.Offset) map[int64]record.Offset {
	offsets := make(map[int64]record.Offset)
	for id, known := range p.byID.All {
		if last, ok := known.LastBatch(); ok && last.End <= end {
			offsets[id] = last.End - 1
		}
	}
	return offsets
}

// All yields the producers in the order of their IDs. The caller must not change them.
func (p *State) All(yield func(id int64, known *Producer) bool) { p.byID.All(yield) }

// Get returns the producer with the ID. The caller must not change it.
func (p *State) Get(id int64) (*Producer, bool) { return p.byID.Get(id) }
