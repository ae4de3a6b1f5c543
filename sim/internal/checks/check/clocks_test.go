package check

import (
	"math"
	"testing"

	"barnabas/core/metadata"
	"barnabas/sim/plan"
)

func TestRetentionNeedsTwoWrongClocks(t *testing.T) {
	c := newCheckers(3).Clocks
	c.env.Plan = &plan.Plan{Topics: []string{"orders"}}
	for _, step := range []struct {
		broker        int32
		errorMs, want int64
	}{{1, 500, 0}, {1, 900, 0}, {2, -700, 0}, {2, 300, 300}, {3, 2000, 900}} {
		c.OnRead(step.broker, step.errorMs)
		if got := c.AgreedError(); got != step.want {
			t.Errorf("%+v: got %d", step, got)
		}
	}
	c.onPartitionChange(&metadata.Partition{Topic: "orders", Replicas: []int32{1}})
	if got := c.AgreedError(); got != math.MaxInt64 {
		t.Errorf("with one replica: got %d, want no bound", got)
	}
}
