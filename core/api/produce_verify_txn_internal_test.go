package api

import (
	"testing"

	"barnabas/core/protocol"
)

// The coordinator may learn of a new partition after its leader. The leader must not then tell the
// producer that it does not host the partition.
func TestPartitionUnknownToTheCoordinatorIsRetried(t *testing.T) {
	err := produceVerificationError(protocol.ErrUnknownTopicOrPartition, produceAddsPartitionsSince)
	if code, _ := errorCode(err); code != protocol.ErrNotEnoughReplicas {
		t.Errorf("error code: got %v, want %v", code, protocol.ErrNotEnoughReplicas)
	}
}
