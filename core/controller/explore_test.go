package controller_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"

	"barnabas/core/metadata"
	"barnabas/fuzz/explore"
	"barnabas/fuzz/sample"
)

var exploreMaxStates = flag.Int("explore.most", 0, "allow more events in the models, and visit at most this many states of each")

var (
	two   = []int32{explore.A, explore.B}
	three = []int32{explore.A, explore.B, explore.C}
)

// In every interleaving of brokers, controller and network, each eligible replica has all committed
// records, and the partition has a leader if any replica is eligible.
func TestSmallPartitions(t *testing.T) {
	if testing.Short() {
		t.Skip("visits 50,000 states")
	}
	for _, c := range sample.Every(t, 5, []struct {
		name   string
		on     []int32
		minISR int32
		left   eventBudget
		more   eventBudget
	}{
		{"lost disks", two, 1, eventBudget{Records: 1, Restarts: 1, Disks: 1}, eventBudget{Records: 2, Restarts: 2, Disks: 1, Fences: 1}},
		{"fences", two, 2, eventBudget{Records: 1, Fences: 1}, eventBudget{Records: 2, Fences: 2, Restarts: 1}},
		{"moves", two, 1, eventBudget{Records: 1, Moves: 1}, eventBudget{Records: 1, Moves: 2, Fences: 1}},
		{"three replicas", three, 1, eventBudget{Records: 1}, eventBudget{Records: 1, Restarts: 2, Disks: 2, Fences: 1}},
		{"three replicas move", three, 2, eventBudget{Records: 1, Moves: 1}, eventBudget{Records: 1, Restarts: 2, Disks: 1, Fences: 1, Moves: 1}},
	}) {
		t.Run(c.name, func(t *testing.T) {
			limit := 100_000
			if *exploreMaxStates > 0 {
				limit, c.left = *exploreMaxStates, c.more
			}
			r := explore.Walk(newModel(t, &modelRules{minISR: c.minISR}, c.left, c.on...), limit)
			t.Log(r)
			if r.Err != nil || !r.Complete && *exploreMaxStates == 0 {
				t.Fail()
			}
		})
	}
}

// Each of these bugs loses a committed record, and is detected in the smallest model where it can.
func TestSmallPartitionsFindBugs(t *testing.T) {
	for _, c := range sample.Every(t, 4, []struct {
		name string
		bug  bug
		left eventBudget
		min  int32
		on   []int32
	}{
		{"a replica is not counted between the question and the answer", joiningUncounted, eventBudget{Records: 1, Fences: 1}, 1, two},
		{"a replica is in sync again before it has what earlier leaders committed", joinsEarly, eventBudget{Records: 1, Fences: 1}, 2, three},
		{"what a former process had counts for the next one", formerProcessCounts, eventBudget{Records: 1, Restarts: 1, Disks: 1}, 1, two},
		{"the last replica in sync stays so with an empty disk", lastStaysWithNewDisk, eventBudget{Records: 1, Restarts: 1, Disks: 1}, 1, two},
	}) {
		t.Run(c.name, func(t *testing.T) {
			r := explore.Walk(newModel(t, &modelRules{minISR: c.min, bug: c.bug}, c.left, c.on...), 100_000)
			t.Log(r)
			if r.Err == nil {
				t.Error("the bug was not detected")
			}
		})
	}
}

// check verifies that each eligible replica has all committed records, and that the partition has a
// leader if any replica is eligible.
func (w *model) check() error {
	for _, b := range w.brokers {
		if r := &b.Replica; r.IsLeader() && int(r.HighWatermark) > len(w.committed) {
			w.committed = r.Log[:r.HighWatermark:r.HighWatermark]
		}
	}
	p := w.partition()
	may := p.ISR
	if len(may) == 0 {
		may = p.ELR
	}
	for _, id := range may {
		log := w.brokers[id-explore.A].Replica.Log
		if end := len(w.committed); len(log) < end || !slices.Equal(log[:end], w.committed) {
			return fmt.Errorf("%s is eligible with log %v, but %v is committed", brokerName(id), log, w.committed)
		}
		if b := w.c.Image().Brokers.At(id); p.Leader == metadata.NoLeader && !b.Fenced {
			return fmt.Errorf("there is no leader, but %s is eligible", brokerName(id))
		}
	}
	if p.Leader != metadata.NoLeader && !slices.Contains(may, p.Leader) {
		return fmt.Errorf("%s leads, but is not in the ISR", brokerName(p.Leader))
	}
	return nil
}

func brokerName(id int32) string {
	if id < explore.A {
		return "nobody"
	}
	return string(rune('A' + id - explore.A))
}
