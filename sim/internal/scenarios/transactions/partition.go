package transactions

// The model of a partition tracks every appended batch, the log start offset and the aborted
// transactions. For each producer it tracks the epoch, the last five batches, the last marker and
// the first offset of its open transaction.

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// windowBatches is how many batches of a producer a partition remembers (KIP-98).
const windowBatches = 5

type partition struct {
	topicPartition
	batches        []*scenario.Batch
	start, end     int64
	aborted        []abortedTxn
	producerStates map[int64]*producerState
	compacted      bool // compaction may have removed batches
	attempts       map[identity]firstSequenceAttempt
}

// firstSequenceAttempt holds the lowest sequences with which a producer that the partition does not
// know has tried to start a transaction. Only the leader that saw an attempt remembers it, and only
// until it restarts.
type firstSequenceAttempt struct {
	ever   int32
	recent int32 // since the last restart or leader change; math.MaxInt32 if there was no attempt
}

// recordAttempt records that the leader verifies a transaction that starts at sequence with the
// coordinator.
func (p *partition) recordAttempt(producer identity, sequence int32) {
	a, ok := p.attempts[producer]
	if !ok {
		a = firstSequenceAttempt{math.MaxInt32, math.MaxInt32}
	}
	p.attempts[producer] = firstSequenceAttempt{min(a.ever, sequence), min(a.recent, sequence)}
}

// overtakes reports whether the batch must be rejected, and whether it may be, because an earlier
// batch of its producer was rejected and will be retried.
func (p *partition) overtakes(b *scenario.Batch) (must, may bool) {
	a, ok := p.attempts[identityOf(b)]
	if !ok || p.producerStates[b.Producer.ID] != nil {
		return false, false
	}
	return b.Producer.Sequence > a.recent, b.Producer.Sequence > a.ever
}

// abortedTxn is a transaction with records and an abort marker in the partition.
type abortedTxn struct{ producer, first, marker int64 }

// producerState is a partition's state for one producer.
type producerState struct {
	epoch            int16
	window           []*scenario.Batch // the deduplication window: recent batches of this producer epoch, oldest first
	markerTimestamp  int64             // the time of its last marker, or -1
	coordinatorEpoch int32             // the coordinator epoch in that marker, or -1
	openTxnOffset    int64             // the first offset of its open transaction, or -1
}

// sequenceAfter returns the sequence after the given number of records, wrapping around to 0.
func sequenceAfter(sequence int32, records int) int32 {
	return int32((int64(sequence) + int64(records)) & math.MaxInt32)
}

// last returns the sequence of the producer's newest record, and the time of its last batch or
// marker. Each is -1 if there is none.
func (k *producerState) last() (sequence int32, at int64) {
	if len(k.window) == 0 {
		return -1, k.markerTimestamp
	}
	b := k.window[len(k.window)-1]
	return sequenceAfter(b.Producer.Sequence, len(b.Records)-1), max(b.MaxTime, k.markerTimestamp)
}

// nextSequence returns a producer's next sequence.
func (p *partition) nextSequence(producer identity) int32 {
	k := p.producerStates[producer.id]
	if k == nil {
		return p.attempts[producer].ever
	}
	if k.epoch != producer.epoch {
		return 0
	}
	last, _ := k.last()
	return sequenceAfter(last, 1)
}

// hasOpenTransaction reports whether a producer has an open transaction in its producer epoch.
func (p *partition) hasOpenTransaction(producer identity) bool {
	k := p.producerStates[producer.id]
	return k != nil && k.openTxnOffset >= 0 && k.epoch == producer.epoch
}

// validateBatch returns the batch that b duplicates, or the expected error. An unknown producer may
// start with any sequence.
func (p *partition) validateBatch(b *scenario.Batch) (repeated *scenario.Batch, code protocol.Error) {
	producer := identityOf(b)
	k := p.producerStates[producer.id]
	switch {
	case k == nil:
		return nil, protocol.ErrNone
	case producer.epoch < k.epoch:
		return nil, protocol.ErrInvalidProducerEpoch
	}
	for _, before := range k.window {
		if b.Transactional && (k.openTxnOffset < 0 || before.First < k.openTxnOffset) {
			continue // a retry belongs to the transaction of its original
		}
		if *before.Producer == *b.Producer && len(before.Records) == len(b.Records) {
			isSame := func(x, y scenario.Record) bool { return bytes.Equal(x.Key, y.Key) && bytes.Equal(x.Value, y.Value) }
			isComparable := before.Last >= p.start // otherwise the sequence numbers decide (rule S57)
			if isComparable && !slices.EqualFunc(before.Records, b.Records, isSame) {
				return nil, protocol.ErrOutOfOrderSequenceNumber // no retry, and so it must not be acknowledged
			}
			return before, protocol.ErrNone
		}
	}
	if b.Producer.Sequence != p.nextSequence(producer) {
		return nil, protocol.ErrOutOfOrderSequenceNumber
	}
	if k.openTxnOffset >= 0 && !b.Transactional {
		return nil, protocol.ErrInvalidTxnState
	}
	return nil, protocol.ErrNone
}

// append assigns the next offsets to a batch or marker.
func (p *partition) append(b *scenario.Batch) {
	b.First = p.end
	for i := range b.Records {
		b.Records[i].Offset, b.Last = p.end, p.end
		p.end++
	}
	p.batches = append(p.batches, b)
	if b.Producer == nil {
		return
	}
	k := p.producerStates[b.Producer.ID]
	if k == nil {
		k = &producerState{markerTimestamp: -1, coordinatorEpoch: -1, openTxnOffset: -1}
		p.producerStates[b.Producer.ID] = k
	}
	if k.epoch != b.Producer.Epoch {
		k.epoch, k.window = b.Producer.Epoch, nil
	}
	if b.Control {
		if k.openTxnOffset >= 0 && !b.Commits() {
			p.aborted = append(p.aborted, abortedTxn{b.Producer.ID, k.openTxnOffset, b.First})
		}
		k.openTxnOffset, k.markerTimestamp, k.coordinatorEpoch = -1, b.MaxTime, coordinatorEpochOf(b)
		return
	}
	if b.Transactional && k.openTxnOffset < 0 {
		k.openTxnOffset = b.First
	}
	k.window = append(k.window[max(0, len(k.window)-windowBatches+1):], b)
}

func (p *partition) lastStableOffset() int64 {
	end := p.end
	for _, k := range p.producerStates {
		if k.openTxnOffset >= 0 {
			end = min(end, k.openTxnOffset)
		}
	}
	return max(end, p.start)
}

// committed returns the records that a read_committed consumer receives if none was deleted.
func (p *partition) committed() (records []scenario.Record) {
	stable := p.lastStableOffset()
	for _, b := range p.batches {
		covers := func(a abortedTxn) bool {
			return a.producer == b.Producer.ID && a.first <= b.First && b.First < a.marker
		}
		if b.Last < stable && !b.Control && (!b.Transactional || !slices.ContainsFunc(p.aborted, covers)) {
			records = append(records, b.Records...)
		}
	}
	return records
}

// identityOf returns the producer of a batch.
func identityOf(b *scenario.Batch) identity {
	if b.Producer == nil {
		return noProducer
	}
	return identity{b.Producer.ID, b.Producer.Epoch}
}

// coordinatorEpochOf returns the coordinator epoch of a marker.
func coordinatorEpochOf(marker *scenario.Batch) int32 {
	return int32(binary.BigEndian.Uint32(marker.Records[0].Value[2:]))
}
