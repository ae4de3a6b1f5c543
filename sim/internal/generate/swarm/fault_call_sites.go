package swarm

import (
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
)

// genCallSites disrupts disk operations by their place in the code, in a third of the runs with faults.
func (g *generator) genCallSites(noFaults bool) {
	rnd := g.sequence(rng.StreamCallSites)
	if noFaults || g.profile.fast || !rnd.oneIn(3) {
		return
	}
	variants := []string{nemesis.SiteDelay, nemesis.SiteDelay, nemesis.SiteCrash}
	// Under durability=replicated, a failure may lose acknowledged records.
	if !g.profile.reliableDisks && g.Value("durability") != "replicated" {
		variants = append(variants, nemesis.SiteError, nemesis.SiteError, nemesis.SiteError, nemesis.SiteShortage)
	}
	f := &nemesis.CallSites{Header: on(0, rnd.upTo(g.Virtual/3+1)), Variant: pick(rnd, variants...), OneIn: 2 << rnd.below(3)}
	if rnd.oneIn(8) {
		f.At = 0 // the first start has sites of its own
	}
	f.For, f.Delay = g.Virtual-f.At, rnd.between(20*time.Millisecond, 200*time.Millisecond)
	if f.Variant == nemesis.SiteDelay {
		f.Delay *= 10
		g.genChangesDuringDelays(rnd, f.At)
	}
	if f.Variant == nemesis.SiteError && rnd.oneIn(2) {
		f.Variant = nemesis.SiteAnyError
	}
	g.insertFault(f)
}

// genChangesDuringDelays deletes, reconfigures, hands over or stops something while a task waits.
func (g *generator) genChangesDuringDelays(rnd *sequence, from time.Duration) {
	for at := range g.randomTimes(rnd, rnd.between(time.Second, 3*time.Second)) {
		switch h := (nemesis.Header{At: at, When: nemesis.SiteDelayed}); {
		case at < from:
		case rnd.oneIn(3):
			g.insertFault(&nemesis.Stop{Header: h, Restart: nemesis.Restart{Down: rnd.upTo(100 * time.Millisecond)}})
		case g.Brokers() > 1 && rnd.oneIn(2):
			g.insertFault(&nemesis.LeaderTransfer{Header: h})
		default:
			g.insertFault(&nemesis.HeldRequests{Header: h, Timeout: time.Second})
		}
	}
}
