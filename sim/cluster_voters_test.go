package sim

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/sim/internal/view"
	"barnabas/sim/plan"
)

// A voter that returns with an empty disk cannot vote yet. The quorum tolerates another failure
// only once it can.
func TestNobodyVotesWithANewDisk(t *testing.T) {
	c := newCluster(&simulation{State: &view.State{Plan: &plan.Plan{}}})
	for id := byte(1); id <= 3; id++ {
		dir := protocol.UUID{id}
		c.sim.brokers = append(c.sim.brokers, &broker{Broker: &view.Broker{ID: int32(id), DirectoryID: dir}})
		c.VoterSet = append(c.VoterSet, raft.Voter{ID: int32(id), Directory: dir})
	}
	if spare := c.dispensableBrokers(); len(spare) != 3 {
		t.Errorf("all voters current: got %d dispensable brokers, want 3", len(spare))
	}
	c.sim.brokers[0].DirectoryID = protocol.UUID{9}
	if spare := c.dispensableBrokers(); len(spare) != 0 {
		t.Errorf("one voter has a new disk: got %d dispensable brokers, want 0", len(spare))
	}
	c.VoterSet[0].Directory = protocol.UUID{9}
	if spare := c.dispensableBrokers(); len(spare) != 3 {
		t.Errorf("all voters current again: got %d dispensable brokers, want 3", len(spare))
	}
}
