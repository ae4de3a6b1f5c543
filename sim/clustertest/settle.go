package clustertest

import (
	"fmt"
	"time"

	"barnabas/core/metadata"
)

// awaitTimeout is the virtual time that brokers get to start, stop or elect a leader.
const awaitTimeout = 5 * time.Minute

// Settle waits until every partition has a leader and all its reachable replicas are in sync. Call
// it between successive broker failures. Otherwise the second broker may be the only one with all
// records, and its failure leaves the partition without a leader.
func (c *Cluster) Settle() {
	c.t.Helper()
	c.await("the brokers did not settle", c.unsettledReason)
}

// await waits until pending returns "", or fails the test with its result. pending runs between
// simulation steps.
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

// isReachable reports whether clients can use the broker.
func (b *Broker) isReachable() bool {
	return b.ready && !b.partitioned && !b.paused && b.stopping == nil
}

// newestImage returns the newest metadata of any reachable broker, or nil.
func (c *Cluster) newestImage() (newest *metadata.Image) {
	for _, b := range c.brokers {
		if b.isReachable() && (newest == nil || b.process.Image().End > newest.End) {
			newest = b.process.Image()
		}
	}
	return newest
}

// unreadyReason lists the running brokers that do not accept records yet.
func (c *Cluster) unreadyReason() (reason string) {
	for _, b := range c.brokers {
		if b.process != nil && !b.ready {
			reason += fmt.Sprintf("broker %d is not ready; ", b.id)
		}
	}
	return reason
}

// unsettledReason describes a broker or partition that is not healthy yet, or returns "".
func (c *Cluster) unsettledReason() string {
	if reason := c.unreadyReason(); reason != "" {
		return reason
	}
	image := c.newestImage()
	if image == nil {
		return "no broker is reachable"
	}
	for name, t := range image.Topics.All {
		for id, p := range t.Partitions.All {
			if !c.isSettled(p.Leader, p.Replicas, p.ISR) {
				return fmt.Sprintf("%s-%d has leader %d, replicas %d, ISR %d", name, id, p.Leader, p.Replicas, p.ISR)
			}
		}
	}
	return ""
}

// isSettled reports whether a partition has a leader and all its reachable replicas are in sync.
func (c *Cluster) isSettled(leader int32, replicas, inSync []int32) bool {
	reached := 0
	for _, id := range replicas {
		if c.brokers[id-1].isReachable() {
			reached++
		}
	}
	return reached == 0 || leader > 0 && len(inSync) >= reached
}
