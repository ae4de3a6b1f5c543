package sim

import (
	"slices"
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

// The steady load hits only frequent probes, so the other crashes wait for the recovery from the first.
func TestFaultAtARareProbeInterruptsARecovery(t *testing.T) {
	p := producerPlan(3, 4*time.Second)
	p.Faults = []plan.Fault{{ID: 1, At: 3 * time.Second, Kind: plan.Crash, Broker: 1, Down: 100 * time.Millisecond}}
	for id := range uint64(6) { // each accepts only some probes
		p.Faults = append(p.Faults, plan.Fault{ID: 2 + id, At: 2800 * time.Millisecond, When: "rare-probe", Kind: plan.Crash})
	}
	s := newSimulation(p, Options{})
	s.build()
	s.runUntil(instant(2990 * time.Millisecond))
	probe := slices.Index(Probes(), "when-rare-probe")
	if s.result.Hit(probe) {
		t.Error("the fault fired under a steady load")
	}
	if r := s.runPhases(); !r.Hit(probe) || len(r.Violations) > 0 {
		t.Errorf("after a crash: fired %t with violations %v, want true and none", r.Hit(probe), r.Violations)
	}
}
