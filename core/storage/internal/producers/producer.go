package producers

import (
	"encoding/binary"

	"barnabas/core/mutant"
	"barnabas/core/record"
)

// maxWindowBatches is the number of batches kept per producer for duplicate detection. It equals
// the client's limit on in-flight requests (KIP-98).
const maxWindowBatches = 5

// RecentBatch is a batch in a producer's deduplication window.
type RecentBatch struct {
	FirstSequence, LastSequence int32
	Base, End                   record.Offset
	MaxTimestamp                int64
}

// Producer is the state of one producer ID. A State stores it packed, and hands out copies.
type Producer struct {
	Epoch            int16
	CoordinatorEpoch int32 // coordinator epoch of the marker that ended the last transaction, or -1
	MarkerTimestamp  int64 // timestamp of the marker that ended the last transaction, or -1

	firstSeen int64 // when Expire first saw the newest batch or marker, or 0
	completed int   // transactions that have ended
	window    [maxWindowBatches]RecentBatch
	batches   int // in window
}

func newProducer(epoch int16) Producer {
	return Producer{Epoch: epoch, CoordinatorEpoch: -1, MarkerTimestamp: record.NoTimestamp}
}

// Window returns the producer's recent batches, oldest first. It is empty if only a marker is known
// in this producer epoch.
func (p *Producer) Window() []RecentBatch { return p.window[:p.batches] }

// LastBatch returns the producer's newest batch, if one is known.
func (p *Producer) LastBatch() (b RecentBatch, ok bool) {
	if p.batches > 0 {
		return p.window[p.batches-1], true
	}
	return RecentBatch{FirstSequence: -1, LastSequence: -1, Base: -1, MaxTimestamp: record.NoTimestamp}, false
}

// apply records an appended batch of the producer.
func (p *Producer) apply(b Batch) {
	if b.ProducerEpoch != p.Epoch {
		p.Epoch, p.batches = b.ProducerEpoch, 0
	}
	p.firstSeen = 0
	switch {
	case b.Attributes.IsMarker():
		p.CoordinatorEpoch, p.MarkerTimestamp = b.Sequence, b.MaxTimestamp
		p.completed++
	case b.Sequence < 0: // the batch has no sequence number; see checkSequence
		p.MarkerTimestamp = max(p.MarkerTimestamp, b.MaxTimestamp)
	default:
		p.push(RecentBatch{
			FirstSequence: b.Sequence, LastSequence: record.AddSequence(b.Sequence, int32(b.End-b.Base-1)),
			Base: b.Base, End: b.End, MaxTimestamp: b.MaxTimestamp,
		})
	}
}

// push adds a batch to the window, and drops the oldest one if the window is full.
func (p *Producer) push(b RecentBatch) {
	capacity := maxWindowBatches
	if mutant.On(mutant.WindowOffByOne) {
		capacity--
	}
	if p.batches >= capacity {
		p.batches = copy(p.window[:], p.window[1:p.batches])
	}
	p.window[p.batches] = b
	p.batches++
}

// truncate removes the batches that end beyond the offset from the window.
func (p *Producer) truncate(end record.Offset) {
	for p.batches > 0 && p.window[p.batches-1].End > end {
		p.batches--
	}
}

// maxPackedBytes bounds the size of a packed producer, which is 40 bytes for a typical full window.
const maxPackedBytes = 255

// packBuffer has room for any packed producer.
type packBuffer [maxPackedBytes]byte

// pack encodes the producer as signed varints: epoch, coordinator epoch, marker timestamp, first
// seen, completed, and then for each batch of the window
//
//	first sequence - last sequence of the previous batch
//	last sequence - first sequence
//	base - end of the previous batch
//	end - base
//	max timestamp - that of the previous batch
//
// The first batch follows one of all zeros. Checkpoints contain this encoding, so it must not
// change.
func (p *Producer) pack(buffer *packBuffer) []byte {
	to := buffer[:0]
	for _, v := range [...]int64{int64(p.Epoch), int64(p.CoordinatorEpoch), p.MarkerTimestamp, p.firstSeen, int64(p.completed)} {
		to = binary.AppendVarint(to, v)
	}
	var previous RecentBatch
	for _, b := range p.Window() {
		to = binary.AppendVarint(to, int64(b.FirstSequence-previous.LastSequence))
		to = binary.AppendVarint(to, int64(b.LastSequence-b.FirstSequence))
		to = binary.AppendVarint(to, int64(b.Base-previous.End))
		to = binary.AppendVarint(to, int64(b.End-b.Base))
		to = binary.AppendVarint(to, b.MaxTimestamp-previous.MaxTimestamp)
		previous = b
	}
	return to
}

// unpack is the inverse of pack. It reports whether the bytes are well-formed.
func (p *Producer) unpack(from []byte) bool {
	r := varintReader{rest: from}
	p.Epoch, p.CoordinatorEpoch, p.MarkerTimestamp = int16(r.next()), int32(r.next()), r.next()
	p.firstSeen, p.completed = r.next(), int(r.next())
	var b RecentBatch
	for p.batches = 0; len(r.rest) > 0 && p.batches < maxWindowBatches; p.batches++ {
		b.FirstSequence = b.LastSequence + int32(r.next())
		b.LastSequence = b.FirstSequence + int32(r.next())
		b.Base = b.End + record.Offset(r.next())
		b.End = b.Base + record.Offset(r.next())
		b.MaxTimestamp += r.next()
		p.window[p.batches] = b
	}
	return !r.failed && len(r.rest) == 0
}

// varintReader reads signed varints. After an error it returns zeros.
type varintReader struct {
	rest   []byte
	failed bool
}

func (r *varintReader) next() int64 {
	if len(r.rest) > 0 && r.rest[0] < 0x80 { // most values are small differences
		v := int64(r.rest[0])
		r.rest = r.rest[1:]
		return v>>1 ^ -(v & 1)
	}
	v, n := binary.Varint(r.rest)
	if n <= 0 {
		r.rest, r.failed = nil, true
		return 0
	}
	r.rest = r.rest[n:]
	return v
}
