package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
	"barnabas/sim/simworld"
)

// scenarioCluster implements scenario.Cluster, which documents the methods, on top of a simulation.
type scenarioCluster struct {
	sim         *simulation
	host        *simworld.Machine        // runs the scenario's client
	nodeConfigs map[int32][]plan.Setting // per-node overrides of the plan's configs
	frozen      map[int32]bool
	isolated    map[int32]bool // partitioned from all other nodes
	peerErrors  *peerErrors    // nil without Setup.PeerErrors
}

// indefinitely is longer than any scenario, so a fault with this duration lasts until the scenario
// ends it.
const indefinitely = 2 * scenarioTimeout

func (c *scenarioCluster) Nodes() []int32          { return c.sim.BrokerIDs() }
func (c *scenarioCluster) Brokers() []int32        { return c.sim.DataBrokerIDs() }
func (c *scenarioCluster) Address(id int32) string { return c.sim.Broker(id).Address }

func (c *scenarioCluster) UsersAddress(id int32) string { return c.sim.saslAddressOf(c.sim.broker(id)) }

func (c *scenarioCluster) ClientHost() string               { return c.sim.network.HostOf(c.host.Node) }
func (c *scenarioCluster) Setting(name string) string       { return c.sim.Plan.Value(name) }
func (c *scenarioCluster) Wall() int64                      { return c.sim.maxWallMillis() }
func (c *scenarioCluster) Process(id int32) *core.Broker    { return c.sim.broker(id).process }
func (c *scenarioCluster) Violate(invariant, detail string) { c.sim.reportViolation(invariant, detail) }
func (c *scenarioCluster) Trace(line func() string)         { c.sim.trace(line) }

func (c *scenarioCluster) Disk(id int32) *simdisk.Machine {
	c.sim.batches.End() // the scenario may change the logs
	return c.sim.broker(id).disk
}

func (c *scenarioCluster) Asked(request protocol.Message, version int16) {
	c.sim.result.Operations++
	c.sim.countRequest(request.APIKey(), version)
	c.sim.ScenarioDeletesTopics = c.sim.ScenarioDeletesTopics || request.APIKey() == protocol.KeyDeleteTopics
}

func (c *scenarioCluster) Count(id int32, done func(core.Metrics)) {
	c.sim.readMetrics(c.sim.broker(id), done)
}

func (c *scenarioCluster) Image() *metadata.Image {
	if c.sim.cluster != nil {
		return c.sim.Image
	}
	if process := c.Process(1); process != nil {
		return process.Image()
	}
	return &metadata.Image{}
}

func (c *scenarioCluster) Controller() int32 {
	for _, b := range c.sim.brokers {
		if c.IsServing(b.ID) && b.process.Quorum() != nil && b.process.Quorum().IsLeader() {
			return b.ID
		}
	}
	return -1
}

func (c *scenarioCluster) Traffic(id int32) (events, bytes uint64, connections int) {
	for _, b := range c.sim.brokers {
		events += b.node.Delivered
	}
	connections, _ = c.sim.network.HeldResources(c.sim.broker(id).node)
	return events, c.sim.network.Sent, connections
}

func (c *scenarioCluster) IsServing(id int32) bool {
	b := c.sim.broker(id)
	return b != nil && b.Up && !b.Stopping && !c.frozen[id] && !c.isolated[id]
}

func (c *scenarioCluster) Unrest(whole bool) string {
	for _, id := range c.Nodes() {
		if reason := c.pendingOnNode(id, whole); reason != "" {
			return fmt.Sprintf("node %d %s", id, reason)
		}
	}
	if c.Controller() < 0 {
		return "no serving node is the active controller"
	}
	for _, t := range c.Image().Topics.All {
		for _, p := range t.Partitions.All {
			if reason := c.pendingOnPartition(p, whole); reason != "" {
				return fmt.Sprintf("%s-%d %s: leader %d, ISR %d, replicas %d", p.Topic, p.ID, reason, p.Leader, p.ISR, p.Replicas)
			}
		}
	}
	return ""
}

func (c *scenarioCluster) pendingOnNode(id int32, whole bool) string {
	registered, isRegistered := c.Image().Brokers.Get(id)
	inService, serves := isRegistered && !registered.Fenced, c.IsServing(id)
	switch {
	case !serves && whole:
		return "is not serving"
	case !serves && inService:
		return "is not serving, but is not fenced"
	case serves && !inService && c.sim.Plan.Keeps(int(id)):
		return "is fenced"
	case serves && c.Process(id).Image().End != c.Image().End:
		return "has stale metadata"
	}
	return ""
}

func (c *scenarioCluster) pendingOnPartition(p *metadata.Partition, whole bool) string {
	if p.Leader == metadata.NoLeader {
		// An unverified replica needs a second member to be compared with, unless it is the only
		// one (rule S10).
		serving := slices.DeleteFunc(slices.Concat(p.ISR, p.ELR), func(id int32) bool { return !c.IsServing(id) })
		isComparable := slices.ContainsFunc(serving, p.IsUnverified) && (len(serving) > 1 || len(p.ISR)+len(p.ELR) == 1)
		if whole || isComparable || slices.ContainsFunc(serving, p.IsEligible) {
			return "has no leader"
		}
		return ""
	}
	led := c.sim.LeaderReplica(p)
	switch {
	case led == nil || !c.IsServing(p.Leader):
		return "has a leader that is unavailable or unaware of its leadership"
	case whole && p.IsMoving():
		return "is being reassigned"
	case slices.ContainsFunc(p.Before(), func(id int32) bool { return c.IsServing(id) != p.IsInISR(id) }):
		return "has an ISR that differs from its serving replicas"
	case slices.ContainsFunc(p.ISR, p.IsUnverified):
		return "has unverified replicas in its ISR"
	case whole && led.HighWatermark() < led.Log.End():
		return "has uncommitted records"
	}
	return ""
}

func (c *scenarioCluster) Crash(id int32, power bool) {
	s, b := c.sim, c.sim.broker(id)
	if s.trace(func() string { return fmt.Sprintf("broker %d crashes (power loss: %t)", id, power) }); power {
		s.countFault("P2")
	} else {
		s.countFault("P1")
	}
	delete(c.frozen, id)
	b.pausedUntil = min(b.pausedUntil, s.kernel.Now())
	b.crash(power)
}

func (c *scenarioCluster) BeginStop(id int32) {
	c.sim.stop(c.sim.broker(id), &plan.Fault{Down: indefinitely})
}

// BeginStart starts the process outside the client's step, like all other processes.
func (c *scenarioCluster) BeginStart(id int32) {
	c.sim.kernel.At(c.sim.kernel.Now(), c.sim.broker(id).start)
}

func (c *scenarioCluster) Configure(id int32, configs ...plan.Setting) {
	c.nodeConfigs[id] = slices.Concat(c.nodeConfigs[id], configs)
	c.sim.broker(id).Config = c.sim.brokerConfigs()[id-1]
}

func (c *scenarioCluster) Wipe(id int32) {
	b := c.sim.broker(id)
	c.sim.countFault("D13")
	c.sim.cluster.recordInSyncDiskLoss(b)
	b.replaceDisk()
}

func (c *scenarioCluster) Restore(id int32, backup simdisk.Snapshot) {
	b := c.sim.broker(id)
	b.disk.Restore(backup)
	if c.sim.cluster == nil { // no other replica has the later records
		b.LostAckedData = true
		b.sim.checks.Replicas.ForgetDurableEnds(b.Broker)
		return
	}
	c.sim.cluster.recordRewound(b, plan.Restore)
}

func (c *scenarioCluster) Store() *simstore.Store { return c.sim.world.Store }

func (c *scenarioCluster) StoreAt(url string) *simstore.Store { return c.sim.storeAt(url) }

func (c *scenarioCluster) LoseCache(id int32) {
	c.sim.broker(id).disk.LoseCache()
	c.sim.cluster.recordRewound(c.sim.broker(id), plan.Remount)
}

func (c *scenarioCluster) Clone(id int32, duration time.Duration) {
	c.sim.kernel.At(c.sim.kernel.Now(), func() { c.sim.cluster.startClone(c.sim.broker(id), duration) })
}

func (c *scenarioCluster) Freeze(id int32) {
	b := c.sim.broker(id)
	c.frozen[id] = true
	c.recordFault(plan.Fault{Kind: plan.Pause, Broker: id, For: indefinitely})
	c.sim.pause(b, indefinitely)
}

func (c *scenarioCluster) Thaw(id int32) {
	s, b := c.sim, c.sim.broker(id)
	delete(c.frozen, id)
	s.pollCauses()
	b.pausedUntil = s.kernel.Now()
	s.causes.End(excuse.Disruption, b.Place())
	b.node.Resume()
}

func (c *scenarioCluster) Cut(id int32, from ...int32) {
	s, f := c.sim, plan.Fault{Kind: plan.Split, Broker: id, How: plan.FromBrokers, For: indefinitely}
	if len(from) == 0 {
		c.isolated[id] = true
		c.recordFault(f)
		s.partition(s.broker(id), &f)
	}
	for _, other := range from {
		f.How = plan.FromOne
		c.recordFault(f)
		s.partitionFrom(s.broker(id), s.broker(other), &f)
	}
	s.pollCauses()
}

func (c *scenarioCluster) Mend() {
	clear(c.isolated)
	for _, s := range c.sim.partitions {
		s.heal()
	}
}

func (c *scenarioCluster) Slow(id int32, factor int64, duration time.Duration) {
	c.sim.injectFault(&plan.Fault{Kind: plan.Limp, Broker: id, For: duration, Number: uint64(factor)})
}

func (c *scenarioCluster) Fill(id int32, duration time.Duration) {
	f := plan.Fault{At: time.Duration(c.sim.kernel.Now() - task.Instant(0)), Kind: plan.Full, Broker: id, For: duration}
	c.sim.injectFault(&f)
}

func (c *scenarioCluster) Inject(f plan.Fault) {
	if f.At = time.Duration(c.sim.kernel.Now()); f.Kind == plan.RotLast {
		c.sim.batches.End() // the fault changes the logs
	}
	c.sim.kernel.At(c.sim.kernel.Now(), func() { c.sim.injectFault(&f) }) // outside the client's step
}

func (c *scenarioCluster) SetClocksAhead(by time.Duration) {
	by += time.Duration(c.sim.MaxClockShift) * time.Millisecond
	for _, b := range c.sim.brokers {
		c.sim.shiftClock(b, by)
	}
}

// recordFault records a fault for the failure page.
func (c *scenarioCluster) recordFault(f plan.Fault) {
	if c.sim.tracesFaults() {
		c.sim.recordFault(&f)
	}
}
