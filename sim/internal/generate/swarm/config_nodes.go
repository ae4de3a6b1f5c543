package swarm

import (
	"slices"

	"barnabas/core/config"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// localConfigs may have their defaults on some nodes without changing what a checker expects.
var localConfigs = []string{
	"large.append.bytes", "log.cleaner.dedupe.buffer.size", "log.index.interval.bytes", "open.files.max",
	"metadata.log.max.record.bytes.between.snapshots", "metadata.log.segment.ms",
	"replica.fetch.max.bytes", "replica.fetch.response.max.bytes",
}

// genUnsetMinISR leaves min.insync.replicas to its default in half of the clusters that would set 2.
func (g *generator) genUnsetMinISR() {
	const name = "min.insync.replicas"
	rnd := g.sequenceAt(rng.StreamClusterConfigs, 1<<33)
	if len(g.overrides) == 0 && g.Value(name) == "2" && rnd.oneIn(2) {
		g.unset(name)
	}
}

func (g *generator) unset(name string) {
	g.Settings = slices.DeleteFunc(g.Settings, func(s plan.Setting) bool { return s.Name == name })
}

// genNodeConfigs removes lines from the files of some nodes, in half of the clusters. A dedicated
// controller may also lack min.insync.replicas, so that the metadata may have no value for it.
func (g *generator) genNodeConfigs() {
	rnd := g.sequenceAt(rng.StreamClusterConfigs, 1<<32)
	if g.Brokers() == 1 || len(g.overrides) > 0 || rnd.oneIn(2) {
		return
	}
	for _, row := range config.Rows() {
		for id := 1; id <= g.Brokers() && g.Value(row.Name) != ""; id++ {
			isLocal := slices.Contains(localConfigs, row.Name)
			isControllersMinISR := row.Name == "min.insync.replicas" && !g.IsBroker(id)
			if isLocal && rnd.oneIn(3) || isControllersMinISR && !rnd.oneIn(4) {
				g.Set(planinfo.NodeConfig(id, row.Name), row.Default)
			}
		}
	}
}
