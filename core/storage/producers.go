package storage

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

// windowBatches is how many batches of a producer are remembered: as many as a client keeps in flight (KIP-98).
const windowBatches = 5

// producedBatch is one remembered batch.
type producedBatch struct {
	first, last int32 // sequences
	base        record.Offset
	end         record.Offset
	timestamp   int64 // the greatest of its records
}

// producer is what a log remembers of one producer id.
type producer struct {
	epoch       int16
	window      []producedBatch // oldest first; none if only a marker is known of this epoch
	seen        int64           // when expire first saw its newest batch, if that has no timestamp
	coordinator int32           // the epoch of the coordinator that ended its last transaction, or -1
	marked      int64           // the timestamp of that marker, or -1
	ended       int             // how many transactions of it have ended since this process knows it
}

func newProducer(epoch int16) *producer {
	return &producer{epoch: epoch, coordinator: -1, marked: record.NoTimestamp}
}

// last returns its newest batch, if one is known.
func (p *producer) last() (b producedBatch, ok bool) {
	if n := len(p.window); n > 0 {
		return p.window[n-1], true
	}
	return producedBatch{first: -1, last: -1, base: -1, timestamp: record.NoTimestamp}, false
}

// Producers is a log's memory of its idempotent producers, and of their transactions.
type Producers struct {
	byID         ordered.Map[int64, *producer]
	transactions transactions
	first        ordered.Map[int64, firstSequence] // by epochKey, for producers that are not in byID
}

// firstSequence is the lowest sequence with which an unknown producer has tried to begin a transaction.
// It exists only in the memory of the leader that saw the attempt.
type firstSequence struct {
	sequence int32
	seen     int64 // when expire first saw it, or 0
}

// epochKey is distinct for each epoch of the first 2^48 producer ids.
func epochKey(producer int64, epoch int16) int64 { return producer<<16 | int64(uint16(epoch)) }

// ExpectSequence notes that an unknown producer begins its transaction at this sequence or below, so
// that a later batch cannot overtake a first one that is rejected and retried.
func (l *Log) ExpectSequence(producer int64, epoch int16, sequence int32) {
	p := &l.producers
	if _, known := p.byID.Get(producer); known {
		return
	}
	key := epochKey(producer, epoch)
	if f, ok := p.first.Get(key); !ok || sequence < f.sequence {
		p.first.Set(key, firstSequence{sequence: sequence})
	}
}

// Len returns how many producers are remembered.
func (p *Producers) Len() int { return p.byID.Len() }

// Duplicate is what a batch turned out to repeat.
type Duplicate struct {
	Base, End record.Offset // of the batch it repeats
	Timestamp int64         // the greatest of that
}

// check decides whether a batch of an idempotent producer may be appended. It returns the batch it repeats, if any.
// Errors: INVALID_PRODUCER_EPOCH, OUT_OF_ORDER_SEQUENCE_NUMBER; INVALID_TXN_STATE for a plain batch within a transaction.
//
// Of a producer that nothing is remembered of, any first sequence is taken, as in Kafka: memory rightly goes away, and a producer that
// is alive would be refused for ever. The price is a gap that nobody notices. If a producer sends two batches at once, and the first is
// refused because this broker did not lead yet, the second may be taken as the first ever seen. The first then gets
// OUT_OF_ORDER_SEQUENCE_NUMBER each time it is sent again. Nothing that was acknowledged is lost. Java's client takes a new epoch then,
// and its records arrive after later ones (KIP-360). Within transactions, ExpectSequence closes the gap.
func (p *Producers) check(h *record.Header) (*Duplicate, error) {
	if again, err := p.checkSequence(h); again != nil || err != nil {
		return again, err
	}
	if _, open := p.transactions.open.Get(h.ProducerID); open && !h.Attributes.IsTransactional() {
		return nil, fmt.Errorf("%w: a plain batch of producer %d, which has a transaction open", protocol.ErrInvalidTxnState, h.ProducerID)
	}
	return nil, nil
}

// checkSequence is the part of check that concerns the epoch and the sequence.
func (p *Producers) checkSequence(h *record.Header) (*Duplicate, error) {
	known, ok := p.byID.Get(h.ProducerID)
	if !ok {
		if f, ok := p.first.Get(epochKey(h.ProducerID, h.ProducerEpoch)); ok && h.BaseSequence > f.sequence {
			return nil, fmt.Errorf("%w: the transaction of producer %d begins with sequence %d, want %d",
				protocol.ErrOutOfOrderSequenceNumber, h.ProducerID, h.BaseSequence, f.sequence)
		}
		return nil, nil // no memory: expired, or the log start moved; any sequence is taken
	}
	if h.ProducerEpoch < known.epoch {
		return nil, fmt.Errorf("%w: epoch %d of producer %d, its newest is %d",
			protocol.ErrInvalidProducerEpoch, h.ProducerEpoch, h.ProducerID, known.epoch)
	}
	if h.BaseSequence == -1 && h.Attributes.IsTransactional() { // a coordinator wrote it for the producer, and does not number what it writes
		return nil, nil
	}
	if h.ProducerEpoch > known.epoch || len(known.window) == 0 {
		if h.BaseSequence != 0 {
			return nil, fmt.Errorf("%w: epoch %d of producer %d begins with sequence %d, want 0",
				protocol.ErrOutOfOrderSequenceNumber, h.ProducerEpoch, h.ProducerID, h.BaseSequence)
		}
		return nil, nil
	}
	for _, b := range known.window {
		if b.first == h.BaseSequence && b.last == h.LastSequence() {
			return &Duplicate{b.base, b.end, b.timestamp}, nil
		}
	}
	last := known.window[len(known.window)-1].last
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

// note remembers an appended batch. Followers and redo only note, they never check.
func (p *Producers) note(b *batch) {
	if b.producerID == record.NoProducer {
		return
	}
	p.transactions.note(b)
	known, ok := p.byID.Get(b.producerID)
	if !ok {
		known = newProducer(b.producerEpoch)
		p.byID.Set(b.producerID, known)
		p.first.Delete(epochKey(b.producerID, b.producerEpoch))
	}
	if b.producerEpoch != known.epoch {
		known.epoch, known.window = b.producerEpoch, known.window[:0]
	}
	if b.attributes.IsMarker() {
		known.coordinator, known.marked = b.sequence, b.maxTimestamp
		known.ended++
		return
	}
	if b.sequence < 0 { // see check
		known.marked = max(known.marked, b.maxTimestamp)
		return
	}
	capacity := windowBatches
	if mutant.On(mutant.WindowOffByOne) {
		capacity--
	}
	if len(known.window) == capacity {
		known.window = append(known.window[:0], known.window[1:]...)
	}
	known.seen = 0
	known.window = append(known.window, producedBatch{
		first: b.sequence, last: record.AddSequence(b.sequence, int32(b.end-b.base-1)), base: b.base, end: b.end,
		timestamp: b.maxTimestamp,
	})
}

// ActiveProducer is what a log remembers of a producer, as clients are told.
type ActiveProducer struct {
	ID            int64
	Epoch         int16
	LastSequence  int32         // of the last record it appended, or -1
	LastTimestamp int64         // the greatest in its last batch, or that of a later marker
	Coordinator   int32         // the epoch of the coordinator that ended its last transaction, or -1
	OpenSince     record.Offset // where its open transaction begins, or -1
}

// ActiveProducers yields the producers that are remembered, in the order of their ids.
func (l *Log) ActiveProducers(yield func(ActiveProducer) bool) {
	for id, known := range l.producers.byID.All {
		last, _ := known.last()
		if !yield(ActiveProducer{id, known.epoch, last.last, max(last.timestamp, known.marked), known.coordinator, l.OpenSince(id)}) {
			return
		}
	}
}

// clone returns a copy that shares nothing.
func (p *Producers) clone() Producers {
	c := Producers{transactions: p.transactions.clone()}
	for id, known := range p.byID.All {
		copied := *known
		copied.window = slices.Clone(known.window)
		c.byID.Set(id, &copied)
	}
	return c
}

// cut forgets what was remembered of batches that end beyond the offset, and producers of whom nothing is left.
func (p *Producers) cut(end record.Offset) {
	p.transactions.cut(end)
	p.remove(func(_ int64, known *producer) bool {
		n := len(known.window)
		for n > 0 && known.window[n-1].end > end {
			n--
		}
		known.window = known.window[:n]
		return n == 0
	})
}

// expire forgets producers whose newest batch or marker is more than so many milliseconds old, and returns how many those are. A batch
// without a timestamp is as old as the first call that saw it. Who has a transaction open is not forgotten.
func (p *Producers) expire(now, age int64) int {
	for _, key := range slices.Clone(p.first.Keys()) {
		f := p.first.At(key)
		f.seen = cmp.Or(f.seen, now)
		if p.first.Set(key, f); f.seen < now-age {
			p.first.Delete(key)
		}
	}
	return p.remove(func(id int64, known *producer) bool {
		if _, open := p.transactions.open.Get(id); open {
			return false
		}
		last, _ := known.last()
		newest := max(last.timestamp, known.marked)
		if newest < 0 {
			if known.seen == 0 {
				known.seen = now
			}
			newest = known.seen
		}
		return newest < now-age
	})
}

func (p *Producers) remove(which func(int64, *producer) bool) int {
	var gone []int64
	for id, known := range p.byID.All {
		if which(id, known) {
			gone = append(gone, id)
		}
	}
	for _, id := range gone {
		p.byID.Delete(id)
	}
	return len(gone)
}
