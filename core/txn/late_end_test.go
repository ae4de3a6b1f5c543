package txn

import (
	"testing"

	"barnabas/core/protocol"
)

// If retries used up the limit of tracked connections, a late EndTxn on another one would pass.
func TestEachOldConnectionMustRetryOnce(t *testing.T) {
	d := newFakeHost(t)
	m := &protocol.EndTxnRequest{TransactionalId: "shop", ProducerId: 1001, Committed: true}
	if d.machine.RequireRetry(m, 1, 0) {
		t.Error("retry required without a transaction: got true, want false")
	}
	d.expect("init", d.init(-1, -1), "1001/0")
	d.expect("partitions", d.add(1001, 0), "1001/0")
	d.start()
	for _, connection := range []uint64{1, 2} {
		for attempt := range maxTrackedConnections {
			if got, want := d.machine.RequireRetry(m, connection, 0), attempt == 0; got != want {
				t.Fatalf("retry required on connection %d, attempt %d: got %t, want %t", connection, attempt, got, want)
			}
		}
	}
}
