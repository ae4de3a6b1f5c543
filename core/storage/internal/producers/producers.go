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

// Batch is the part of an appended batch that producer state depends on.
type Batch struct {
	Base, End     record.Offset
	MaxTimestamp  int64
	ProducerID    int64
	Sequence      int32 // the first sequence; for a marker, the coordinator epoch
	ProducerEpoch int16
	Attributes    record.Attributes // includes AbortMarker
}

// State is the state of a log's idempotent producers and their transactions, at the log end and at
// the anchor (see anchor.go). Methods refer to the log end unless they name the anchor. The zero
// value is empty.
type State struct {
	Txns       Transactions
	AnchorTxns Transactions

	anchor, ahead table
	count         int                                  // of the producers at the log end
	expected      ordered.Map[int64, expectedSequence] // by epochKey, for unknown producers
	changes       changeSet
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
func (p *State) Len() int { return p.count }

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
// and a live producer would otherwise be rejected forever. The cost is an undetected gap: a second
// batch in flight may be accepted as the producer's first (KAFKA-14359). Rule S67 and, for
// transactions, ExpectSequence prevent that where this broker has rejected the first.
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
	known, ok := p.Get(h.ProducerID)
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
	if h.ProducerEpoch > known.Epoch || known.batches == 0 {
		if h.BaseSequence != 0 {
			return nil, fmt.Errorf("%w: epoch %d of producer %d starts at sequence %d, want 0",
				protocol.ErrOutOfOrderSequenceNumber, h.ProducerEpoch, h.ProducerID, h.BaseSequence)
		}
		return nil, nil
	}
	for _, b := range known.Window() {
		if mutant.On(mutant.DuplicateRejected) {
			break
		}
		if b.FirstSequence == h.BaseSequence && b.LastSequence == h.LastSequence() {
			return &Duplicate{b.Base, b.End, b.MaxTimestamp}, nil
		}
	}
	last := known.window[known.batches-1].LastSequence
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

// Description is a producer's state as reported by DescribeProducers.
type Description struct {
	ID            int64
	Epoch         int16
	LastSequence  int32         // sequence of its last record, or -1
	LastTimestamp int64         // max timestamp of its last batch, or of a later marker
	Coordinator   int32         // epoch of the coordinator that ended its last transaction, or -1
	OpenSince     record.Offset // first offset of its open transaction, or -1
}

// Expire removes the producers that have been idle for age milliseconds at the time now. It returns
// their number, and whether the state at the anchor has changed. Producers with an open transaction
// never expire.
//
// Clients choose the timestamps of their records, so a producer ages from the first call that saw its
// newest batch or marker. That call passes its time as seen, which is at least now.
func (p *State) Expire(seen, now, age int64) (removed int, anchorChanged bool) {
	for _, key := range slices.Clone(p.expected.Keys()) {
		f := p.expected.At(key)
		f.firstSeen = cmp.Or(f.firstSeen, seen)
		if p.expected.Set(key, f); f.firstSeen < now-age {
			p.expected.Delete(key)
		}
	}
	if p.anchor.entries+p.ahead.entries == 0 {
		return 0, false
	}
	_, removed = update(p.entriesAtEnd, p.setEnd, p.Txns.unexpired(seen, now, age))
	p.count -= removed
	changed, _ := update(p.anchor.all, p.setAnchor, p.AnchorTxns.unexpired(seen, now, age))
	return removed, changed > 0
}

// unexpired returns the function that tells Expire which producers to keep.
func (t *Transactions) unexpired(seen, now, age int64) func(int64, *Producer) bool {
	return func(id int64, known *Producer) bool {
		if _, open := t.open.Get(id); open {
			return true
		}
		last, _ := known.LastBatch()
		newest := max(last.MaxTimestamp, known.MarkerTimestamp)
		if mutant.On(mutant.MarkerTimestampIgnored) && known.MarkerTimestamp > 0 {
			return max(last.MaxTimestamp, 0) >= now-age
		}
		if mutant.On(mutant.ProducersAgeByTimestamp) && newest >= 0 {
			return newest >= now-age
		}
		// A later timestamp applies in case the clock was behind at firstSeen. One in the future does
		// not, or it could keep the producer forever.
		known.firstSeen = cmp.Or(known.firstSeen, seen)
		if newest < known.firstSeen || newest > seen {
			newest = known.firstSeen
		}
		return newest >= now-age
	}
}

// ExpectSequence records that an unknown producer starts its transaction at or below this sequence,
// so that a later batch cannot overtake a first batch that is rejected and retried.
func (p *State) ExpectSequence(producer int64, epoch int16, sequence int32) {
	if p.Has(producer) {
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
	known, ok := p.Get(producer)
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
	if known, ok := p.Get(producer); ok {
		return known.completed
	}
	return 0
}

// Active yields the known producers in ID order.
func (p *State) Active(yield func(Description) bool) {
	for id, known := range p.All {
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
	known, ok := p.Get(producer)
	if mutant.On(mutant.NextTransactionInLast) {
		return open && ok
	}
	return open && ok && known.Epoch == epoch
}

// LastOffsets returns each producer's last offset, for the producers whose last offset is below
// end.
func (p *State) LastOffsets(end record.Offset) map[int64]record.Offset {
	offsets := make(map[int64]record.Offset)
	for id, known := range p.All {
		if last, ok := known.LastBatch(); ok && last.End <= end {
			offsets[id] = last.End - 1
		}
	}
	return offsets
}
