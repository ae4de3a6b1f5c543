package sim

import (
	"fmt"
	"time"

	"barnabas/core/metadata"
	"barnabas/sim/internal/rng"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// Traffic hides lost wakeups, because the next request makes the broker re-examine its state. So
// after all clients have stopped, an admin client triggers one change and disconnects. The brokers
// must complete that change without any further requests.

// idleProgressTimeout is how long the brokers may take unless a follower is still catching up, and
// idleAdminTime is how long the admin client stays connected.
const (
	idleProgressTimeout = 30 * time.Second
	idleAdminTime       = 2 * time.Second
)

// checkProgressWhileIdle reassigns a partition or restarts a broker, and checks that the cluster
// settles without client traffic.
func (c *cluster) checkProgressWhileIdle() {
	s := c.sim
	s.causes.Count("Liveness/idle", !s.shouldStop())
	if s.shouldStop() {
		return
	}
	what := c.reassignRandomPartition()
	if what == "" {
		b := s.brokers[s.kernel.Random.Below(uint64(len(s.brokers)), rng.StreamIdleCheck, s.plan.Seed, 2)]
		what = fmt.Sprintf("broker %d was restarted", b.id)
		s.stop(b, &plan.Fault{Down: time.Second})
	}
	s.runUntil(s.kernel.Now().Add(idleAdminTime))
	for _, host := range s.clientHosts {
		if host.Node.Alive() {
			host.Crash(false)
		}
	}
	for deadline := s.kernel.Now().Add(idleProgressTimeout); !s.shouldStop(); {
		s.runUntil(s.kernel.Now().Add(100 * time.Millisecond))
		reason := c.pendingIdleWork()
		if reason == "" {
			s.probe("finished-in-silence")
			return
		}
		if !s.isMakingProgress() && s.kernel.Now() >= deadline && !s.awaitsOnlyStore() {
			s.reportInternalViolation("Liveness", fmt.Sprintf("%s, and the cluster did not settle within %v without traffic: %s%s", what, idleProgressTimeout, reason, s.describeReplicas()))
			return
		}
	}
}

// reassignRandomPartition, in half of the runs, moves each replica of a random partition to the
// next broker. It returns a description of the reassignment, or "" if there was none.
func (c *cluster) reassignRandomPartition() string {
	s := c.sim
	choose := func(n int, which uint64) int {
		return int(s.kernel.Random.Below(uint64(n), rng.StreamIdleCheck, s.plan.Seed, which))
	}
	var all []*metadata.Partition
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			all = append(all, p)
		}
	}
	var dataBrokers []int32
	for _, b := range s.brokers {
		if s.plan.Keeps(int(b.id)) {
			dataBrokers = append(dataBrokers, b.id)
		}
	}
	if len(all) == 0 || len(dataBrokers) < 2 || choose(2, 0) == 0 {
		return ""
	}
	p, to := all[choose(len(all), 1)], make([]int32, 0, len(dataBrokers))
	for _, id := range p.Replicas {
		to = append(to, dataBrokers[(int(id-dataBrokers[0])+1)%len(dataBrokers)])
	}
	c.adminClient = nil // the previous one has been killed
	c.admin().Reassign(ledger.Partition{Topic: p.Topic, Index: p.ID}, to)
	return fmt.Sprintf("%s-%d was reassigned from %d to %d", p.Topic, p.ID, p.Replicas, to)
}

// pendingIdleWork describes work that the brokers have not finished, or returns "".
func (c *cluster) pendingIdleWork() string {
	for _, b := range c.sim.brokers {
		if !b.up {
			return fmt.Sprintf("broker %d is not up", b.id)
		}
	}
	if reason := c.pendingWork(); reason != "" {
		return reason
	}
	for _, b := range c.sim.brokers {
		if b.process.Replicas() == nil {
			continue
		}
		for p := range b.process.Replicas().All {
			if p.HighWatermark() < p.Log.End() {
				return fmt.Sprintf("broker %d has committed %s up to %d, but its log end offset is %d", b.id, p.Log.Name, p.HighWatermark(), p.Log.End())
			}
		}
	}
	return c.sim.findLeak()
}
