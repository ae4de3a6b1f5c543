package blackbox

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
)

const day = 24 * time.Hour

// skip lets time pass on the wall clocks and in the uptimes of all nodes.
func (c *cluster) skip(d time.Duration) {
	for _, n := range c.nodes {
		n.clockShift, n.skipped = n.clockShift+d, n.skipped+d
	}
}

// Each way in which a broker can come to lead the partition keeps the arrival time, and does not renew it.
func TestDefaultRetentionCountsFromTheArrival(t *testing.T) {
	for name, disrupt := range map[string]func(c *cluster){
		"restart":  func(c *cluster) { c.restartAllWith() },
		"failover": func(c *cluster) { c.stop(c.leader("t")) },
		"new replica": func(c *cluster) {
			n := c.leader("t")
			n.crash(true)
			n.machine.ReplaceDisk(disk)
			n.start()
			c.awaitAllReady()
			c.wait("the broker leads again", func() bool { return c.leader("t") == n })
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newLedgerCluster(t, 3)
			c.skip(6 * day)
			disrupt(c)
			c.advance(10 * time.Second)
			if got := c.consume("t"); len(got) != 1 {
				t.Fatalf("records after six days: got %q, want one", got)
			}
			c.skip(2*day + time.Hour)
			c.wait("the record expires", func() bool { return c.leader("t").log("t").Start() > 0 })
		})
	}
}

func TestBackfillSurvivesAPowerLossButNotAChosenRetention(t *testing.T) {
	c := newLedgerCluster(t, 1)
	c.nodes[0].crash(true)
	c.nodes[0].start()
	c.requireEntry()
	c.alterConfig(brokerResource, "", "log.retention.ms", "604800000")
	c.awaitExpiry()
}

func TestSharedWrongClockDeletesNothingAtOnce(t *testing.T) {
	c := newCluster(t, 1, 3,
		config.Pair{Name: "log.retention.minutes", Value: "40"}, // the record is 1,000 seconds old
		config.Pair{Name: "offsets.retention.minutes", Value: "30"},
		config.Pair{Name: "offsets.topic.num.partitions", Value: "1"},
		config.Pair{Name: "offsets.retention.check.interval.ms", Value: "1000"},
		config.Pair{Name: "log.retention.check.interval.ms", Value: "1000"})
	c.awaitAllReady()
	c.createAssigned("t", 1, 2, 3)
	c.produce("t", "entry")
	hasOffset := func() bool {
		return !slices.ContainsFunc(c.nodes, func(n *node) bool { return !c.hasCommittedOffset(n) })
	}
	c.wait("the offset is committed", func() bool { return slices.ContainsFunc(c.nodes, c.commitFirstOffset) })
	for _, n := range c.nodes {
		n.clockShift = month
	}
	for _, n := range c.nodes { // a rolling restart neither hastens nor postpones the expiry
		if c.requireEntry(); !hasOffset() {
			t.Fatal("the committed offset has expired")
		}
		c.restartWith(n, func(*node) {})
		c.skip(10 * time.Minute)
	}
	c.awaitExpiry()
	c.wait("the offset expires", func() bool { return !hasOffset() })
}
