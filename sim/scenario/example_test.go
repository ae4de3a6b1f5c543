package scenario_test

import (
	"fmt"
	"time"

	"barnabas/sim"
	"barnabas/sim/scenario"
)

func Example() {
	failover := scenario.Scenario{
		Name:  "failover",
		Doc:   "an acknowledged record survives its leader",
		Setup: func(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 3} },
		Play: func(r *scenario.Run) {
			r.MakeTopicOn("orders", [][]int32{{1, 2, 3}})
			r.Write("orders", 0, r.Values("two teapots"))
			r.Kill(1)
			r.Settle()
			for _, record := range r.Read("orders", 0, 0, false) {
				fmt.Printf("broker %d has %q\n", r.Leader("orders", 0), record.Value)
			}
		},
	}
	extensions := sim.Extensions{Scenarios: []scenario.Scenario{failover}}
	result := sim.Run(sim.Options{Seed: 1, Virtual: time.Second, Scenario: "failover", Extensions: extensions})
	fmt.Println("violations:", result.Violations)
	// Output:
	// broker 2 has "two teapots"
	// violations: []
}
