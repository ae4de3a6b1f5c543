package swarm

import (
	"slices"

	"barnabas/core/config"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
)

// localConfigs may have their defaults on some nodes without changing what a checker expects.
var localConfigs = []string{
	"large.append.bytes", "log.cleaner.dedupe.buffer.size", "log.index.interval.bytes", "open.files.max",
	"metadata.log.max.record.bytes.between.snapshots", "metadata.log.segment.ms",
	"replica.fetch.max.bytes", "replica.fetch.response.max.bytes",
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
