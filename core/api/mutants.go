package api

import (
	"bytes"
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// corruptFetched implements the mutants that change the records of a consumer's fetch.
func corruptFetched(records *protocol.Records) {
	parts := records.Parts
	if mutant.On(mutant.BatchesRepeated) {
		*records = protocol.Records{Bytes: bytes.Repeat(bytes.Join(parts, nil), 2)}
	}
	if mutant.On(mutant.BatchOmitted) && len(parts) > 1 {
		records.Parts = slices.Delete(slices.Clone(parts), len(parts)-2, len(parts)-1)
	}
	if mutant.On(mutant.FetchedByteFlipped) {
		*records = protocol.Records{Bytes: bytes.Join(parts, nil)}
		records.Bytes[len(records.Bytes)-1] ^= 1
	}
	if mutant.On(mutant.ValuesShuffled) {
		*records = protocol.Records{Bytes: bytes.Join(parts, nil)}
		h, _ := record.ParseHeader(records.Bytes)
		batch, values := records.Bytes[:h.Length], [2][][]byte{} // at even and at odd offset deltas
		_ = record.Walk(bytes.Clone(batch[record.HeaderBytes:]), h.Count, func(r *record.Record) error {
			values[r.OffsetDelta&1] = append(values[r.OffsetDelta&1], r.Value)
			return nil
		})
		shuffled := append(values[0], values[1]...)
		_ = record.Walk(batch[record.HeaderBytes:], int32(len(shuffled)), func(r *record.Record) error {
			copy(r.Value, shuffled[0])
			shuffled = shuffled[1:]
			return nil
		})
		record.Repack(batch, &h, h.Attributes.Codec())
	}
}

// parkForStore implements the mutant FetchWaitsForStore.
func (f *fetchOp) parkForStore() {
	f.discardRead()
	f.park()
}

// wakeLate implements the mutant FollowersWokenLate.
func (s *fetchSession) wakeLate() {
	loop := s.inFlight.handlers.env.Loop
	loop.At(loop.Now().Add(20*time.Millisecond), func() {
		if s.inFlight != nil {
			s.inFlight.wake()
		}
	})
}

// finishLate implements the mutant EndedNotedLate.
func (e *pendingMarkers) finishLate() {
	loop := e.sender.handlers.env.Loop
	loop.At(loop.Now().Add(2*time.Second), e.done)
}
