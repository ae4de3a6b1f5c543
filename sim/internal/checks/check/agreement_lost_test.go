package check

import (
	"encoding/binary"
	"slices"
	"testing"

	"barnabas/core/record"
	"barnabas/sim/scenario"
)

func TestOnlyLostRecordsExcuseAnOpenTransaction(t *testing.T) {
	batch := func(offset uint64, isTransactional bool) []byte {
		b := scenario.Batch{Records: make([]scenario.Record, 1), Producer: &scenario.Producer{ID: 7}, Transactional: isTransactional}
		p := b.Bytes()
		binary.BigEndian.PutUint64(p, offset)
		return p
	}
	gap := record.AppendEmpty(nil, 0, 1, 0)
	for name, c := range map[string]struct {
		batches []byte
		want    bool
	}{
		"all records are lost": {slices.Concat(gap, batch(1, false)), true},
		"a record survives":    {slices.Concat(gap, batch(1, true)), false},
		"nothing is lost":      {slices.Concat(batch(0, false), batch(1, false)), false},
	} {
		if got := (&ServedLog{Batches: c.batches}).isOpenOnlyByLostRecords(0, 2); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
