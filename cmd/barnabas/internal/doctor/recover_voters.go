package doctor

import (
	"fmt"

	"barnabas/cmd/barnabas/internal/cli"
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
			rivals, plan.nodeID, plan.betterController(rivals))
	}
	if unaware := plan.UnawareVoters(plan.nodeID); unaware != nil {
		return fmt.Sprintf("the voters %d do not dial node %d, and will join only after another voter of theirs has joined%s",
			unaware, plan.nodeID, plan.betterController(unaware))
	}
	return ""
}

// betterController returns the end of a voterWarning.
func (plan *recoveryPlan) betterController(candidates []int32) string {
	for _, id := range candidates {
		if plan.RivalQuorum(id) == nil {
			return fmt.Sprintf(": run this command with the config of node %d instead", id)
		}
	}
	return ": these directories have two quorums, and only one can be kept"
}
