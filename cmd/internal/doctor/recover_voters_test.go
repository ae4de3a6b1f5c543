package doctor

import (
	"strings"
	"testing"

	"barnabas/core/quorum"
	"barnabas/core/storage"
)

func TestAdviceAboutRivalQuorum(t *testing.T) {
	for want, isSplit := range map[string]bool{"the config of node 1": false, "only one of the quorums": true} {
		plan := &recoveryPlan{nodeID: 3}
		plan.Source = &quorum.Survivor{Identity: storage.Identity{NodeID: 1}, IsSoleVoter: true}
		plan.Survivors = []*quorum.Survivor{plan.Source, {Identity: storage.Identity{NodeID: 3}, IsSoleVoter: isSplit}}
		if err := plan.checkOneQuorum(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error: got %v, want one with %q", err, want)
		}
		if got := plan.nextSteps(); !strings.Contains(got, "never start the nodes [1]") {
			t.Errorf("the next steps do not exclude node 1: %s", got)
		}
	}
}
