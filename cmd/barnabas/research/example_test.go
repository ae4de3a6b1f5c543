package research_test

import (
	"errors"
	"fmt"
	"time"

	"barnabas/cmd/barnabas/research"
	"barnabas/sim"
)

// This is the main function of a simulator with one more invariant. Run it as "go run . run --seeds 10".
// Main exits the process, so go test only compiles this example.
func ExampleMain() {
	research.Main(sim.Extensions{
		Invariants: []sim.Invariant{{Name: "Epochs", Step: func(before, after sim.PartitionState) error {
			if after.LeaderEpoch < before.LeaderEpoch {
				return errors.New("the leader epoch has decreased")
			}
			return nil
		}}},
	})
}

// This variant adapts the lag limit of the ISR to the usual lag, and assigns partitions round-robin. Run
// it as "go run . compare DIR --arm variant=adaptive --sweep factor=2,4,8", with a fault such as
// --fault 'broker=2 disk=slow delay=800ms'. The mean follows a growing lag, so a factor of 5 or more
// rarely changes a decision.
func ExampleMain_variant() {
	research.Main(sim.Extensions{Variants: []sim.Variant{{
		Name: "adaptive", Params: map[string]any{"factor": 3.0}, GivesUp: []string{"UnjustifiedISROrLeaderChange"},
		Init: func(v *sim.Variant, p *sim.Process) {
			mean := time.Second // the state of one broker process
			v.ISRCheckInterval = 100 * time.Millisecond
			v.InSync = func(f sim.Follower) bool {
				mean += (f.Lag - mean) / 100
				return f.Standard && f.Lag.Seconds() <= p.Float("factor")*mean.Seconds()
			}
		},
		Assign: func(a sim.Assignment) (owners []int) {
			for i, p := range a.Partitions {
				owners = append(owners, p.Subscribers[i%len(p.Subscribers)])
			}
			return owners
		},
	}}})
}

// This workload checks that the offsets of its own topic increase.
func ExampleMain_workload() {
	research.Main(sim.Extensions{
		Workloads: []sim.Workload{{Name: "Offsets", Doc: "Offsets increase.", Run: func(c *sim.Client) error {
			c.CreateTopic("mine", 1)
			for last := int64(-1); c.Running(); c.Sleep(100 * time.Millisecond) {
				offset, err := c.Produce("mine", 0, "x")
				if err != nil {
					continue // the outcome is unknown
				}
				if offset <= last && !c.MayHaveLostData() {
					return fmt.Errorf("offset %d follows %d", offset, last)
				}
				last = offset
			}
			return nil
		}}},
	})
}
