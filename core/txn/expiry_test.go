package txn

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
)

// All expired IDs are deleted in one check, in batches that are bounded in count and in bytes.
func TestIDsExpireInSeveralBatches(t *testing.T) {
	const ids = 2*maxExpiredPerBatch + 1
	d := newFakeHost(t)
	d.advance(time.Minute)
	for i := range int64(ids) {
		id := fmt.Sprint("id-", i)
		if i < 20 {
			id = "long-" + id + strings.Repeat("x", 2000)
		}
		m := protocoltest.InitProducerID(id, 30*time.Second)
		d.decide(func() { d.machine.InitProducerID(m, i, func(int64, int16, error) {}) })
	}
	d.advance(24 * time.Hour)
	if got := d.machine.byID.Len(); got != ids {
		t.Fatalf("ids before the check: got %d, want %d", got, ids)
	}
	written := len(d.log)
	d.advance(time.Hour)
	if got := d.machine.byID.Len(); got != 0 {
		t.Errorf("ids after the check: got %d, want 0", got)
	}
	for _, batch := range d.log[written:] {
		if h, err := record.Check(batch); err != nil || h.Count > maxExpiredPerBatch || len(batch) > d.machine.MaxDecisionBytes() {
			t.Errorf("a batch has %d tombstones and %d bytes: %v", h.Count, len(batch), err)
		}
	}
	if d.start(); d.machine.byID.Len() != 0 {
		t.Errorf("ids after a reload: got %d, want 0", d.machine.byID.Len())
	}
}

func TestReloadsDoNotPostponeExpiry(t *testing.T) {
	d := newFakeHost(t)
	d.init(-1, -1)
	for range 2 * 25 {
		d.advance(31 * time.Minute)
		d.start()
	}
	if got := d.machine.byID.Len(); got != 0 {
		t.Errorf("ids: got %d, want 0", got)
	}
}
