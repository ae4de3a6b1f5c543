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
	w := &world{simulated: simulated, kernel: simulated.Kernel, meetings: newMeetings()}
	one, other := &broker{world: w, id: 1}, &broker{world: w, id: 2}
	held, read := int(w.meetings.of[env.MarkProduceHeld]), int(w.meetings.of[env.MarkGroupsRead])
	wait := func(d time.Duration) {
		until := w.kernel.Now().Add(d)
		w.kernel.At(until, func() {})
		w.kernel.Run(until)
	}
	wait(time.Second)
	one.works(held)
	other.meets(metPower, w.kernel.Now())
	if met := w.meetings.all(); met != nil {
		t.Errorf("the power went elsewhere, and met %v", met)
	}
	one.meets(metFailover, w.kernel.Now().Add(time.Second))
	wait(500 * time.Millisecond)
	one.works(read)
	one.meets(metKill, w.kernel.Now())
	wait(time.Second)
	one.works(read)
	want := []Meeting{{"full-journal", "failover"}, {"new-coordinator", "kill"}, {"new-coordinator", "failover"}}
	if met := w.meetings.all(); !slices.Equal(met, want) {
		t.Errorf("met %v, want %v", met, want)
	}
}

func TestEachFeatureHasAPlaceAndAMark(t *testing.T) {
	if n := len(allFeatures()); n > featuresMax || len(MeetingFaults()) != int(metFaults) {
		t.Errorf("%d features, of %d, and %d faults, of %d", n, featuresMax, len(MeetingFaults()), metFaults)
	}
	for i, f := range allFeatures() {
		if f.Name == "" || f.Doc == "" || f.lasts == 0 || len(f.marks) == 0 && i > shrunk {
			t.Errorf("feature %d: %+v", i, f)
		}
	}
}
