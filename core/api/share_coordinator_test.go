package api_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// An admin client never sees the NOT_COORDINATOR of a share coordinator.
func TestAlterShareOffsetsWaitsForTheShareCoordinator(t *testing.T) {
	r := newHarness(t)
	r.publish(topic("jobs", 1, []int32{1}, []int32{1})...)
	// The metadata names this broker as the share coordinator, but it has no replica to load.
	state := protocol.ShareGroupState.String()
	r.publish(topic(state, 1, []int32{2}, []int32{2})...)
	r.request(&protocol.FindCoordinatorRequest{Key: "crew"}, 0)
	r.advance(time.Second)
	alter := protocoltest.AlterShareGroupOffset("crew", "jobs", 0, 0)
	const retries, backoff = 10, 100 * time.Millisecond
	sentAt := r.machine.Kernel.Now()
	code := r.request(alter, 0).(*protocol.AlterShareGroupOffsetsResponse).Responses[0].Partitions[0].ErrorCode
	if took := r.machine.Kernel.Now().Sub(sentAt); code != protocol.ErrCoordinatorNotAvailable || took < retries*backoff {
		t.Errorf("got %s after %v, want COORDINATOR_NOT_AVAILABLE after %d retries", code, took, retries)
	}
}
