package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/sim/client"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// A cluster must go on when one fault stays for good. All others end, nobody writes any more, and nothing helps: whatever the other brokers can
// finish without the one that is out, they must finish.

// outageRecoveryTimeout is how long a cluster may take for that, and outageGroupsTimeout what consumer groups may take besides: their members may ask brokers that do
// not answer.
const (
	outageRecoveryTimeout = 25 * time.Second
	outageGroupsTimeout   = 60 * time.Second
)

// outageStablePeriod is how long all must be well for that: longer than any broker may be silent. A controller that takes all others for dead does so
// one after the other.
const outageStablePeriod = 5 * time.Second

// outage is the fault that stays.
type outage struct {
	kind   outageKind
	broker *broker // that it is about
	peer   *broker // … and from whom that one is cut off; nil: not only from one
}

type outageKind uint8

// The faults that may stay.
const (
	outagePaused outageKind = iota
	outageIsolated
	outageLinkDown
	outageDown     // for good, as far as the others know
	outageDiskFull // its disk is
	numOutageKinds
)

func (o *outage) String() string {
	return [...]string{"stands still", "is cut off", "is cut off from one other broker", "is gone", "has a full disk"}[o.kind]
}

// affects says whether the others can't expect anything of the broker.
func (o *outage) affects(id int32) bool { return id == o.broker.id || o.peer != nil && id == o.peer.id }

// checkAvailabilityDuringOutage ends all faults but one, and judges what the others do.
func (c *cluster) checkAvailabilityDuringOutage() {
	s := c.sim
	spare := c.dispensableBrokers()
	if len(spare) == 0 || s.shouldStop() || !s.plan.Has(plan.Pause, 0) && !s.plan.Has(plan.Split, 0) {
		return
	}
	choose := func(n int, which uint64) int {
		return int(s.kernel.Random.Below(uint64(n), rng.StreamOutage, s.plan.Seed, which))
	}
	c.killClone()
	if c.isVoterChangePending() || c.image.End == 0 || c.rewound != nil {
		return // who can be done without is not known yet; and the first start needs all nodes
	}
	c.inOutage = true
	o := &outage{broker: spare[choose(len(spare), 0)], kind: outageKind(choose(int(numOutageKinds), 1))}
	if o.kind == outageLinkDown && usesTransactions(s.plan) {
		// A coordinator that does not hear that another one has taken its place tells offsets that are old by now, as in Kafka (docs/CLAIMS.md).
		o.kind = outageIsolated
	}
	s.healExcept(o.broker)
	c.beginOutage(o, choose)
	since, begin, renewed := s.kernel.Now(), s.kernel.Now(), false
	for !s.shouldStop() {
		if o.kind == outagePaused && o.broker.node.Alive() {
			o.broker.node.Pause() // also when an earlier pause ends
		}
		s.runUntil(s.kernel.Now().Add(100 * time.Millisecond))
		if !slices.Contains(c.dispensableBrokers(), o.broker) {
			return // a voter with a new disk has taken its place meanwhile
		}
		reason, timeout := c.pendingPartitionsDuring(o), outageRecoveryTimeout
		if reason == "" && o.kind != outageLinkDown && !(o.kind == outageDiskFull && c.isSoleISRLeader(o.broker)) { // of groups nothing is asked where one link alone is cut
			reason, timeout = c.pendingGroupsDuringOutage(), outageRecoveryTimeout+outageGroupsTimeout
		}
		switch now := s.kernel.Now(); {
		case reason != "":
			since = now
			if now.Sub(begin) >= timeout && !s.isMakingProgress() {
				s.reportInternalViolation("GoesOnWithout", fmt.Sprintf("%v after the last other fault, and broker %d %s: %s%s", now.Sub(begin), o.broker.id, o, reason, s.describeReplicas()))
				return
			}
		case now.Sub(since) >= outageStablePeriod && !renewed:
			since, begin, renewed = now, now, true
			c.reassignAndRestart(o, choose)
		case now.Sub(since) >= outageStablePeriod:
			s.probe("went-on-without-one")
			return
		}
	}
}

// reassignAndRestart has an operator do what is due when a broker is gone: give its part of some partition to another one, and start a third anew.
func (c *cluster) reassignAndRestart(o *outage, choose func(n int, which uint64) int) {
	s := c.sim
	var others []*broker
	for _, b := range s.brokers {
		if !o.affects(b.id) && b.up && s.plan.Keeps(int(b.id)) {
			others = append(others, b)
		}
	}
	if len(others) == 0 {
		return
	}
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			at := slices.Index(p.Replicas, o.broker.id)
			free := slices.IndexFunc(others, func(b *broker) bool { return !slices.Contains(p.Replicas, b.id) })
			if at < 0 || free < 0 || p.IsMoving() || client.IsAdministered(p.Topic) || choose(2, uint64(10+p.ID)) == 0 {
				continue
			}
			replicas := slices.Clone(p.Replicas)
			replicas[at] = others[free].id
			c.admin().Reassign(ledger.Partition{Topic: p.Topic, Index: p.ID}, replicas)
		}
	}
	s.crash(others[choose(len(others), 3)], false, planinfo.MaxDowntime/4)
}

// beginOutage has the fault happen. It lasts until everything is healed.
func (c *cluster) beginOutage(o *outage, choose func(n int, which uint64) int) {
	s, how := c.sim, plan.FromAll
	switch o.kind {
	case outagePaused:
		return
	case outageDown:
		c.keptDown = o.broker
		if o.broker.node.Alive() {
			s.countFault("P1")
			o.broker.crash(false)
		}
		return
	case outageLinkDown:
		others := slices.DeleteFunc(slices.Clone(s.brokers), func(b *broker) bool { return b == o.broker })
		o.peer = others[choose(len(others), 2)]
		how = plan.FromOne
	}
	if !o.broker.node.Alive() {
		o.broker.start()
	}
	o.broker.node.Resume()
	if o.kind == outageDiskFull {
		c.fullDiskBroker = o.broker
		o.broker.disk.Fill(s.kernel.Now().Add(time.Hour), 0)
		return
	}
	s.partitionFrom(o.broker, o.peer, &plan.Fault{Kind: plan.Split, Broker: o.broker.id, How: how, For: time.Hour})
}

// dispensableBrokers returns the brokers without any one of which the others can elect a controller.
func (c *cluster) dispensableBrokers() []*broker {
	if len(c.voters()) >= 3 && c.allVotersCurrent() {
		return c.sim.brokers
	}
	return slices.DeleteFunc(slices.Clone(c.sim.brokers), func(b *broker) bool { return c.isVoter(b) })
}

// pendingPartitionsDuring says what the others have not finished, or nothing.
func (c *cluster) pendingPartitionsDuring(o *outage) string {
	isOut := o.kind != outageLinkDown && o.kind != outageDiskFull // that one may still lead what nobody writes to
	for name, t := range c.image.Topics.All {
		for id, p := range t.Partitions.All {
			switch {
			case !slices.ContainsFunc(p.ISR, func(id int32) bool { return !o.affects(id) }): // nobody else has everything
			case p.AwaitsLogComparison() && len(slices.DeleteFunc(slices.Clone(p.Replicas), o.affects)) < 2 &&
				slices.ContainsFunc(slices.Concat(p.ISR, p.ELR), o.affects): // no second log confirms the unverified one (rule S10)
			case p.Leader == metadata.NoLeader || isOut && p.Leader == o.broker.id:
				return fmt.Sprintf("%s-%d is led by %d, and in sync are %d", name, id, p.Leader, p.ISR)
			case c.sim.leaderReplica(p) == nil:
				return fmt.Sprintf("broker %d does not know that it leads %s-%d", p.Leader, name, id)
			case isOut && slices.Contains(p.ISR, o.broker.id):
				return fmt.Sprintf("the broker that is gone counts as in sync with %s-%d: %d", name, id, p.ISR)
			case slices.ContainsFunc(p.Replicas, func(id int32) bool { return !o.affects(id) && !p.IsInISR(id) }):
				return fmt.Sprintf("with %s-%d only %d are in sync, of %d", name, id, p.ISR, p.Replicas)
			case p.IsMoving() && !slices.ContainsFunc(p.Target(), o.affects):
				return fmt.Sprintf("the move of %s-%d to %d does not end", name, id, p.Target())
			}
		}
	}
	return ""
}

// isSoleISRLeader says whether the broker leads a partition that no other one could lead.
func (c *cluster) isSoleISRLeader(b *broker) bool {
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if p.Leader == b.id && len(p.ISR) == 1 {
				return true
			}
		}
	}
	return false
}

// pendingGroupsDuringOutage says what consumer groups have not finished, or nothing. They can't go on where too few replicas are left.
func (c *cluster) pendingGroupsDuringOutage() string {
	minISR := c.sim.brokers[0].config.Int("min.insync.replicas")
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if p.Leader == metadata.NoLeader || len(p.ISR) < min(minISR, len(p.Replicas)) {
				return ""
			}
		}
	}
	return c.sim.pendingGroups()
}
