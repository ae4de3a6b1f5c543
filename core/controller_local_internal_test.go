package core

import (
	"errors"
	"slices"
	"testing"

	"barnabas/core/protocol"
)

// A decision ends with the record that depends on all others, so nothing may follow a rejected
// batch.
func TestAppendStopsAtARejectedBatch(t *testing.T) {
	errFull := errors.New("full")
	all := []int{maxBatchRecords, maxBatchRecords, 1}
	for rejected := range len(all) + 1 { // in the last iteration no batch is rejected
		var appended []int
		var results []error
		calls := 0
		appendInBatches(func(batch []protocol.Record, done func(error)) {
			if calls++; calls-1 == rejected {
				done(errFull)
				return
			}
			appended = append(appended, len(batch))
			done(nil)
		}, make([]protocol.Record, 2*maxBatchRecords+1), func(err error) { results = append(results, err) })
		if !slices.Equal(appended, all[:rejected]) || len(results) != 1 || (results[0] != nil) != (rejected < len(all)) {
			t.Errorf("batch %d is rejected: appended %d, want %d; results %v", rejected, appended, all[:rejected], results)
		}
	}
}
