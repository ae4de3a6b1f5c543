package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/sim/plan"
)

// The partition takes effect before the controller has sent the record to any follower.
func TestAFaultAtAStateTruncatesAVoterChange(t *testing.T) {
	p := producerPlan(3, 12*time.Second)
	p.Faults = []plan.Fault{
		{ID: 1, At: time.Second, When: plan.VoterChangeUncommitted, Kind: plan.NetworkPartition, Subkind: plan.FromBrokers, For: 6 * time.Second},
		{ID: 2, At: 4 * time.Second, Kind: plan.ChangeVoter, Broker: 3, Subkind: plan.RemoveVoter},
	}
	requireClean(t, p, "when-voter-change-uncommitted", "voter-change-truncated")
}

func TestNamedProbeTriggersAFault(t *testing.T) {
	p := parseCase(t, "hot-log", "fault 99 at 100ms when hot-group pause broker 1 for 10ms\n")
	requireClean(t, p, "hot-group", "when-probe")
}

func TestFaultAtARareProbeIgnoresTheSteadyLoad(t *testing.T) {
	p := producerPlan(3, 4*time.Second)
	p.Faults = []plan.Fault{{ID: 1, At: 3 * time.Second, Kind: plan.Crash, Broker: 1, Down: 100 * time.Millisecond}}
	for id := range uint64(6) { // each accepts only some probes
		p.Faults = append(p.Faults, plan.Fault{ID: 2 + id, At: 2800 * time.Millisecond, When: "rare-probe", Kind: plan.Crash})
	}
	var triggers []string
	r := RunPlan(p, Options{Trace: func(line string) {
		if _, name, ok := strings.Cut(line, "hits the rare probe "); ok {
			triggers = append(triggers, name)
		}
	}})
	t.Log(triggers)
	if len(triggers) == 0 || !r.Hit("when-rare-probe") || len(r.Violations) > 0 {
		t.Errorf("got triggers %q and violations %v, want some triggers and no violation", triggers, r.Violations)
	}
	for _, frequent := range []string{"commit-stable", "follower-fetched", "fetch-parked", "fetch-woken", "produce-parked"} {
		if slices.Contains(triggers, frequent) {
			t.Errorf("the frequent probe %s has triggered a fault", frequent)
		}
	}
}
