package costs

import (
	"time"

	"barnabas/sim/scenario"
)

// idle measures a cluster that nobody uses, with few partitions and with many, and after a fault.
func idle(r *scenario.Run) {
	const span = 4 * time.Second
	rest := func() spent {
		r.Sleep(3 * time.Second)
		return measure(r, func() { r.Sleep(span) })
	}
	r.MakeTopic("few", 3)
	r.Write("few", 0, filled(r, 100))
	few := rest()
	atMost(r, "events of an idle cluster", few.events, 200*uint64(span.Seconds()))
	atMost(r, "bytes that an idle cluster sends", few.sent, 10_000*uint64(span.Seconds()))

	r.MakeTopic("many", 45)
	r.Write("many", 0, filled(r, 100))
	if r.OneIn(2) {
		r.Shake(scenario.Pick(r, r.Nodes()...))
	}
	many := rest()
	atMost(r, "events with many idle partitions", many.events, few.events*3/2)
	atMost(r, "bytes sent with many idle partitions", many.sent, few.sent*3/2)
	atMost(r, "bytes written with many idle partitions", many.written, 0)

	r.Step("one of many partitions is written to")
	const writes = 20
	cost := measure(r, func() {
		for range writes {
			r.Write("many", 0, filled(r, 100))
		}
	})
	atMost(r, "bytes sent for writes to one of many partitions", cost.sent, writes*2000)
}
