package planinfo

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/plan"
)

func TestAKeyChoosesTheSamePartitionAsInARealClient(t *testing.T) {
	p := &plan.Plan{Settings: []plan.Setting{{Name: "num.partitions", Value: "997"}}}
	partitioner := kgo.StickyKeyPartitioner(nil).ForTopic("orders")
	for key := "customer-0123456789"; key != ""; key = key[1:] {
		want := partitioner.Partition(&kgo.Record{Key: []byte(key)}, 997)
		if got := PartitionOf(p, &plan.Producer{Key: key}); int(got) != want {
			t.Errorf("partition of %q: got %d, want %d", key, got, want)
		}
	}
}
