package doctor

import (
	"cmp"
	"fmt"

	"barnabas/cmd/internal/cli"
)

// checkOneQuorum returns an error if other survivors are a quorum that would never learn of the recovery.
func (plan *recoveryPlan) checkOneQuorum() error {
	if plan.RivalQuorum(plan.nodeID) == nil {
		return nil
	}
	return cli.Usagef("%s. If they will never start on those directories again, choose the metadata with --from",
		plan.voterWarning())
}

// voterWarning describes the surviving voters that would not dial the chosen controller, or returns "".
func (plan *recoveryPlan) voterWarning() string {
	if rivals := plan.RivalQuorum(plan.nodeID); rivals != nil {
		return fmt.Sprintf("the voters %d have a quorum without node %d, and would continue as a second cluster%s",
			rivals, plan.nodeID,
			cmp.Or(plan.betterController(rivals), ": only one of the quorums in these directories can be kept"))
	}
	if unaware := plan.UnawareVoters(plan.nodeID); unaware != nil {
		return fmt.Sprintf("the voters %d do not dial node %d, and will join only after another voter of theirs has joined%s",
			unaware, plan.nodeID, plan.betterController(unaware))
	}
	return ""
}

// betterController returns the end of a voterWarning, or "" if each candidate has a rival too.
func (plan *recoveryPlan) betterController(candidates []int32) string {
	for _, id := range candidates {
		if plan.RivalQuorum(id) == nil {
			return fmt.Sprintf(": run this command with the config of node %d instead", id)
		}
	}
	return ""
}
