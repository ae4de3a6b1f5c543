package swarm

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genCompaction throttles compaction so that it is almost always running, and repeatedly crashes the
// only broker, or moves the leaders of a cluster. Tombstones expire quickly.
func (g *generator) genCompaction() {
	if !g.profile.compaction {
		return
	}
	rnd := g.sequence(rng.StreamCompaction)
	for _, setting := range []plan.Setting{
		{Name: "durability", Value: "fsync"},
		{Name: "log.cleaner.backoff.ms", Value: "50"},
		{Name: "log.cleaner.min.cleanable.ratio", Value: "0"},
		{Name: "log.cleaner.io.max.bytes.per.second", Value: strconv.Itoa(20_000 << rnd.below(4))},
		{Name: "log.cleaner.delete.retention.ms", Value: strconv.Itoa([]int{0, 100, 1000}[rnd.below(3)])},
		{Name: "producer.id.expiration.ms", Value: "86400000"},
	} {
		g.Set(setting.Name, setting.Value)
	}
	g.unthrottleCleanerIfMapIsSmall()
	interval := rnd.between(250*time.Millisecond, 2*time.Second)
	for at := range g.randomTimes(rnd, interval) {
		if g.Brokers() > 1 {
			g.addFault(&nemesis.LeaderTransfer{Header: on(0, at)})
		} else if rnd.oneIn(2) {
			g.addFault(&nemesis.Crash{Header: on(1, at), Down: rnd.upTo(interval / 2)})
		} else {
			g.addFault(&nemesis.PowerLoss{Header: on(1, at), Down: rnd.upTo(interval / 2)})
		}
	}
	g.sortAndNumberFaults()
}

// unthrottleCleanerIfMapIsSmall lifts the compaction throttle if the offset map is small, because
// compaction then needs many passes.
func (g *generator) unthrottleCleanerIfMapIsSmall() {
	if slices.ContainsFunc(g.Limits, func(l plan.Limit) bool { return l.Name == simhook.KnobKeyTable.String() }) {
		g.Set("log.cleaner.io.max.bytes.per.second", "20000000")
	}
}
