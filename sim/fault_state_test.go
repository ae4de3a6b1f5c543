package sim

import (
	"testing"
	"time"

	"barnabas/sim/plan"
)

// The partition takes effect before the controller has sent the record to any follower.
func TestAFaultAtAStateTruncatesAVoterChange(t *testing.T) {
	p := producerPlan(3, 12*time.Second)
	p.Faults = []plan.Fault{
		{ID: 1, At: time.Second, When: plan.VoterChangeUncommitted, Kind: plan.Split, How: plan.FromBrokers, For: 6 * time.Second},
		{ID: 2, At: 4 * time.Second, Kind: plan.ChangeVoter, Broker: 3, How: plan.RemoveVoter},
	}
	requireClean(t, p, "when-voter-change-uncommitted", "voter-change-truncated")
}

func TestNamedProbeTriggersAFault(t *testing.T) {
	p := parseCase(t, "hot-log", "fault 99 at 100ms when hot-group pause broker 1 for 10ms\n")
	requireClean(t, p, "hot-group", "when-probe")
}
