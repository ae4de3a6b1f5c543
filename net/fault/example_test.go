package fault_test

import (
	"fmt"
	"log"

	"barnabas/net/fault"
)

// A broker consults its Set for each request, and the Set counts what has happened.
func ExampleSet_Do() {
	var faults fault.Set
	if _, err := faults.Do("Produce topic=orders lose=response times=1"); err != nil {
		log.Fatal(err)
	}
	for _, status := range faults.List() {
		fmt.Printf("%s: happened %d times\n", status.Fault, status.Happened)
	}
	// Output: Produce topic=orders lose=response times=1: happened 0 times
}
