package swarm

import (
	"slices"

	"barnabas/core/simhook"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genWriteBack makes most runs under durability=replicated resemble a real broker with large
// batches: appends go to the segment files first, and recovery rewrites them in several pieces.
// Chosen independently, the two configs and the knob would meet in one seed of about a hundred.
func (g *generator) genWriteBack() {
	rnd := g.sequence(rng.StreamWriteBack)
	if g.profile.fast || g.profile.reference || g.Value("durability") != "replicated" || rnd.oneIn(3) {
		return
	}
	g.Set("large.append.bytes", "1")
	g.shrinkLimit(simhook.KnobWritebackBytes, simhook.KnobWritebackBytes.Min()<<rnd.below(3))
}

// genManyLogs makes some runs resemble a broker with very many partitions: writes are deferred,
// checkpoints are incremental, idle logs release their last blocks, and index prefixes are saved.
// These paths depend on each other, and their knobs would rarely be chosen together.
func (g *generator) genManyLogs() {
	limits := []simhook.Knob{simhook.KnobSyncAllLogs, simhook.KnobLargeState, simhook.KnobIndexPrefix}
	rnd := g.sequenceAt(rng.StreamLimits, 1<<48)
	if g.profile.fast || g.profile.reference || !rnd.oneIn(4) {
		return
	}
	for _, limit := range limits {
		g.shrinkLimit(limit, limit.Min()<<rnd.below(2))
	}
}

// genHotLogs makes half of the runs resemble a busy slow device, on which small batches bypass the
// journal in groups. The workloads are too light to fill a disk's queue.
func (g *generator) genHotLogs() {
	rnd, name := g.sequenceAt(rng.StreamLimits, 2<<48), simhook.BuggifyHotLog.String()
	if !g.profile.fast && !g.profile.reference && rnd.oneIn(2) && !slices.Contains(g.Chances, name) {
		g.Chances = append(g.Chances, name)
	}
}

// shrinkLimit sets a knob, unless the plan already has a value for it.
func (g *generator) shrinkLimit(limit simhook.Knob, value int) {
	name := limit.String()
	if !slices.ContainsFunc(g.Limits, func(l plan.Limit) bool { return l.Name == name }) {
		g.Limits = append(g.Limits, plan.Limit{Name: name, Value: value})
	}
}

// genBuggifyPoints enables each buggify point with probability 1/2.
func (g *generator) genBuggifyPoints() {
	for site, name := range simhook.BuggifyPointNames() {
		if g.random.OneIn(2, rng.StreamBuggifyPoints, uint64(site)) {
			g.Chances = append(g.Chances, name)
		}
	}
}

// genLimits shrinks randomized knobs of core, and the network window, so that a one-minute run
// reaches them. It applies to half of the runs, and to half of the knobs in each.
func (g *generator) genLimits() {
	rnd := g.sequence(rng.StreamLimits)
	if g.profile.fast || !rnd.oneIn(2) {
		return
	}
	for _, limit := range wideRangeKnobs() {
		rnd := g.sequenceAt(rng.StreamLimits, uint64(limit+1)<<32)
		if !rnd.oneIn(2) {
			continue
		}
		value := 1 << rnd.below(4)
		if isOfBytes := limit.Default() > 1000; isOfBytes && rnd.oneIn(2) {
			value = 64 << rnd.below(8)
		}
		g.Limits = append(g.Limits, plan.Limit{Name: limit.String(), Value: max(value, limit.Min())})
	}
	g.unthrottleCleanerIfMapIsSmall()
	if rnd.oneIn(2) {
		g.Network.WindowBytes = 4096 << rnd.below(4)
	}
}

// wideRangeKnobs returns the knobs for which genLimits chooses among many magnitudes. The others
// stay near their minimum.
func wideRangeKnobs() []simhook.Knob { return simhook.AllKnobs()[:simhook.KnobListPage+1] }

// genNarrowRangeKnobs is genLimits for the knobs that wideRangeKnobs omits.
func (g *generator) genNarrowRangeKnobs() {
	rnd := g.sequence(rng.StreamNarrowRangeKnobs)
	if g.profile.fast || !rnd.oneIn(2) {
		return
	}
	for _, limit := range simhook.AllKnobs()[len(wideRangeKnobs()):] {
		if rnd.oneIn(2) {
			g.shrinkLimit(limit, limit.Min()<<rnd.below(2))
		}
	}
}
