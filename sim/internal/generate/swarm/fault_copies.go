package swarm

import (
	"slices"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genInterruptedCopies makes a copy of a compacted log outlast its leader (rule S33), in most
// clusters that purge tombstones quickly. Otherwise such a copy is rare and takes one fetch, and all
// replicas that could continue it have compacted equally far.
func (g *generator) genInterruptedCopies(noFaults bool) {
	rnd, brokers := g.sequenceAt(rng.StreamAbsence, 3<<32), g.dataBrokers()
	retention := g.Value("log.cleaner.delete.retention.ms")
	purges := planinfo.HasCompactedTopic(g.Plan) && retention != "" && planinfo.ParseMillis(retention) <= time.Second
	hasThirdReplica := len(brokers) >= 3 && !slices.Contains([]string{"1", "2"}, g.Value("default.replication.factor"))
	isEligible := !noFaults && !g.Compound && len(g.overrides) == 0 && !nemesis.Has[*nemesis.ThrottledDisk](g.Plan)
	if !isEligible || !purges || !hasThirdReplica || rnd.oneIn(3) {
		return
	}
	g.configureUnevenCopies(pick(rnd, brokers...))
	// Amid the other faults, too little is written and compacted for a replica to miss a purge.
	end := g.Virtual / 2
	g.Faults = slices.DeleteFunc(g.Faults, func(f plan.Fault) bool { return f.At < end && !nemesis.Is[*nemesis.Growth](f) })
	const minOutage, maxOutage = 6 * time.Second, 8 * time.Second
	for at := rnd.between(time.Second, planinfo.MaxDowntime); at+maxOutage < end; at += maxOutage {
		outage, down := rnd.between(minOutage, maxOutage), rnd.between(time.Second, planinfo.MaxDowntime)
		g.insertFault(&nemesis.Stop{Header: on(pick(rnd, brokers...), at), Restart: nemesis.Restart{Down: outage}})
		at += outage
		h := nemesis.Header{At: at, When: "copy-served"} // it hits the leader
		g.insertFault(pick[nemesis.Fault](rnd,
			&nemesis.Crash{Header: h, Down: down},
			&nemesis.Stop{Header: h, Restart: nemesis.Restart{Down: down}},
			&nemesis.Partition{Header: h, Peers: plan.FromBrokers, For: 2 * down}))
	}
}

// configureUnevenCopies makes fetches small, and compaction frequent on all brokers but one.
func (g *generator) configureUnevenCopies(slowBroker int32) {
	g.Set("log.cleaner.min.cleanable.ratio", "0")
	for _, id := range g.dataBrokers() {
		if name := planinfo.NodeConfig(int(id), "replica.fetch.max.bytes"); g.Value(name) != "" {
			g.Set(name, "1024")
		}
	}
	if g.Value("replica.fetch.max.bytes") != "1" {
		g.Set("replica.fetch.max.bytes", "1024")
	}
	// The check for garbage needs frequent compaction on all nodes.
	if _, checksGarbage := planinfo.CleanupDelay(g.Plan); !checksGarbage {
		g.Set(planinfo.NodeConfig(int(slowBroker), "log.cleaner.backoff.ms"), "15000")
	}
}
