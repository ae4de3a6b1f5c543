package doctor

import (
	"testing"

	"barnabas/core/quorum"
)

func TestOnlyASurvivingSoleVoterMayRebuildItsQuorum(t *testing.T) {
	voter, observer := &quorum.Survivor{IsSoleVoter: true}, &quorum.Survivor{}
	voter.NodeID, observer.NodeID = 1, 2
	for id := int32(1); id <= 3; id++ {
		plan := recoveryPlan{Recovery: quorum.Recovery{Survivors: []*quorum.Survivor{observer, voter}}, nodeID: id}
		if err := plan.checkOneQuorum(); (err == nil) != (id == voter.NodeID) {
			t.Errorf("rebuild on node %d: got the error %v", id, err)
		}
	}
}
