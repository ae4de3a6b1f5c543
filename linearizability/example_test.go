package linearizability_test

import (
	"fmt"
	"log"
	"strings"

	"barnabas/linearizability"
)

// The broker has acknowledged two records at the same offset.
func ExampleCheck() {
	history, err := linearizability.Read(strings.NewReader(`barnabas-history 1
partition 0 orders-0
client 0 idempotent
client 1 idempotent
send 0 0 100 200 ok 0.0@0
send 1 0 150 250 ok 1.0@0
`))
	if err != nil {
		log.Fatal(err)
	}
	report, err := linearizability.Check(history)
	if err != nil {
		log.Fatal(err)
	}
	for _, f := range report.Findings {
		fmt.Println(f.Anomaly, "in", f.Where, "at offset", f.Offset)
	}
	// Output: inconsistent-offsets in orders-0 at offset 0
}
