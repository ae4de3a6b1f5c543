package sim

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
)

func TestAFeatureMeetsAFaultAtTheSameTimeOnTheSameBroker(t *testing.T) {
	var now task.Instant
	m := newPairCoverage(func() task.Instant { return now })
	one, other := new(view.Broker), new(view.Broker)
	held, read := int(m.featureOfProbe[simhook.ProbeProduceHeld]), int(m.featureOfProbe[simhook.ProbeGroupsLoaded])
	wait := func(d time.Duration) { now = now.Add(d) }
	wait(time.Second)
	m.markFeatureActive(one, held)
	m.markFaultActive(other, machine.PowerLost, now)
	if met := m.coveredPairs(); met != nil {
		t.Errorf("power loss on another broker: got pairs %v, want none", met)
	}
	m.markFaultActive(one, machine.FailedOver, now.Add(time.Second))
	wait(500 * time.Millisecond)
	m.markFeatureActive(one, read)
	m.markFaultActive(one, machine.Killed, now)
	wait(time.Second)
	m.markFeatureActive(one, read)
	want := []Overlap{{"full-journal", "failover"}, {"new-coordinator", "kill"}, {"new-coordinator", "failover"}}
	if met := m.coveredPairs(); !slices.Equal(met, want) {
		t.Errorf("got pairs %v, want %v", met, want)
	}
}

func TestEachFeatureHasAPlaceAndAMark(t *testing.T) {
	if n := len(allFeatures()); n > maxFeatures || len(OverlapFaults()) != int(machine.NumFaultClasses) {
		t.Errorf("%d features (at most %d) and %d faults (want %d)", n, maxFeatures, len(OverlapFaults()), machine.NumFaultClasses)
	}
	for i, f := range allFeatures() {
		if f.Name == "" || f.Doc == "" || f.duration == 0 || len(f.probes) == 0 && i > featureSoleISR {
			t.Errorf("feature %d: %+v", i, f)
		}
	}
}
