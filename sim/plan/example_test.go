package plan_test

import (
	"fmt"
	"log"

	"barnabas/sim/plan"
)

func ExampleParse() {
	p, err := plan.Parse(`barnabas plan 1
seed 1
virtual 10s
disk ordered
topic orders
repeat 2 every 2s fault 1 at 3s crash broker 1 down 1s
`)
	if err != nil {
		log.Fatal(err)
	}
	for _, f := range p.Faults {
		fmt.Println(f.Kind, "of broker", f.Broker, "at", f.At)
	}
	// Output:
	// crash of broker 1 at 3s
	// crash of broker 1 at 5s
}
