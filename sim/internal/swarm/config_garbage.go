package swarm

import (
	"strconv"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
)

// genGarbageCheck makes all periodic cleanup frequent in a tenth of the runs, which then end with
// the check for garbage.
func (g *generator) genGarbageCheck() {
	if g.profile.fast || !g.sequence(rng.StreamGarbageCheck).oneIn(10) {
		return
	}
	for _, name := range planinfo.SlowCleanupConfigs(g.Plan) {
		g.Set(name, strconv.FormatInt(planinfo.MaxCleanupInterval.Milliseconds()/2, 10))
	}
}
