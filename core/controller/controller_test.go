package controller_test

import (
	"testing"

	"barnabas/core/protocol"
)

// Otherwise the new leader's records would join a transaction that never ends.
func TestBootstrapAbortsAnOpenMetadataTransaction(t *testing.T) {
	r := newHarness(t, 1)
	r.append([]protocol.Record{
		{Message: &protocol.BeginTransactionRecord{}},
		{Message: &protocol.ProducerIdsRecord{BrokerId: 1, NextProducerId: 1000}},
	})
	r.append(r.c.Bootstrap())
	if image := r.c.Image(); image.InTransaction() || image.NextProducerID != 0 {
		t.Errorf("in a transaction, next producer ID: got %t, %d, want false, 0", image.InTransaction(), image.NextProducerID)
	}
}
