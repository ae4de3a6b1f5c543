package txn

import (
	"strings"
	"testing"

	"barnabas/core/record"
)

// The record may hold the outcome of a transaction, so it must not be skipped silently.
func TestReplayReportsAnUndecodableRecord(t *testing.T) {
	b := record.NewBuilder(nil, 0, 0)
	b.Append(0, []byte{0}, []byte{0})
	err := newFakeHost(t).machine.Replay(b.Finish(7))
	if err == nil || !strings.HasPrefix(err.Error(), "offset 7: ") {
		t.Errorf("error: got %v, want one for offset 7", err)
	}
}
