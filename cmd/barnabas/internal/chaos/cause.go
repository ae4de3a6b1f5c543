package chaos

import (
	"fmt"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

// findCause returns the likely cause of the losses or else of the duplicates, or "".
func (r *seedRun) findCause(c *clustertest.Cluster) string {
	kind := delivery.Lost
	if r.result.count(kind) == 0 {
		kind = delivery.Duplicated
	}
	var inputs []clustertest.Record
	aborted, redelivered := 0, 0
	for _, v := range r.result.Violations {
		switch e := r.found.byID[v.ID]; {
		case v.Kind != kind:
		case kind == delivery.Duplicated && r.feeder.redelivered[v.ID]:
			redelivered++
		case kind == delivery.Duplicated && r.feeder.aborted[v.ID]:
			aborted++
		case len(e.inputs) == 1:
			at := e.inputs[0]
			inputs = append(inputs, clustertest.Record{Topic: at.topic, Partition: at.partition, Offset: at.offset})
		}
	}
	switch {
	case len(inputs) > 0:
		return c.Explain(kind, inputs)
	case redelivered > 0:
		return fmt.Sprintf("%s arrived twice, and the service processed both copies. Deduplicate by ID.",
			cli.Pluralize(redelivered, "input"))
	case aborted > 0:
		return "each duplicated input also has a copy in an aborted transaction. Set isolation.level to read_committed."
	}
	return ""
}
