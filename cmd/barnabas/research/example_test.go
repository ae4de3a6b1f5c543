package research_test

import (
	"errors"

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
