package records

// The model knows what can be wrong with the bytes of a batch, and the error that each flaw earns.

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/gzip"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The places in the header of a batch.
const (
	leaderEpochAt = 12
	magicAt       = 16
	flagsAt       = 22 // the low byte of the attributes
	lastDeltaAt   = 23
	maxTimeAt     = 35
	countAt       = 57
)

// The flags of a batch.
const (
	codecFlags        = 7
	appendTimeFlag    = 8
	transactionalFlag = 16
	controlFlag       = 32
	horizonFlag       = 64
)

// spoilt draws an offer with one flaw.
func (w *world) spoilt(p *partition) offer {
	o := offerOf(p, w.goodBatch())
	o.fault = protocol.ErrInvalidRecord
	w.act(
		action{3, func() { w.spoilFrame(&o) }},
		action{4, func() { w.spoilHeader(&o) }},
		action{4, func() { w.spoilRecord(&o) }},
		action{1, func() { w.misstate(&o) }},
	)
	return o
}

// spoilFrame makes the bytes something else than one whole batch with a right checksum.
func (w *world) spoilFrame(o *offer) {
	switch w.Below(8) {
	case 0:
		o.bytes[w.Between(magicAt+1, flagsAt-2)] ^= 1
		o.fault = protocol.ErrCorruptMessage
	case 1:
		o.bytes[w.Between(headerBytes, len(o.bytes)-1)] ^= 1
		o.fault = protocol.ErrCorruptMessage
	case 2:
		o.bytes[magicAt] = byte(w.Below(2))
	case 3:
		o.bytes[magicAt], o.fault = 3, protocol.ErrCorruptMessage
	case 4:
		o.bytes = o.bytes[:scenario.Pick(w, 0, headerBytes-1, headerBytes, len(o.bytes)-1)]
	case 5:
		o.bytes = slices.Concat(o.bytes, o.bytes[:scenario.Pick(w, 1, len(o.bytes), len(o.bytes))])
	case 6:
		binary.BigEndian.PutUint64(o.bytes, uint64(scenario.Pick[int64](w, 1, -1, -2, 1<<40)))
	default:
		o.bytes = scenario.Seal(o.bytes[:(headerBytes+len(o.bytes))/2])
	}
}

// spoilHeader has the header say what no producer may say, or what the records contradict.
func (w *world) spoilHeader(o *offer) {
	count := func(records, lastDelta int32) {
		binary.BigEndian.PutUint32(o.bytes[countAt:], uint32(records))
		binary.BigEndian.PutUint32(o.bytes[lastDeltaAt:], uint32(lastDelta))
	}
	switch w.Below(8) {
	case 0, 1:
		o.bytes[flagsAt] |= scenario.Pick[byte](w, controlFlag, horizonFlag)
	case 2:
		o.bytes[flagsAt] |= transactionalFlag
		o.fault = protocol.ErrTransactionalIdAuthorizationFailed
	case 3:
		o.bytes[flagsAt] = o.bytes[flagsAt]&^codecFlags | byte(w.Between(5, 7))
		o.fault = protocol.ErrUnsupportedCompressionType
	case 4, 5:
		wrong := scenario.Pick(w, [2]int32{1, 0}, [2]int32{3, 2}, [2]int32{2, 2}, [2]int32{2, 0}, [2]int32{1, 1}, [2]int32{-1, 1})
		count(wrong[0], wrong[1])
	case 6:
		o.bytes, o.bytes[flagsAt] = o.bytes[:headerBytes], 0
		count(0, int32(w.Below(2))-1)
	default:
		o.batch.Producer = scenario.Pick(w, &scenario.Producer{Epoch: -1}, &scenario.Producer{ID: 7, Sequence: -1})
		o.bytes = o.batch.Bytes()
	}
	scenario.Seal(o.bytes)
}

// spoilRecord makes one of two records contradict itself or its neighbour.
func (w *world) spoilRecord(o *offer) {
	at := int64(w.Below(2))
	// A record is a row of numbers here: attributes, delta of time, delta of offset, length of key, length of value, headers, and their lengths.
	flawed := scenario.Pick(w,
		[]int64{0, 0, 1 - at, 0, 0, 0},      // the offset of the other record
		[]int64{0, 0, 3*at - 1, 0, 0, 0},    // an offset outside of the batch
		[]int64{0, 0, at + 1<<32, 0, 0, 0},  // an offset that is right in its low 32 bits
		[]int64{0, 0, at, -2, 0, 0},         // a length below null
		[]int64{0, 0, at, 0, -2, 0},         // the same of the value
		[]int64{0, 0, at, 0, 1, 0},          // a value that takes the place of the headers
		[]int64{0, 0, at, 9, 0, 0},          // a key that reaches beyond the record
		[]int64{0, 0, at, 0, 0, -1},         // fewer headers than none
		[]int64{0, 0, at, 0, 0, 2, 0, 0},    // a header is missing
		[]int64{0, 0, at, 0, 0, 1, -1, 0},   // a header without a key
		[]int64{0, 0, at, 0, 0, 1, 0, -2},   // a header's value with a length below null
		[]int64{0, 0, at, 0, 0, 0, 0},       // a byte too many
		[]int64{0, 0, at, 0, 0, 1, 0, 0, 0}, // the same after a header
		[]int64{0, 0, at, 0, 0},             // a byte too few
	)
	var records []byte
	for i := range int64(2) {
		numbers, body := []int64{0, 0, i, 0, 0, 0}, []byte(nil)
		if i == at {
			numbers = flawed
		}
		for _, n := range numbers {
			body = binary.AppendVarint(body, n)
		}
		records = append(binary.AppendVarint(records, int64(len(body))), body...)
	}
	if o.bytes[flagsAt] = 0; w.OneIn(4) {
		var packed bytes.Buffer
		z, _ := gzip.NewWriterLevel(&packed, gzip.StatelessCompression) // only a bad level fails
		_, _ = z.Write(records)
		_ = z.Close()
		o.bytes[flagsAt], records = byte(scenario.Gzip), packed.Bytes()
	}
	o.bytes = scenario.Seal(append(o.bytes[:headerBytes], records...))
}

// misstate has the header say something wrong that the leader puts right.
func (w *world) misstate(o *offer) {
	o.fault = protocol.ErrNone
	binary.BigEndian.PutUint32(o.bytes[leaderEpochAt:], 99)
	if w.OneIn(2) {
		binary.BigEndian.PutUint64(o.bytes[maxTimeAt:], uint64(scenario.Pick(w, noTime, w.Wall()-1, w.Wall()+1<<40)))
	} else if o.bytes[flagsAt] |= appendTimeFlag; o.to.stamps() {
		o.fault = protocol.ErrInvalidTimestamp
	}
	scenario.Seal(o.bytes)
}
