package swarm

import (
	"slices"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genEarlyTimeouts lets the timeouts of brokers expire early, in an eighth of the default runs and half
// of the experimental ones. Half of these faults wait for a step of a rare procedure, since most
// timeouts are set only during one.
func (g *generator) genEarlyTimeouts(noFaults bool) {
	rnd := g.sequence(rng.StreamEarlyTimeouts)
	// The duration of a share consumer's lock is stated in real time, and rests on the rate of a
	// broker's monotonic clock.
	hasShareGroup := slices.ContainsFunc(g.Clients, func(c plan.Client) bool { return len(c.ShareConsumers) > 0 })
	isChosen := !rnd.oneIn(2) && (g.Experimental || rnd.oneIn(4))
	if noFaults || hasShareGroup || !isChosen {
		return
	}
	for at := range g.randomTimes(rnd, rnd.between(2*time.Second, 8*time.Second)) {
		h := pick(rnd, on(g.anyNode(rnd), at), nemesis.Header{At: at, When: nemesis.RareProbe})
		factor, gained := pick[int64](rnd, 100, 3000, 50_000), 250*time.Millisecond<<rnd.below(9)
		g.insertFault(&nemesis.EarlyTimeouts{Header: h, For: gained / time.Duration(factor), Factor: factor})
	}
}
