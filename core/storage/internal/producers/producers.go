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

// maxWindowBatches is the number of batches kept per producer for duplicate detection. It equals
// the client's limit on in-flight requests (KIP-98).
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
	Window           []RecentBatch // oldest first; empty if only a marker is known in this producer epoch
	CoordinatorEpoch int32         // coordinator epoch of the marker that ended the last transaction, or -1
	MarkerTimestamp  int64         // timestamp of the marker that ended the last transaction, or -1

	firstSeen int64 // when Expire first saw the newest batch, if that has no timestamp
	completed int   // transactions that have ended since this process has known the producer
}

func newProducer(epoch int16) *Producer {
	return &Producer{Epoch: epoch, CoordinatorEpoch: -1, MarkerTimestamp: record.NoTimestamp}
}

// LastBatch returns the producer's newest batch, if one is known.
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

// expectedSequence is the lowest sequence with which an unknown producer has tried to begin a
// transaction. It exists only in the memory of the leader that saw the attempt.
type expectedSequence struct {
	sequence  int32
	firstSeen int64 // when Expire first saw it, or 0
}

// epochKey is distinct for each epoch of the first 2^48 producer IDs.
func epochKey(producer int64, epoch int16) int64 { return producer<<16 | int64(uint16(epoch)) }

// Len returns the number of known producers.
func (p *State) Len() int { return p.byID.Len() }

// Duplicate describes the original of a duplicate batch.
type Duplicate struct {
	Base, End record.Offset // offsets of the original batch
	Timestamp int64         // max timestamp of the original batch
}

// Check validates a batch of an idempotent producer. If the batch is a duplicate, Check returns the
// original. Errors: INVALID_PRODUCER_EPOCH, OUT_OF_ORDER_SEQUENCE_NUMBER, or INVALID_TXN_STATE for
// a non-transactional batch during a transaction.
//
// As in Kafka, an unknown producer may start at any sequence. Producer state legitimately expires,
// and a live producer would otherwise be rejected forever. The cost is an undetected gap: if a
// producer has two batches in flight and the first is rejected because this broker is not yet the
// leader, the second may be accepted as its first. Every retry of the first then gets
// OUT_OF_ORDER_SEQUENCE_NUMBER. No acknowledged record is lost. The Java client bumps its epoch,
// and those records arrive after later ones (KIP-360). For transactions, ExpectSequence closes the
// gap.
func (p *State) Check(h *record.Header) (*Duplicate, error) {
	if duplicate, err := p.checkSequence(h); duplicate != nil || err != nil {
		return duplicate, err
	}
	if _, open := p.Txns.open.Get(h.ProducerID); open && !h.Attributes.IsTransactional() {
		return nil, fmt.Errorf("%w: non-transactional batch from producer %d, which has an open transaction",
			protocol.ErrInvalidTxnState, h.ProducerID)
	}
	return nil, nil
}

// checkSequence is the part of Check that validates the producer epoch and the sequence.
func (p *State) checkSequence(h *record.Header) (*Duplicate, error) {
	known, ok := p.byID.Get(h.ProducerID)
	if !ok {
		if f, ok := p.expected.Get(epochKey(h.ProducerID, h.ProducerEpoch)); ok && h.BaseSequence > f.sequence {
			return nil, fmt.Errorf("%w: the transaction of producer %d starts at sequence %d, want %d",
				protocol.ErrOutOfOrderSequenceNumber, h.ProducerID, h.BaseSequence, f.sequence)
		}
		return nil, nil // unknown producer (expired, or below the log start offset): accept any sequence
	}
	if h.ProducerEpoch < known.Epoch {
		return nil, fmt.Errorf("%w: epoch %d of producer %d is older than its current epoch %d",
			protocol.ErrInvalidProducerEpoch, h.ProducerEpoch, h.ProducerID, known.Epoch)
	}
	// a coordinator wrote the batch on the producer's behalf, without a sequence
	if h.BaseSequence == -1 && h.Attributes.IsTransactional() {
		return nil, nil
	}
	if h.ProducerEpoch > known.Epoch || len(known.Window) == 0 {
		if h.BaseSequence != 0 {
			return nil, fmt.Errorf("%w: epoch %d of producer %d starts at sequence %d, want 0",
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

// Apply records an appended batch. Followers and replay call it without Check.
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
	if b.Sequence < 0 { // the batch has no sequence number; see checkSequence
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

// Description is a producer's state as reported by DescribeProducers.
type Description struct {
	ID            int64
	Epoch         int16
	LastSequence  int32         // sequence of its last record, or -1
	LastTimestamp int64         // max timestamp of its last batch, or of a later marker
	Coordinator   int32         // epoch of the coordinator that ended its last transaction, or -1
	OpenSince     record.Offset // first offset of its open transaction, or -1
}

// Clone returns a deep copy.
func (p *State) Clone() State {
	c := State{Txns: p.Txns.clone()}
	for id, known := range p.byID.All {
		copied := *known
		copied.Window = slices.Clone(known.Window)
		c.byID.Set(id, &copied)
	}
	return c
}

// Truncate removes the batches that end beyond the offset, and the producers that have no state
// left.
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

// Expire removes the producers whose newest batch or marker is older than the given number of
// milliseconds, and returns their number. A batch without a timestamp ages from the first call that
// saw it. Producers with an open transaction never expire.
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

// ExpectSequence records that an unknown producer starts its transaction at or below this sequence,
// so that a later batch cannot overtake a first batch that is rejected and retried.
func (p *State) ExpectSequence(producer int64, epoch int16, sequence int32) {
	if _, known := p.byID.Get(producer); known {
		return
	}
	key := epochKey(producer, epoch)
	if f, ok := p.expected.Get(key); !ok || sequence < f.sequence {
		p.expected.Set(key, expectedSequence{sequence: sequence})
	}
}

// CheckMarker validates a transaction marker for the producer without changing any state.
//
// It returns INVALID_PRODUCER_EPOCH if the producer has written in a later epoch, and
// TRANSACTION_COORDINATOR_FENCED if a later coordinator has written a marker. Under
// transaction.version 2 every marker bumps the epoch, so a delayed marker cannot end the next
// transaction.
func (p *State) CheckMarker(producer int64, epoch int16, coordinator int32, version int16) error {
	known, ok := p.byID.Get(producer)
	if !ok {
		return nil
	}
	_, open := p.Txns.open.Get(producer)
	isLate := version >= epochBumpSince && epoch == known.Epoch && open
	if mutant.On(mutant.LateMarkersTaken) {
		isLate = false
	}
	switch {
	case epoch < known.Epoch || isLate:
		return fmt.Errorf("%w: marker with epoch %d for producer %d, whose current epoch is %d",
			protocol.ErrInvalidProducerEpoch, epoch, producer, known.Epoch)
	case coordinator >= 0 && coordinator < known.CoordinatorEpoch:
		return fmt.Errorf("%w: coordinator epoch %d is older than the current epoch %d", protocol.ErrTransactionCoordinatorFenced,
			coordinator, known.CoordinatorEpoch)
	}
	return nil
}

// epochBumpSince is the first transaction.version in which every transaction ends with an epoch
// bump.
const epochBumpSince = 2

// CompletedTransactions returns a value that changes whenever one of the producer's transactions
// completes in the log.
func (p *State) CompletedTransactions(producer int64) int {
	if known, ok := p.byID.Get(producer); ok {
		return known.completed
	}
	return 0
}

// Active yields the known producers in ID order.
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

// InTransaction reports whether the producer has an open transaction in that epoch. An open
// transaction of an older epoch is already decided and only awaits its marker. Writes in a later
// epoch belong to the next transaction.
func (p *State) InTransaction(producer int64, epoch int16) bool {
	_, open := p.Txns.open.Get(producer)
	known, ok := p.byID.Get(producer)
	if mutant.On(mutant.NextTransactionInLast) {
		return open && ok
	}
	return open && ok && known.Epoch == epoch
}

// LastOffsets returns each producer's last offset, for the producers whose last offset is below
// end.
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
