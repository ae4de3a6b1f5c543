package sim

import (
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
)

// A busy slow device writes most of its small batches as groups of hot logs (rule J13).
func TestSeedsOftenWriteGroupsOfHotLogs(t *testing.T) {
	sample.Skip(t)
	const seeds, fewest = 24, 6
	configs := []plan.Setting{{Name: "durability", Value: "fsync"}, {Name: "large.append.bytes", Value: "65536"}}
	hits := 0
	for seed := range uint64(seeds) {
		r := Run(Options{Seed: seed + 1, Virtual: 2 * time.Second, Brokers: 1, Set: configs})
		if r.Hit("hot-group") {
			hits++
		}
	}
	t.Logf("%d of %d seeds", hits, seeds)
	if hits < fewest {
		t.Errorf("seeds that hit hot-group: got %d of %d, want at least %d", hits, seeds, fewest)
	}
}
