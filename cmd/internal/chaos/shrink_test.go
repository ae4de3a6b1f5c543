package chaos

import (
	"slices"
	"testing"
	"time"
)

func TestShrinkingKeepsTheCausingFaultWithinItsBudget(t *testing.T) {
	var all []fault
	for n := range 20 {
		all = append(all, fault{At: time.Duration(n), Broker: 1, Action: "Kill"})
	}
	for budget := range 9 {
		for _, guilty := range all {
			reruns := 0
			s := shrinker{budget: budget, fails: func(faults []fault) bool { reruns++; return slices.Contains(faults, guilty) }}
			got := s.shrink(all, all[:1])
			isSmall := len(got.faults) <= fewFaults && got.failures > 0
			if reruns > budget || !slices.Contains(got.faults, guilty) || got.failures != got.reruns || budget == 8 && !isSmall {
				t.Errorf("budget %d, guilty fault %d: got %+v after %d reruns", budget, guilty.At, got, reruns)
			}
		}
	}
}

func TestShrinkingCountsTheRerunsThatPass(t *testing.T) {
	kill, reruns := fault{Action: "Kill", After: "Produce"}, 0
	s := shrinker{budget: 8, fails: func([]fault) bool { reruns++; return reruns%2 == 0 }}
	got := s.shrink(make([]fault, 20), []fault{kill})
	if !slices.Equal(got.faults, []fault{kill, kill, kill}) || got.failures != 2 || got.reruns != 3 {
		t.Errorf("got %+v, want three kills that failed 2 of 3 reruns", got)
	}
}
