package clustertest

import (
	"fmt"
	"time"

	"barnabas/core/metadata"
)

// awaitTimeout is how much virtual time brokers get for what they must do: to start, to stop, to elect a leader.
const awaitTimeout = 5 * time.Minute

// Settle returns when each partition has a leader, and all its replicas are in sync that can be. A test that has one broker fail after the
// other calls it in between: else the second may be the only one that has all records, and the partition has no leader without it.
func (c *Cluster) Settle() {
	c.t.Helper()
	c.await("the brokers do not settle", c.unsettledReason)
}

// await returns when nothing is amiss any more, or fails the test with what is. amiss looks at the world between two of its steps.
func (c *Cluster) await(what string, pending func() string) {
	c.t.Helper()
	for end := time.Now().Add(awaitTimeout); ; time.Sleep(10 * time.Millisecond) {
		var reason string
		c.driver.do(func() { reason = pending() })
		if reason == "" {
			return
		}
		if time.Now().After(end) {
			c.t.Fatalf("clustertest: %s within %v: %s", what, awaitTimeout, reason)
		}
	}
}

// isReachable says whether clients can use the broker.
func (b *Broker) isReachable() bool {
	return b.ready && !b.partitioned && !b.paused && b.stopping == nil
}

// newestImage returns the newest metadata that a broker in reach has, or nil.
func (c *Cluster) newestImage() (newest *metadata.Image) {
	for _, b := range c.brokers {
		if b.isReachable() && (newest == nil || b.process.Image().End > newest.End) {
			newest = b.process.Image()
		}
	}
	return newest
}

// unreadyReason names the brokers that run and do not take records yet.
func (c *Cluster) unreadyReason() (reason string) {
	for _, b := range c.brokers {
		if b.process != nil && !b.ready {
			reason += fmt.Sprintf("broker %d is not ready; ", b.id)
		}
	}
	return reason
}

// unsettledReason says which broker or partition is not well yet.
func (c *Cluster) unsettledReason() string {
	if reason := c.unreadyReason(); reason != "" {
		return reason
	}
	image := c.newestImage()
	if image == nil {
		return "no broker can be reached"
	}
	for name, t := range image.Topics.All {
		for id, p := range t.Partitions.All {
			if !c.isSettled(p.Leader, p.Replicas, p.ISR) {
				return fmt.Sprintf("%s-%d is led by %d, and of its replicas %d are in sync: %d", name, id, p.Leader, p.Replicas, p.ISR)
			}
		}
	}
	return ""
}

// isSettled says whether a partition has a leader, and all replicas that can be are in sync.
func (c *Cluster) isSettled(leader int32, replicas, inSync []int32) bool {
	reached := 0
	for _, id := range replicas {
		if c.brokers[id-1].isReachable() {
			reached++
		}
	}
	return reached == 0 || leader > 0 && len(inSync) >= reached
}
