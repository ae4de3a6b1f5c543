package blackbox

import (
	"testing"
	"time"

	"barnabas/core/protocol/protocoltest"
	"barnabas/core/replica"
)

// updateCounter counts how often replicas apply metadata or advance an offset.
type updateCounter struct {
	replica.Observer
	count int
}

func (u *updateCounter) Observe(*replica.Partition) { u.count++ }

// A metadata batch costs what it changes. A failover changes a large topic in many batches, so
// applying the whole topic for each would be quadratic.
func TestMetadataBatchAppliesOnlyChangedPartitions(t *testing.T) {
	for _, partitions := range []int32{10, 100} {
		c, updates := newNodes(t, 1, 1), &updateCounter{}
		n := c.nodes[0]
		n.observer = updates
		n.start()
		c.awaitAllReady()
		c.request(n, protocoltest.CreateTopic("t", partitions, 1))
		c.advance(time.Second)
		updates.count = 0
		c.request(n, protocoltest.CreatePartitions("t", partitions+1, 0))
		if c.advance(time.Second); updates.count != 1 {
			t.Errorf("replica updates for one more partition than %d: got %d, want 1", partitions, updates.count)
		}
	}
}
