package sim

import (
	"testing"

	"barnabas/core/metadata"
	"barnabas/sim/internal/view"
)

// A replica outside the ISR may lose power, unless it is about to become the only one.
func TestPowerLossSparesTheSoleTargetOfAReassignment(t *testing.T) {
	c, b := &cluster{}, &broker{Broker: &view.Broker{ID: 1}}
	p := &metadata.Partition{Replicas: []int32{1, 2, 3}, ISR: []int32{2, 3}, Leader: 2}
	if !c.survivesLossOf(b, p) {
		t.Error("without a reassignment: the power loss is vetoed")
	}
	p.Removing = []int32{2, 3}
	if c.survivesLossOf(b, p) {
		t.Errorf("during a reassignment to %v: the power loss is allowed", p.Target())
	}
}
