package swarm

import (
	"slices"
	"strings"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
)

// withoutDisaster has the scenarios of suitable areas that have not been shown to be clean with one.
const withoutDisaster = `groups-corruption groups-memory groups-recovery groups-types queues-dead-letters streams-static`

// suitsDisaster reports whether a scenario leaves a cluster that admits the clients of a disaster. Such
// a cluster is small, so its disaster is cheap, and it has state that random workloads rarely create.
func suitsDisaster(scenario string) bool {
	if slices.Contains(strings.Fields(withoutDisaster), scenario) {
		return false
	}
	area, _, _ := strings.Cut(scenario, "-")
	return area == "records" || area == "transactions" || area == "groups" || area == "queues" || area == "streams"
}

// genDisaster gives a disaster to some plans, and to all whose only broker may refuse to start.
func (g *generator) genDisaster(noFaults bool) {
	if !noFaults && !g.profile.fast && (g.sequence(rng.StreamDisasterChoice).oneIn(6) || nemesis.CorruptsOnlyCopy(g.Plan)) {
		g.Disasters = []uint64{1}
	}
}
