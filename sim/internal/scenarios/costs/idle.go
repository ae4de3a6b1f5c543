package costs

import (
	"time"

	"barnabas/sim/scenario"
)

// playIdle measures an idle cluster with few partitions, with many, and after a fault.
func playIdle(r *scenario.Run) {
	const span = 4 * time.Second
	rest := func() usage {
		r.Sleep(3 * time.Second)
		return measure(r, func() { r.Sleep(span) })
	}
	r.MakeTopic("few", 3)
	r.Write("few", 0, batchOfSize(r, 100))
	few := rest()
	checkAtMost(r, "events of an idle cluster", few.events, 200*uint64(span.Seconds()))
	checkAtMost(r, "bytes sent by an idle cluster", few.bytesSent, 10_000*uint64(span.Seconds()))

	r.MakeTopic("many", 45)
	r.Write("many", 0, batchOfSize(r, 100))
	if r.OneIn(2) {
		r.DiscardState(scenario.Pick(r, r.Nodes()...))
	}
	many := rest()
	checkAtMost(r, "events with many idle partitions", many.events, few.events*3/2)
	checkAtMost(r, "bytes sent with many idle partitions", many.bytesSent, few.bytesSent*3/2)
	checkAtMost(r, "bytes written with many idle partitions", many.bytesWritten, 0)

	r.Step("write to one of many partitions")
	const writes = 20
	cost := measure(r, func() {
		for range writes {
			r.Write("many", 0, batchOfSize(r, 100))
		}
	})
	checkAtMost(r, "bytes sent for writes to one of many partitions", cost.bytesSent, writes*2000)
}
