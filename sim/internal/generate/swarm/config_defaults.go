package swarm

import (
	"slices"
	"time"

	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// This file chooses broker configs that affect every topic or every client. Each is set in few
// runs, because it weakens what the checkers can verify.

// genBrokerDefaults runs after the workloads are chosen, because some configs suit only certain
// clients.
func (g *generator) genBrokerDefaults() {
	if g.profile.fast {
		return
	}
	rnd := g.sequence(rng.StreamBrokerDefaults)
	set := func(oneIn uint64, possible bool, name string, values ...string) (chosen bool) {
		on, value := rnd.oneIn(oneIn), values[rnd.below(uint64(len(values)))]
		if on && possible {
			g.Set(name, value)
		}
		return on && possible
	}
	set(10, true, "log.message.timestamp.type", "LogAppendTime")
	if set(10, true, "compression.type", "snappy", "lz4", "snappy", "lz4", "uncompressed", "gzip", "zstd") {
		g.capFetchWaits()
	}
	g.genCodecs()
	set(6, true, "max.incremental.fetch.session.cache.slots", "0", "1", "2")
	set(6, !g.scale.largeBatches && g.focus == noFocus, "decompressed.max.bytes", "65536")
	set(6, !g.scale.largeBatches, "socket.request.max.bytes", "1048576")
	set(6, true, "log.initial.task.delay.ms", "0", "100")
	set(10, true, "log.cleaner.enable", "false")
	set(6, true, "log.cleaner.dedupe.buffer.size", "1048576")
	if set(4, g.Brokers() == 1, "metadata.log.max.record.bytes.between.snapshots", "1000", "10000") {
		set(2, true, "metadata.log.max.snapshot.interval.ms", "500", "5000")
		set(2, true, "metadata.log.segment.ms", "1000", "10000")
		set(2, true, "metadata.log.segment.bytes", "1048576")
	}
	alone, churned := false, false
	for i := range g.Clients {
		alone, churned = alone || len(g.Clients[i].TopicOwners) > 0, churned || len(g.Clients[i].Churns) > 0
	}
	set(3, alone, "auto.create.topics.enable", "false") // the topic model client then creates the other topics too
	set(2, alone && !churned, "delete.topic.enable", "false")
}

// genCodecs makes some producers compress, rarely with the slow codecs. It skips runs in which
// consumers wait long for fetch.min.bytes, because compressed sizes are unpredictable. It also
// skips runs with large requests, and runs in which brokers recompress.
func (g *generator) genCodecs() {
	rnd := g.sequence(rng.StreamCodecs)
	waits := func(c plan.Consumer) bool { return c.BytesMin > 1 && c.WaitMax > 10*time.Second }
	for i := range g.Clients {
		c := &g.Clients[i]
		if slices.ContainsFunc(c.Consumers, waits) || slices.ContainsFunc(c.Churns, func(c plan.Churn) bool { return waits(c.Consumer) }) {
			return
		}
	}
	// the last two use large requests
	if !rnd.oneIn(4) || g.Value("compression.type") != "" || g.scale.largeBatches || g.focus != noFocus {
		return
	}
	codecs := plan.Codecs()
	for i := range g.Clients {
		for k := range g.Clients[i].Producers {
			codec := codecs[rnd.below(2)]
			if rnd.oneIn(8) {
				codec = codecs[2+rnd.below(2)]
			}
			if p := &g.Clients[i].Producers[k]; rnd.oneIn(2) && (codec != "zstd" || p.Version >= 7) {
				p.Codec = codec
			}
		}
	}
}

// capFetchWaits limits how long consumers wait for fetch.min.bytes, because compressed sizes are
// unpredictable.
func (g *generator) capFetchWaits() {
	hurry := func(c *plan.Consumer) { c.WaitMax = min(c.WaitMax, 5*time.Second) }
	for i := range g.Clients {
		for k := range g.Clients[i].Consumers {
			hurry(&g.Clients[i].Consumers[k])
		}
		for k := range g.Clients[i].Churns {
			hurry(&g.Clients[i].Churns[k].Consumer)
		}
	}
}
