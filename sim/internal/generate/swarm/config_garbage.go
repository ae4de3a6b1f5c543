package swarm

import (
	"slices"
	"strconv"

	"barnabas/core/config"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
)

// genGarbageCheck sets the intervals of all periodic cleanup in some runs, which then end with the
// check for garbage. A single broker without busy timers is cheap enough to simulate for the default
// intervals.
func (g *generator) genGarbageCheck() {
	if g.profile.fast || !g.sequence(rng.StreamGarbageCheck).oneIn(10) && !g.emphasis.checksGarbage {
		return
	}
	slow := planinfo.SlowCleanupConfigs(g.Plan)
	isBusy := !slices.Contains(slow, "log.cleaner.backoff.ms") || g.Value("log.retention.check.interval.ms") == "200"
	keepsDefaults := g.emphasis.checksGarbage && g.Brokers() == 1 && !isBusy
	for _, name := range slow {
		interval := planinfo.MaxCleanupInterval / 2
		if keepsDefaults {
			interval = defaultConfigs.Duration(name)
		}
		g.Set(name, strconv.FormatInt(interval.Milliseconds(), 10))
	}
}

var defaultConfigs, _, _ = config.Parse(nil)
