package sim

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
	"barnabas/sim/simworld"
)

// scenarioCluster implements scenario.Cluster, which documents the methods, on top of a simulation.
type scenarioCluster struct {
	scenarioFaults
	sim         *simulation
	play        func(*scenario.Run)      // for the location of a panic
	host        *simworld.Machine        // runs the scenario's client
	nodeConfigs map[int32][]plan.Setting // per-node overrides of the plan's configs
}

func (c *scenarioCluster) Nodes() []int32          { return c.sim.BrokerIDs() }
func (c *scenarioCluster) Brokers() []int32        { return c.sim.DataBrokerIDs() }
func (c *scenarioCluster) Address(id int32) string { return c.sim.Broker(id).Address }

func (c *scenarioCluster) UsersAddress(id int32) string {
	return c.sim.machines.Broker(id).SASLAddress()
}

func (c *scenarioCluster) ClientHost() string            { return c.sim.machines.Network.HostOf(c.host.Node) }
func (c *scenarioCluster) Setting(name string) string    { return c.sim.Plan.Value(name) }
func (c *scenarioCluster) Process(id int32) *core.Broker { return c.sim.machines.Broker(id).Process }

func (c *scenarioCluster) Wall() int64 {
	return c.sim.machines.WallMillis() + c.clockShift().Milliseconds()
}

func (c *scenarioCluster) Violate(invariant, detail string) { c.sim.reportViolation(invariant, detail) }
func (c *scenarioCluster) Trace(line func() string)         { c.sim.trace(line) }

// StoreAt implements scenario.Stores. The checkers follow the contents of the usual store only.
// They see what a broker sends to another one and reads back, because that justifies its evictions.
func (c *scenarioCluster) StoreAt(url string) *simstore.Store {
	store := c.sim.machines.StoreAt(url)
	if store != c.Store() {
		store.OnSend = func(r *simstore.Request) {
			c.sim.checks.Tiering.OnSend(r)
			if r.Op == simstore.OpGet {
				c.sim.checks.Objects.OnSend(r)
			}
		}
	}
	return store
}

func (c *scenarioCluster) Disk(id int32) *simdisk.Machine {
	c.sim.batches.End() // the scenario may change the logs
	c.sim.checks.Storage.Exempt(c.sim.machines.Broker(id).Broker)
	if c.sim.restarts != nil {
		c.sim.restarts.Exempt(c.sim.machines.Broker(id))
	}
	return c.sim.machines.Broker(id).Disk
}

// writesInternalTopic reports whether the request adds records that a running coordinator does not read.
func (c *scenarioCluster) writesInternalTopic(request protocol.Message) bool {
	produce, ok := request.(*protocol.ProduceRequest)
	if !ok {
		return false
	}
	for _, topic := range produce.TopicData {
		if image := c.Image(); image.Topic(topic.TopicId) != nil {
			topic.Name = image.Topic(topic.TopicId).Name
		}
		if strings.HasPrefix(topic.Name, "__") {
			return true
		}
	}
	return false
}

func (c *scenarioCluster) OnRequest(request protocol.Message, version int16) {
	if c.writesInternalTopic(request) {
		c.sim.restarts = nil
	}
	c.sim.result.Operations++
	c.sim.countRequest(request.APIKey(), version)
	c.sim.DeletesUntrackedTopics = c.sim.DeletesUntrackedTopics || request.APIKey() == protocol.KeyDeleteTopics
}

func (c *scenarioCluster) Count(id int32, done func(core.Metrics)) {
	c.sim.readMetrics(c.sim.machines.Broker(id), done)
}

func (c *scenarioCluster) Image() *metadata.Image {
	if c.sim.IsCluster() {
		return c.sim.Image
	}
	if process := c.Process(1); process != nil {
		return process.Image()
	}
	return &metadata.Image{}
}

func (c *scenarioCluster) Controller() int32 {
	for _, b := range c.sim.machines.Brokers {
		if c.IsServing(b.ID) && b.Process.Quorum() != nil && b.Process.Quorum().IsLeader() {
			return b.ID
		}
	}
	return -1
}

func (c *scenarioCluster) Traffic(id int32) (events, bytes uint64, connections int) {
	for _, b := range c.sim.machines.Brokers {
		events += b.Node.Delivered
	}
	connections, _ = c.sim.machines.Network.HeldResources(c.sim.machines.Broker(id).Node)
	return events, c.sim.machines.Network.Sent, connections
}

func (c *scenarioCluster) IsServing(id int32) bool {
	b := c.sim.machines.Broker(id)
	return b != nil && b.Up && !b.Stopping && !c.frozen[id] && !c.isolated[id]
}

func (c *scenarioCluster) PendingWork(whole bool) string {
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
	case serves && !inService && c.sim.Plan.IsBroker(int(id)):
		return "is fenced"
	case serves && c.Process(id).Image().End != c.Image().End:
		return "has stale metadata"
	case serves && c.sim.hosts[c.sim.machines.Broker(id)].lacksSession:
		// A heartbeat that the broker has given up can unfence it. It may still reject writes (rule S36).
		return "has no session"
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

func (c *scenarioCluster) Configure(id int32, configs ...plan.Setting) {
	c.nodeConfigs[id] = slices.Concat(c.nodeConfigs[id], configs)
	c.sim.Broker(id).Config = c.sim.brokerConfigs()[id-1]
}

func (c *scenarioCluster) Reconfigure(id int32, configs ...plan.Setting) {
	delete(c.nodeConfigs, id)
	c.Configure(id, configs...)
}

func (c *scenarioCluster) Inject(f plan.Fault) {
	if nemesis.Is[*nemesis.CorruptCommit](f) {
		c.sim.batches.End() // the fault changes the logs
	}
	c.sim.machines.After(0, func() { c.sim.nemesis.Inject(nemesis.Decode(f)) }) // outside the client's step
}
