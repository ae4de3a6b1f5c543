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
	}
	if f.Variant == nemesis.SiteError && rnd.oneIn(2) {
		f.Variant = nemesis.SiteAnyError
	}
	g.insertFault(f)
}
