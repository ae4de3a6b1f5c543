package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// played is a world as a scenario sees it. scenario.Cluster says what the methods do.
type played struct {
	w       *world
	host    *simworld.Machine        // of the scenario's client
	own     map[int32][]plan.Setting // settings that differ from the plan's
	frozen  map[int32]bool
	cut     map[int32]bool // from all other nodes
	deletes bool           // the scenario has asked for a topic to be deleted
}

// untilEnded is longer than any scenario: a fault that lasts so long is ended by the scenario, or not at all.
const untilEnded = 2 * scenarioTime

func (c *played) Nodes() (ids []int32) {
	for _, b := range c.w.brokers {
		ids = append(ids, b.id)
	}
	return ids
}

func (c *played) Brokers() []int32 {
	return slices.DeleteFunc(c.Nodes(), func(id int32) bool { return !c.w.plan.Keeps(int(id)) })
}

func (c *played) Address(id int32) string          { return c.w.addressOf(c.w.broker(id)) }
func (c *played) UsersAddress(id int32) string     { return c.w.doorOf(c.w.broker(id)) }
func (c *played) ClientHost() string               { return c.w.network.HostOf(c.host.Node) }
func (c *played) Setting(name string) string       { return c.w.plan.Value(name) }
func (c *played) Wall() int64                      { return c.w.wallMax() }
func (c *played) Process(id int32) *core.Broker    { return c.w.broker(id).process }
func (c *played) Disk(id int32) *simdisk.Machine   { return c.w.broker(id).machine }
func (c *played) Violate(invariant, detail string) { c.w.violate(invariant, detail) }
func (c *played) Trace(line func() string)         { c.w.trace(line) }

func (c *played) Asked(request protocol.Message, version int16) {
	c.w.result.Operations++
	c.w.asked(request.APIKey(), version)
	c.deletes = c.deletes || request.APIKey() == protocol.KeyDeleteTopics
}

func (c *played) Count(id int32, done func(core.Metrics)) { c.w.askMetrics(c.w.broker(id), done) }

func (c *played) Image() *metadata.Image {
	if c.w.cluster != nil {
		return &c.w.cluster.image
	}
	if process := c.Process(1); process != nil {
		return process.Image()
	}
	return &metadata.Image{}
}

func (c *played) Controller() int32 {
	for _, b := range c.w.brokers {
		if c.IsServing(b.id) && b.process.Quorum() != nil && b.process.Quorum().Leads() {
			return b.id
		}
	}
	return -1
}

func (c *played) Traffic(id int32) (events, bytes uint64, connections int) {
	for _, b := range c.w.brokers {
		events += b.node.Delivered
	}
	connections, _ = c.w.network.Held(c.w.broker(id).node)
	return events, c.w.network.Sent, connections
}

func (c *played) IsServing(id int32) bool {
	b := c.w.broker(id)
	return b != nil && b.up && !b.stopping && !c.frozen[id] && !c.cut[id]
}

func (c *played) Unrest(whole bool) string {
	for _, id := range c.Nodes() {
		if why := c.unrestOfNode(id, whole); why != "" {
			return fmt.Sprintf("node %d %s", id, why)
		}
	}
	if c.Controller() < 0 {
		return "no node that serves is the controller"
	}
	for _, t := range c.Image().Topics.All {
		for _, p := range t.Partitions.All {
			if why := c.unrestOfPartition(p, whole); why != "" {
				return fmt.Sprintf("%s-%d %s: it is led by %d, and in sync are %d of %d", p.Topic, p.ID, why, p.Leader, p.ISR, p.Replicas)
			}
		}
	}
	return ""
}

func (c *played) unrestOfNode(id int32, whole bool) string {
	registered, isRegistered := c.Image().Brokers.Get(id)
	inService, serves := isRegistered && !registered.Fenced, c.IsServing(id)
	switch {
	case !serves && whole:
		return "does not serve"
	case !serves && inService:
		return "does not serve, and is not fenced"
	case serves && !inService && c.w.plan.Keeps(int(id)):
		return "is fenced"
	case serves && c.Process(id).Image().End != c.Image().End:
		return "does not know all metadata"
	}
	return ""
}

func (c *played) unrestOfPartition(p *metadata.Partition, whole bool) string {
	if p.Leader == metadata.NoLeader {
		// An unverified replica needs a second log to be compared with, unless it is the only member (rule S10).
		serving := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return !c.IsServing(id) })
		isComparable := slices.ContainsFunc(serving, p.IsUnverified) && (len(serving) > 1 || len(p.ISR)+len(p.ELR) == 1)
		if whole || isComparable || slices.ContainsFunc(serving, p.IsEligible) {
			return "has no leader"
		}
		return ""
	}
	led := c.w.leading(p)
	switch {
	case led == nil || !c.IsServing(p.Leader):
		return "has a leader that does not know it"
	case whole && p.IsMoving():
		return "is being moved"
	case slices.ContainsFunc(p.Before(), func(id int32) bool { return c.IsServing(id) != p.IsInISR(id) }):
		return "has other replicas in sync than those that serve"
	case slices.ContainsFunc(p.ISR, p.IsUnverified):
		return "has unverified replicas in sync"
	case whole && led.HighWatermark() < led.Log.End():
		return "has records that are not committed"
	}
	return ""
}

func (c *played) Crash(id int32, power bool) {
	w, b := c.w, c.w.broker(id)
	if w.trace(func() string { return fmt.Sprintf("broker %d crashes, with its power: %t", id, power) }); power {
		w.count("P2")
	} else {
		w.count("P1")
	}
	delete(c.frozen, id)
	b.paused = min(b.paused, w.kernel.Now())
	b.crash(power)
}

func (c *played) BeginStop(id int32) {
	c.w.stop(c.w.broker(id), &plan.Fault{Down: untilEnded})
}

// BeginStart starts the process outside of the client's step, as all processes are started.
func (c *played) BeginStart(id int32) {
	c.w.kernel.At(c.w.kernel.Now(), c.w.broker(id).start)
}

func (c *played) Configure(id int32, settings ...plan.Setting) {
	c.own[id] = slices.Concat(c.own[id], settings)
	c.w.broker(id).settings = c.w.settings()[id-1]
}

func (c *played) Wipe(id int32) {
	b := c.w.broker(id)
	c.w.count("D13")
	c.w.cluster.noteSwapped(b)
	b.replaceDisk()
}

func (c *played) Restore(id int32, backup simdisk.Snapshot) {
	c.w.broker(id).machine.Restore(backup)
	c.w.cluster.noteRewound(c.w.broker(id), plan.Restore)
}

func (c *played) LoseCache(id int32) {
	c.w.broker(id).machine.LoseCache()
	c.w.cluster.noteRewound(c.w.broker(id), plan.Remount)
}

func (c *played) Clone(id int32, lasts time.Duration) {
	c.w.kernel.At(c.w.kernel.Now(), func() { c.w.cluster.startClone(c.w.broker(id), lasts) })
}

func (c *played) Freeze(id int32) {
	b := c.w.broker(id)
	c.frozen[id] = true
	c.fault(plan.Fault{Kind: plan.Pause, Broker: id, For: untilEnded})
	c.w.pause(b, untilEnded)
}

func (c *played) Thaw(id int32) {
	w, b := c.w, c.w.broker(id)
	delete(c.frozen, id)
	w.lookAround()
	b.paused, w.standing.hindered[id-1] = w.kernel.Now(), w.kernel.Now()
	b.node.Resume()
}

func (c *played) Cut(id int32, from ...int32) {
	w, f := c.w, plan.Fault{Kind: plan.Split, Broker: id, How: plan.FromBrokers, For: untilEnded}
	if len(from) == 0 {
		c.cut[id] = true
		c.fault(f)
		w.split(w.broker(id), &f)
	}
	for _, other := range from {
		f.How = plan.FromOne
		c.fault(f)
		w.splitFrom(w.broker(id), w.broker(other), &f)
	}
	w.lookAround()
}

func (c *played) Mend() {
	clear(c.cut)
	for _, s := range c.w.splits {
		s.end()
	}
}

func (c *played) Slow(id int32, factor int64, lasts time.Duration) {
	c.w.happen(&plan.Fault{Kind: plan.Limp, Broker: id, For: lasts, Number: uint64(factor)})
}

func (c *played) Fill(id int32, lasts time.Duration) {
	f := plan.Fault{At: time.Duration(c.w.kernel.Now() - task.Instant(0)), Kind: plan.Full, Broker: id, For: lasts}
	c.w.plan.Faults = append(c.w.plan.Faults, f) // checks look there for what a full disk excuses
	c.w.happen(&f)
}

func (c *played) SetClocksAhead(by time.Duration) {
	by += time.Duration(c.w.shiftMax) * time.Millisecond
	for _, b := range c.w.brokers {
		c.w.shiftClock(b, by)
	}
}

// fault tells the page about a failure of a fault.
func (c *played) fault(f plan.Fault) {
	if c.w.story != nil {
		c.w.tellFault(&f)
	}
}
