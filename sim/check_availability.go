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

// goOnTime is how long a cluster may take for that, and goOnGroups what consumer groups may take besides: their members may ask brokers that do
// not answer.
const (
	goOnTime   = 25 * time.Second
	goOnGroups = 60 * time.Second
)

// goesOnFor is how long all must be well for that: longer than any broker may be silent. A controller that takes all others for dead does so
// one after the other.
const goesOnFor = 5 * time.Second

// outage is the fault that stays.
type outage struct {
	kind outageKind
	out  *broker // that it is about
	from *broker // … and from whom that one is cut off; nil: not only from one
}

type outageKind uint8

// The faults that may stay.
const (
	frozen outageKind = iota
	cutOff
	cutOffFromOne
	gone // for good, as far as the others know
	full // its disk is
	outageKinds
)

func (o *outage) String() string {
	return [...]string{"stands still", "is cut off", "is cut off from one other broker", "is gone", "has a full disk"}[o.kind]
}

// excuses says whether the others can't expect anything of the broker.
func (o *outage) excuses(id int32) bool { return id == o.out.id || o.from != nil && id == o.from.id }

// goOnWithout ends all faults but one, and judges what the others do.
func (c *cluster) goOnWithout() {
	w := c.world
	spare := c.spare()
	if len(spare) == 0 || w.over() || !w.plan.Has(plan.Pause, 0) && !w.plan.Has(plan.Split, 0) {
		return
	}
	draw := func(n int, which uint64) int {
		return int(w.kernel.Random.Below(uint64(n), rng.StreamOutage, w.plan.Seed, which))
	}
	c.killClone()
	if c.isChanging() || c.image.End == 0 || c.rewound != nil {
		return // who can be done without is not known yet; and the first start needs all nodes
	}
	c.holds = true
	o := &outage{out: spare[draw(len(spare), 0)], kind: outageKind(draw(int(outageKinds), 1))}
	if o.kind == cutOffFromOne && hasTransactors(w.plan) {
		// A coordinator that does not hear that another one has taken its place tells offsets that are old by now, as in Kafka (docs/CLAIMS.md).
		o.kind = cutOff
	}
	w.healBut(o.out)
	c.begin(o, draw)
	since, begin, renewed := w.kernel.Now(), w.kernel.Now(), false
	for !w.over() {
		if o.kind == frozen && o.out.node.Alive() {
			o.out.node.Pause() // also when an earlier pause ends
		}
		w.runUntil(w.kernel.Now().Add(100 * time.Millisecond))
		if !slices.Contains(c.spare(), o.out) {
			return // a voter with a new disk has taken its place meanwhile
		}
		why, most := c.standsWithout(o), goOnTime
		if why == "" && o.kind != cutOffFromOne && !(o.kind == full && c.leadsAlone(o.out)) { // of groups nothing is asked where one link alone is cut
			why, most = c.groupsWithout(), goOnTime+goOnGroups
		}
		switch now := w.kernel.Now(); {
		case why != "":
			since = now
			if now.Sub(begin) >= most && !w.isReading() {
				w.judge("GoesOnWithout", fmt.Sprintf("%v after the last other fault, and broker %d %s: %s%s", now.Sub(begin), o.out.id, o, why, w.describe()))
				return
			}
		case now.Sub(since) >= goesOnFor && !renewed:
			since, begin, renewed = now, now, true
			c.renewWithout(o, draw)
		case now.Sub(since) >= goesOnFor:
			w.sometimes("went-on-without-one")
			return
		}
	}
}

// renewWithout has an operator do what is due when a broker is gone: give its part of some partition to another one, and start a third anew.
func (c *cluster) renewWithout(o *outage, draw func(n int, which uint64) int) {
	w := c.world
	var others []*broker
	for _, b := range w.brokers {
		if !o.excuses(b.id) && b.up && w.plan.Keeps(int(b.id)) {
			others = append(others, b)
		}
	}
	if len(others) == 0 {
		return
	}
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			at := slices.Index(p.Replicas, o.out.id)
			free := slices.IndexFunc(others, func(b *broker) bool { return !slices.Contains(p.Replicas, b.id) })
			if at < 0 || free < 0 || p.IsMoving() || client.IsAdministered(p.Topic) || draw(2, uint64(10+p.ID)) == 0 {
				continue
			}
			replicas := slices.Clone(p.Replicas)
			replicas[at] = others[free].id
			c.administrator().Move(ledger.Partition{Topic: p.Topic, Index: p.ID}, replicas)
		}
	}
	w.crash(others[draw(len(others), 3)], false, planinfo.MaxDowntime/4)
}

// begin has the fault happen. It lasts until everything is healed.
func (c *cluster) begin(o *outage, draw func(n int, which uint64) int) {
	w, how := c.world, plan.FromAll
	switch o.kind {
	case frozen:
		return
	case gone:
		c.away = o.out
		if o.out.node.Alive() {
			w.count("P1")
			o.out.crash(false)
		}
		return
	case cutOffFromOne:
		others := slices.DeleteFunc(slices.Clone(w.brokers), func(b *broker) bool { return b == o.out })
		o.from = others[draw(len(others), 2)]
		how = plan.FromOne
	}
	if !o.out.node.Alive() {
		o.out.start()
	}
	o.out.node.Resume()
	if o.kind == full {
		c.filled = o.out
		o.out.machine.Fill(w.kernel.Now().Add(time.Hour), 0)
		return
	}
	w.splitFrom(o.out, o.from, &plan.Fault{Kind: plan.Split, Broker: o.out.id, How: how, For: time.Hour})
}

// spare returns the brokers without any one of which the others can elect a controller.
func (c *cluster) spare() []*broker {
	if len(c.voters()) >= 3 && c.haveSeats() {
		return c.world.brokers
	}
	return slices.DeleteFunc(slices.Clone(c.world.brokers), func(b *broker) bool { return c.votes(b) })
}

// standsWithout says what the others have not finished, or nothing.
func (c *cluster) standsWithout(o *outage) string {
	isOut := o.kind != cutOffFromOne && o.kind != full // that one may still lead what nobody writes to
	for name, t := range c.image.Topics.All {
		for id, p := range t.Partitions.All {
			switch {
			case !slices.ContainsFunc(p.ISR, func(id int32) bool { return !o.excuses(id) }): // nobody else has everything
			case p.AwaitsLogComparison() && len(slices.DeleteFunc(slices.Clone(p.Replicas), o.excuses)) < 2 &&
				slices.ContainsFunc(slices.Concat(p.ISR, p.ELR), o.excuses): // no second log confirms the unverified one (rule S10)
			case p.Leader == metadata.NoLeader || isOut && p.Leader == o.out.id:
				return fmt.Sprintf("%s-%d is led by %d, and in sync are %d", name, id, p.Leader, p.ISR)
			case c.world.leading(p) == nil:
				return fmt.Sprintf("broker %d does not know that it leads %s-%d", p.Leader, name, id)
			case isOut && slices.Contains(p.ISR, o.out.id):
				return fmt.Sprintf("the broker that is gone counts as in sync with %s-%d: %d", name, id, p.ISR)
			case slices.ContainsFunc(p.Replicas, func(id int32) bool { return !o.excuses(id) && !p.IsInISR(id) }):
				return fmt.Sprintf("with %s-%d only %d are in sync, of %d", name, id, p.ISR, p.Replicas)
			case p.IsMoving() && !slices.ContainsFunc(p.Target(), o.excuses):
				return fmt.Sprintf("the move of %s-%d to %d does not end", name, id, p.Target())
			}
		}
	}
	return ""
}

// leadsAlone says whether the broker leads a partition that no other one could lead.
func (c *cluster) leadsAlone(b *broker) bool {
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if p.Leader == b.id && len(p.ISR) == 1 {
				return true
			}
		}
	}
	return false
}

// groupsWithout says what consumer groups have not finished, or nothing. They can't go on where too few replicas are left.
func (c *cluster) groupsWithout() string {
	least := c.world.brokers[0].settings.Int("min.insync.replicas")
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if p.Leader == metadata.NoLeader || len(p.ISR) < min(least, len(p.Replicas)) {
				return ""
			}
		}
	}
	return c.world.unsettledGroups()
}
