package swarm

import (
	"strings"

	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/kernel"
)

// variations has the configs that suit any workload and any fault, with their values. The limits among
// them are beyond what the workloads need, so a rejection shows that a broker counts wrongly.
var variations = []struct{ name, values string }{
	{"compression.gzip.level", "1 9"},
	{"compression.lz4.level", "1 17"},
	{"compression.zstd.level", "-5 1"},
	{"log.flush.interval.messages", "1 20"},
	{"log.flush.interval.ms", "10 1000"},
	{"log.flush.scheduler.interval.ms", "100 3000"},
	{"log.roll.hours", "1 24"},
	{"log.roll.jitter.hours", "1"},
	{"log.segment.bytes", "16777216"},
	{"max.decompressed.message.bytes", "16777216"},
	{"quarantine.max.bytes", "0 268435456"},
	{"client.state.max.bytes", "8388608 67108864"},
	{"producer.state.max.entries", "20000"},

	{"auto.leader.rebalance.enable", "false"},
	{"follower.replication.throttled.rate", "1000000"},
	{"replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"},

	{"group.consumer.assignors", "range,uniform"},
	{"group.consumer.max.assignment.interval.ms", "60000"},
	{"group.consumer.max.heartbeat.interval.ms", "20000"},
	{"group.consumer.max.session.timeout.ms", "120000"},
	{"group.consumer.max.size", "200"},
	{"group.max.session.timeout.ms", "600000"},
	{"group.max.size", "200"},
	{"offset.metadata.max.bytes", "1024"},
	{"offsets.commit.timeout.ms", "3000"},
	{"offsets.topic.segment.bytes", "1048576"},

	{"transaction.max.timeout.ms", "600000"},
	{"transaction.state.log.segment.bytes", "1048576"},
	{"transactional.id.expiration.ms", "259200000"},
}

// genVariations sets a quarter of the variations in half of the runs, unless the plan has set them.
func (g *generator) genVariations() {
	if !g.sequence(rng.StreamConfigVariations).oneIn(2) {
		return
	}
	for _, v := range variations {
		rnd := g.sequenceAt(rng.StreamConfigVariations, kernel.HashBytes([]byte(v.name)))
		if rnd.oneIn(4) && g.Value(v.name) == "" {
			g.Set(v.name, pick(rnd, strings.Fields(v.values)...))
		}
	}
}
