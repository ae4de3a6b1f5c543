package sim

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/sim/internal/rng"
	"barnabas/sim/simworld"
)

func TestAFeatureMeetsAFaultAtTheSameTimeOnTheSameBroker(t *testing.T) {
	simulated := simworld.New(rng.ForSeed(1))
	s := &simulation{world: simulated, kernel: simulated.Kernel, pairCoverage: newPairCoverage()}
	one, other := &broker{sim: s}, &broker{sim: s}
	held, read := int(s.pairCoverage.featureOfProbe[env.ProbeProduceHeld]), int(s.pairCoverage.featureOfProbe[env.ProbeGroupsLoaded])
	wait := func(d time.Duration) {
		until := s.kernel.Now().Add(d)
		s.kernel.At(until, func() {})
		s.kernel.Run(until)
	}
	wait(time.Second)
	one.markFeatureActive(held)
	other.markFaultActive(pairPowerLoss, s.kernel.Now())
	if met := s.pairCoverage.coveredPairs(); met != nil {
		t.Errorf("power loss on another broker: got pairs %v, want none", met)
	}
	one.markFaultActive(pairFailover, s.kernel.Now().Add(time.Second))
	wait(500 * time.Millisecond)
	one.markFeatureActive(read)
	one.markFaultActive(pairKill, s.kernel.Now())
	wait(time.Second)
	one.markFeatureActive(read)
	want := []Meeting{{"full-journal", "failover"}, {"new-coordinator", "kill"}, {"new-coordinator", "failover"}}
	if met := s.pairCoverage.coveredPairs(); !slices.Equal(met, want) {
		t.Errorf("got pairs %v, want %v", met, want)
	}
}

func TestEachFeatureHasAPlaceAndAMark(t *testing.T) {
	if n := len(allFeatures()); n > maxFeatures || len(MeetingFaults()) != int(numPairFaults) {
		t.Errorf("%d features (at most %d) and %d faults (want %d)", n, maxFeatures, len(MeetingFaults()), numPairFaults)
	}
	for i, f := range allFeatures() {
		if f.Name == "" || f.Doc == "" || f.duration == 0 || len(f.probes) == 0 && i > featureSoleISR {
			t.Errorf("feature %d: %+v", i, f)
		}
	}
}
