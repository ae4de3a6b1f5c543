package records

// This file builds malformed batches, each with the error that the broker must return for it.

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/gzip"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// Byte positions in a batch header.
const (
	leaderEpochPos     = 12
	magicPos           = 16
	attributesPos      = 22 // the low byte of the attributes
	lastOffsetDeltaPos = 23
	maxTimestampPos    = 35
	recordCountPos     = 57
)

// Bits of the batch attributes.
const (
	codecMask         = 7
	appendTimeFlag    = 8
	transactionalFlag = 16
	controlFlag       = 32
	deleteHorizonFlag = 64
)

// malformedRow returns a row whose batch has one random defect.
func (w *harness) malformedRow(p *partition) produceRow {
	o := newProduceRow(p, w.validBatch())
	o.wantError = protocol.ErrInvalidRecord
	w.runRandomAction(
		action{3, func() { w.corruptFraming(&o) }},
		action{4, func() { w.corruptHeader(&o) }},
		action{4, func() { w.corruptRecord(&o) }},
		action{1, func() { w.setCorrectableHeader(&o) }},
	)
	return o
}

// corruptFraming changes the bytes so that they are not exactly one well-formed batch with a valid
// checksum.
func (w *harness) corruptFraming(o *produceRow) {
	switch w.Below(8) {
	case 0:
		o.bytes[w.Between(magicPos+1, attributesPos-2)] ^= 1
		o.wantError = protocol.ErrCorruptMessage
	case 1:
		o.bytes[w.Between(headerBytes, len(o.bytes)-1)] ^= 1
		o.wantError = protocol.ErrCorruptMessage
	case 2:
		o.bytes[magicPos] = byte(w.Below(2))
	case 3:
		o.bytes[magicPos], o.wantError = 3, protocol.ErrCorruptMessage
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

// corruptHeader sets a header field to a value that producers must not send or that contradicts the
// records.
func (w *harness) corruptHeader(o *produceRow) {
	count := func(records, lastDelta int32) {
		binary.BigEndian.PutUint32(o.bytes[recordCountPos:], uint32(records))
		binary.BigEndian.PutUint32(o.bytes[lastOffsetDeltaPos:], uint32(lastDelta))
	}
	switch w.Below(8) {
	case 0, 1:
		o.bytes[attributesPos] |= scenario.Pick[byte](w, controlFlag, deleteHorizonFlag)
	case 2:
		o.bytes[attributesPos] |= transactionalFlag
		o.wantError = protocol.ErrTransactionalIdAuthorizationFailed
	case 3:
		o.bytes[attributesPos] = o.bytes[attributesPos]&^codecMask | byte(w.Between(5, 7))
		o.wantError = protocol.ErrUnsupportedCompressionType
	case 4, 5:
		bad := scenario.Pick(w, [2]int32{1, 0}, [2]int32{3, 2}, [2]int32{2, 2}, [2]int32{2, 0}, [2]int32{1, 1}, [2]int32{-1, 1})
		count(bad[0], bad[1])
	case 6:
		o.bytes, o.bytes[attributesPos] = o.bytes[:headerBytes], 0
		count(0, int32(w.Below(2))-1)
	default:
		o.batch.Producer = scenario.Pick(w, &scenario.Producer{Epoch: -1}, &scenario.Producer{ID: 7, Sequence: -1})
		o.bytes = o.batch.Bytes()
	}
	scenario.Seal(o.bytes)
}

// corruptRecord makes one of two records malformed or inconsistent with the other.
func (w *harness) corruptRecord(o *produceRow) {
	at := int64(w.Below(2))
	// Each record is a list of varints: attributes, timestamp delta, offset delta, key length,
	// value length, header count, and the headers' key and value lengths.
	flawed := scenario.Pick(w,
		[]int64{0, 0, 1 - at, 0, 0, 0},      // the offset of the other record
		[]int64{0, 0, 3*at - 1, 0, 0, 0},    // an offset outside the batch
		[]int64{0, 0, at + 1<<32, 0, 0, 0},  // an offset that is correct in its low 32 bits
		[]int64{0, 0, at, -2, 0, 0},         // key length below -1
		[]int64{0, 0, at, 0, -2, 0},         // value length below -1
		[]int64{0, 0, at, 0, 1, 0},          // the value overlaps the header count
		[]int64{0, 0, at, 9, 0, 0},          // the key extends beyond the record
		[]int64{0, 0, at, 0, 0, -1},         // negative header count
		[]int64{0, 0, at, 0, 0, 2, 0, 0},    // a header is missing
		[]int64{0, 0, at, 0, 0, 1, -1, 0},   // null header key
		[]int64{0, 0, at, 0, 0, 1, 0, -2},   // header value length below -1
		[]int64{0, 0, at, 0, 0, 0, 0},       // one trailing byte
		[]int64{0, 0, at, 0, 0, 1, 0, 0, 0}, // one trailing byte after a header
		[]int64{0, 0, at, 0, 0},             // one byte short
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
	if o.bytes[attributesPos] = 0; w.OneIn(4) {
		var packed bytes.Buffer
		z, _ := gzip.NewWriterLevel(&packed, gzip.StatelessCompression) // fails only for an invalid level
		_, _ = z.Write(records)
		_ = z.Close()
		o.bytes[attributesPos], records = byte(scenario.Gzip), packed.Bytes()
	}
	o.bytes = scenario.Seal(append(o.bytes[:headerBytes], records...))
}

// setCorrectableHeader sets header fields to wrong values that the leader overwrites.
func (w *harness) setCorrectableHeader(o *produceRow) {
	o.wantError = protocol.ErrNone
	binary.BigEndian.PutUint32(o.bytes[leaderEpochPos:], 99)
	if w.OneIn(2) {
		binary.BigEndian.PutUint64(o.bytes[maxTimestampPos:], uint64(scenario.Pick(w, noTimestamp, w.Wall()-1, w.Wall()+1<<40)))
	} else if o.bytes[attributesPos] |= appendTimeFlag; o.partition.usesLogAppendTime() {
		o.wantError = protocol.ErrInvalidTimestamp
	}
	scenario.Seal(o.bytes)
}
