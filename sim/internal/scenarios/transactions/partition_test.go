package transactions

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func TestOnlyAStoredBatchIsComparedWithItsRetry(t *testing.T) {
	batchOf := func(value string) *scenario.Batch {
		records := []scenario.Record{{Value: []byte(value)}, {Value: []byte(value)}}
		return &scenario.Batch{Producer: &scenario.Producer{ID: 1}, Records: records}
	}
	p := &partition{producerStates: make(map[int64]*producerState)}
	p.append(batchOf("original"))
	for start, want := range []protocol.Error{
		protocol.ErrOutOfOrderSequenceNumber, protocol.ErrOutOfOrderSequenceNumber, protocol.ErrNone,
	} {
		p.start = int64(start)
		if _, got := p.validateBatch(batchOf("other")); got != want {
			t.Errorf("log start offset %d: got %v, want %v", start, got, want)
		}
	}
}
