package blackbox

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
)

// With durability=replicated, an acknowledged record is in the page cache. If all processes crash
// but the machines keep running, nothing is lost, and two of three brokers resume without the third
// (rule S10). After a power loss, the third may be the only one with all records.
func TestProcessesMayDieUnderReplicated(t *testing.T) {
	for _, power := range []bool{false, true} {
		c := newCluster(t, 1, 3, config.Pair{Name: "durability", Value: "replicated"})
		c.awaitAllReady()
		c.createTopic("t", c.nodes[0])
		const count = 5
		for i := range count {
			if !c.produce("t", fmt.Sprint(i)) {
				t.Fatal("produce failed")
			}
		}
		absent := c.leader("t")
		absent.crash(power) // the last leader crashes together with the others
		for _, n := range c.nodes {
			if n != absent {
				n.crash(power)
			}
		}
		for _, n := range c.nodes {
			if n != absent {
				n.start()
			}
		}
		if power {
			c.advance(30 * time.Second)
			if p := c.nodes[absent.id%3].partition("t"); p == nil || p.Leader != metadata.NoLeader {
				t.Errorf("after a power loss, a replica that may lack records leads: %+v", p)
			}
			absent.start()
		}
		if got := c.consume("t"); !power && len(got) != count {
			t.Errorf("records: got %d, want %d", len(got), count)
		}
		if !c.produce("t", "more") {
			t.Errorf("power loss %t: produce failed afterward", power)
		}
	}
}
