package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/check"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/view"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// plan.Unclean kills a replica of the shared topic, lets the others commit without it, and then kills
// them. The operator elects the stale replica. Only the records that it lacks are no longer required,
// and the other replicas must set those aside (rule S26).

// uncleanStepTimeout bounds each wait of a plan.Unclean, and how long it keeps a broker down.
const uncleanStepTimeout = 8 * time.Second

// uncleanElection is a plan.Unclean in progress.
type uncleanElection struct {
	fault       *plan.Fault
	key         view.LogKey
	deadline    task.Instant // of the current step
	requestedAt task.Instant // when the election was last requested, or 0
}

// uncleanRequests are the operator's requests for a partition that have not caused an election. A
// delayed one causes an election the next time that the partition is offline.
type uncleanRequests struct {
	count       int
	leaderEpoch int32 // of the latest request or election
}

// injectUncleanElection injects plan.Unclean.
func (c *cluster) injectUncleanElection(f *plan.Fault) {
	s, e := c.sim, &uncleanElection{fault: f}
	index := int32(s.faultRandom(uint64(planinfo.PartitionsPerTopic(s.Plan)), f, 0))
	name := ledger.Partition{Topic: s.Plan.Topics[0], Index: index}
	s.whenAllowed(f, func() bool {
		p := c.PartitionByName(name)
		return !c.isElectingUncleanly() && p != nil && len(p.ISR) > 1 && p.Leader != metadata.NoLeader &&
			!c.mayShrinkToDataLoss() && c.Rewound == nil && !s.operatorWithholds(f.Kind)
	}, func() {
		p := c.PartitionByName(name)
		stale := s.broker(p.ISR[s.faultRandom(uint64(len(p.ISR)), f, 1)])
		e.key, c.uncleanElection = view.KeyOf(p), e
		s.crashDuringIO(stale, false, 0, uncleanStepTimeout+f.For)
		c.awaitUncleanStep(e, func(p *metadata.Partition) bool {
			if p.IsInISROrELR(stale.ID) {
				return false
			}
			e.deadline = e.deadline.Add(f.For)
			s.kernel.At(c.Now().Add(f.For), func() { c.killMembers(e, stale) })
			return true
		})
	})
}

// isElectingUncleanly reports whether a plan.Unclean is in progress.
func (c *cluster) isElectingUncleanly() bool {
	return c.uncleanElection != nil && c.Now() < c.uncleanElection.deadline
}

// awaitUncleanStep polls step until it returns true, or uncleanStepTimeout has passed.
func (c *cluster) awaitUncleanStep(e *uncleanElection, step func(*metadata.Partition) bool) {
	e.deadline = c.Now().Add(uncleanStepTimeout)
	var poll func()
	poll = func() {
		if p := c.Partition(e.key); c.uncleanElection == e && !c.Healed && c.Now() < e.deadline && p != nil && !step(p) {
			c.sim.kernel.At(c.Now().Add(faultPollInterval), poll)
		}
	}
	poll()
}

// killMembers kills the ISR and the ELR, restarts the stale replica, and requests the election.
func (c *cluster) killMembers(e *uncleanElection, stale *broker) {
	s, p := c.sim, c.Partition(e.key)
	if s.Healed || p == nil {
		return
	}
	s.restartAfter(stale, 0)
	survivors := slices.DeleteFunc(slices.Clone(c.voters()), func(v *broker) bool { return p.IsInISROrELR(v.ID) })
	if len(survivors) <= len(c.voters())/2 {
		return // no controller would remain
	}
	for _, id := range slices.Concat(p.ISR, p.ELR) {
		s.crashDuringIO(s.broker(id), false, 0, uncleanStepTimeout)
	}
	c.awaitUncleanStep(e, func(p *metadata.Partition) bool {
		if c.Now().Sub(e.requestedAt) > time.Second && c.mayElectUncleanly(p) {
			e.requestedAt = c.Now()
			c.uncleanRequests[e.key] = uncleanRequests{c.uncleanRequests[e.key].count + 1, p.LeaderEpoch}
			c.admin().ElectUnclean(ledger.Partition{Topic: p.Topic, Index: p.ID})
		}
		return false // accountForUncleanElection ends the step
	})
}

// mayElectUncleanly reports whether an election is possible, and the records that it loses are known.
// A former leader that is still running could commit more, and a damaged replica needs its keeper.
func (c *cluster) mayElectUncleanly(p *metadata.Partition) bool {
	key := view.KeyOf(p)
	return p.Leader == metadata.NoLeader && c.Rewound == nil &&
		slices.ContainsFunc(p.Replicas, func(id int32) bool { return !c.IsFenced(id) }) &&
		!c.sim.checks.Repair.HasDamage(func(d *check.Damage) bool { return d.Key == key }) &&
		!slices.ContainsFunc(p.Replicas, func(id int32) bool {
			b := c.sim.broker(id)
			r := b.Replica(key)
			return c.ZombieOf(id) != nil || b.node.Alive() && (p.IsInISROrELR(id) || !b.HasIntactDisk()) || r != nil && r.IsLeader()
		})
}

// accountForUncleanElection lowers the guarantee if p is the result of a requested unclean election.
func (c *cluster) accountForUncleanElection(p *metadata.Partition) {
	s, e, key := c.sim, c.uncleanElection, view.KeyOf(p)
	requests := c.uncleanRequests[key]
	if requests.count == 0 || p.Leader == metadata.NoLeader || p.LeaderEpoch <= requests.leaderEpoch {
		return
	}
	isAwaited := e != nil && e.requestedAt != 0 && e.key == key
	if isAwaited {
		c.uncleanElection = nil
	}
	if !p.Recovering {
		return // a member returned first
	}
	c.uncleanRequests[key] = uncleanRequests{requests.count - 1, p.LeaderEpoch}
	name := ledger.Partition{Topic: p.Topic, Index: p.ID}
	known, end := s.ledger.End(name), s.checks.ForgetUnelected(p)
	if s.forgetFrom(name, end); end < known {
		s.probe("unclean-election-lost-records")
		if c.HasStore {
			s.probe("unclean-election-tiered")
		}
	}
	s.trace(func() string { return fmt.Sprintf("%s loses the offsets from %d in an unclean election", name, end) })
	for _, b := range s.brokers {
		if !b.node.Alive() {
			s.replacedUncleanlyAt[b.Address] = c.Now()
			if isAwaited {
				s.restartAfter(b, e.fault.Down)
			}
		}
	}
}
