package sim

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// A voter that returns with an empty disk cannot vote yet. The quorum tolerates another failure
// only once it can.
func TestNoVoterVotesWithANewDisk(t *testing.T) {
	c := newSimulation(&plan.Plan{}, Options{})
	for id := byte(1); id <= 3; id++ {
		dir := protocol.UUID{id}
		b := &view.Broker{ID: int32(id), DirectoryID: dir}
		c.Brokers, c.machines.Brokers = append(c.Brokers, b), append(c.machines.Brokers, &machine.Broker{Broker: b})
		c.VoterSet = append(c.VoterSet, raft.Voter{ID: int32(id), Directory: dir})
	}
	if spare := c.dispensableBrokers(); len(spare) != 3 {
		t.Errorf("all voters current: got %d dispensable brokers, want 3", len(spare))
	}
	c.Brokers[0].DirectoryID = protocol.UUID{9}
	if spare := c.dispensableBrokers(); len(spare) != 0 {
		t.Errorf("one voter has a new disk: got %d dispensable brokers, want 0", len(spare))
	}
	c.VoterSet[0].Directory = protocol.UUID{9}
	if spare := c.dispensableBrokers(); len(spare) != 3 {
		t.Errorf("all voters current again: got %d dispensable brokers, want 3", len(spare))
	}
}
