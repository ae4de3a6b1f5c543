package sim_test

import (
	"fmt"
	"log"

	"barnabas/sim"
	"barnabas/sim/plan"
)

// A broker crashes while a producer writes. The checkers find nothing, and a second run is identical.
func ExampleRunPlan() {
	p, err := plan.Parse(`barnabas plan 1
seed 1
virtual 3s
disk ordered
topic orders
fault 1 at 1s crash broker 1 down 500ms
client 1 fetch-version 13
 producer 0 topic orders idempotent acks -1 version 9
  repeat 20 every 100ms send 1 200ms 1x100
`)
	if err != nil {
		log.Fatal(err)
	}
	first, second := sim.RunPlan(p, sim.Options{}), sim.RunPlan(p, sim.Options{})
	fmt.Println("violations:", first.Violations)
	fmt.Println("same digest:", first.Digest == second.Digest)
	// Output:
	// violations: []
	// same digest: true
}
