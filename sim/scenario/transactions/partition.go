package transactions

// The model of a partition knows every batch that was appended, where the log starts, and which transactions were aborted.
// Of each producer it knows the epoch, the last five batches, the last marker, and where its open transaction begins.

import (
	"encoding/binary"
	"math"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// windowBatches is how many batches of a producer a partition remembers (KIP-98).
const windowBatches = 5

type partition struct {
	place
	batches    []*scenario.Batch
	start, end int64
	aborted    []aborted
	writers    map[int64]*writer
	compacted  bool // batches may be gone
	attempts   map[identity]attempt
}

// attempt has the lowest sequences with which a producer that the partition does not know has tried to
// begin a transaction. Only the leader that saw an attempt remembers it, and only until it restarts.
type attempt struct {
	ever   int32
	recent int32 // since the last restart or leader change; math.MaxInt32 if there was no attempt
}

// noteAttempt records that the leader asks the coordinator about a transaction that begins at sequence.
func (p *partition) noteAttempt(who identity, sequence int32) {
	a, ok := p.attempts[who]
	if !ok {
		a = attempt{math.MaxInt32, math.MaxInt32}
	}
	p.attempts[who] = attempt{min(a.ever, sequence), min(a.recent, sequence)}
}

// overtakes reports whether the batch must be rejected, and whether it may be, because an earlier batch
// of its producer was rejected and will be retried.
func (p *partition) overtakes(b *scenario.Batch) (must, may bool) {
	a, ok := p.attempts[identityOf(b)]
	if !ok || p.writers[b.Producer.ID] != nil {
		return false, false
	}
	return b.Producer.Sequence > a.recent, b.Producer.Sequence > a.ever
}

// aborted is a transaction that has records in the partition, and an abort marker.
type aborted struct{ producer, first, marker int64 }

// writer is what a partition remembers of a producer.
type writer struct {
	epoch       int16
	window      []*scenario.Batch // of this epoch, oldest first
	marked      int64             // the time of its last marker, or -1
	coordinator int32             // the coordinator's epoch in that marker, or -1
	open        int64             // where its open transaction begins, or -1
}

// sequenceAfter returns the sequence that comes so many records later. After the greatest one comes 0.
func sequenceAfter(sequence int32, records int) int32 {
	return int32((int64(sequence) + int64(records)) & math.MaxInt32)
}

// last returns the sequence of the producer's newest record, and the time of its last sign of life. Each is -1 if there is none.
func (k *writer) last() (sequence int32, at int64) {
	if len(k.window) == 0 {
		return -1, k.marked
	}
	b := k.window[len(k.window)-1]
	return sequenceAfter(b.Producer.Sequence, len(b.Records)-1), max(b.MaxTime, k.marked)
}

// next returns the sequence with which a producer goes on.
func (p *partition) next(who identity) int32 {
	k := p.writers[who.id]
	if k == nil {
		return p.attempts[who].ever
	}
	if k.epoch != who.epoch {
		return 0
	}
	last, _ := k.last()
	return sequenceAfter(last, 1)
}

// isWithin says whether a producer has a transaction open in its epoch.
func (p *partition) isWithin(who identity) bool {
	k := p.writers[who.id]
	return k != nil && k.open >= 0 && k.epoch == who.epoch
}

// judge returns the batch that a producer's batch repeats, or why it is refused. An unknown producer may begin with any sequence.
func (p *partition) judge(b *scenario.Batch) (repeated *scenario.Batch, code protocol.Error) {
	who := identityOf(b)
	k := p.writers[who.id]
	switch {
	case k == nil:
		return nil, protocol.ErrNone
	case who.epoch < k.epoch:
		return nil, protocol.ErrInvalidProducerEpoch
	}
	for _, before := range k.window {
		if *before.Producer == *b.Producer && len(before.Records) == len(b.Records) {
			return before, protocol.ErrNone
		}
	}
	if b.Producer.Sequence != p.next(who) {
		return nil, protocol.ErrOutOfOrderSequenceNumber
	}
	if k.open >= 0 && !b.Transactional {
		return nil, protocol.ErrInvalidTxnState
	}
	return nil, protocol.ErrNone
}

// append gives a batch or a marker the next offsets.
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
	k := p.writers[b.Producer.ID]
	if k == nil {
		k = &writer{marked: -1, coordinator: -1, open: -1}
		p.writers[b.Producer.ID] = k
	}
	if k.epoch != b.Producer.Epoch {
		k.epoch, k.window = b.Producer.Epoch, nil
	}
	if b.Control {
		if k.open >= 0 && !b.Commits() {
			p.aborted = append(p.aborted, aborted{b.Producer.ID, k.open, b.First})
		}
		k.open, k.marked, k.coordinator = -1, b.MaxTime, coordinatorOf(b)
		return
	}
	if b.Transactional && k.open < 0 {
		k.open = b.First
	}
	k.window = append(k.window[max(0, len(k.window)-windowBatches+1):], b)
}

// stable returns the last stable offset.
func (p *partition) stable() int64 {
	end := p.end
	for _, k := range p.writers {
		if k.open >= 0 {
			end = min(end, k.open)
		}
	}
	return max(end, p.start)
}

// committed returns the records that a consumer of committed records gets, if none was deleted.
func (p *partition) committed() (records []scenario.Record) {
	stable := p.stable()
	for _, b := range p.batches {
		covers := func(a aborted) bool { return a.producer == b.Producer.ID && a.first <= b.First && b.First < a.marker }
		if b.Last < stable && !b.Control && (!b.Transactional || !slices.ContainsFunc(p.aborted, covers)) {
			records = append(records, b.Records...)
		}
	}
	return records
}

// identityOf returns who wrote a batch.
func identityOf(b *scenario.Batch) identity {
	if b.Producer == nil {
		return nobody
	}
	return identity{b.Producer.ID, b.Producer.Epoch}
}

// coordinatorOf returns the coordinator's epoch in a marker.
func coordinatorOf(marker *scenario.Batch) int32 {
	return int32(binary.BigEndian.Uint32(marker.Records[0].Value[2:]))
}
