package check

import (
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
)

// Availability feeds the availability model with the committed metadata and the roles of the nodes.
type Availability struct {
	env             *Env
	quorum          *Quorum
	clocks          *Clocks
	controllerEpoch int32 // of the active controller at the last observation
	awaited         perBroker[awaitedMetadata]
	// tooFewBrokersUntil is for partitions with more replicas than there are registered brokers. It is
	// Never while that lasts.
	tooFewBrokersUntil map[view.LogKey]task.Instant
	registeredBrokers  int
}

// awaitedMetadata is a log end offset of the controller that a node has yet to apply.
type awaitedMetadata struct {
	end   record.Offset
	since task.Instant
}

// metadataDelay is how long after its append a node may lack a metadata record, and still count as
// in contact with the controller.
const metadataDelay = 200 * time.Millisecond

// onStart configures the model. Configs are not known before the first broker starts.
func (c *Availability) onStart(b *view.Broker) {
	get := c.env.Config().Duration
	c.env.Model.Timeouts = excuse.Timeouts{
		Session: get("broker.session.timeout.ms"), Heartbeat: get("broker.heartbeat.interval.ms"), Lag: get("replica.lag.time.max.ms"),
		FetchWait: get("replica.fetch.wait.max.ms"), FetchBackoff: get("replica.fetch.backoff.ms"),
		QuorumFetch: get("controller.quorum.fetch.timeout.ms"), Election: get("controller.quorum.election.timeout.ms"),
	}
	if !c.env.IsCluster() {
		c.env.Model.SetFenced(b.ID, false)
	}
}

// observe records the role of each node of a cluster. All lose contact when the controller changes.
func (c *Availability) observe() {
	if !c.env.IsCluster() {
		return
	}
	var active *view.Broker
	var epoch int32
	var end record.Offset
	for _, b := range c.env.Brokers {
		if q := b.Quorum(); q != nil && q.IsLeader() && q.Epoch() > epoch {
			active, epoch, end = b, q.Epoch(), q.End()
		}
	}
	for _, b := range c.env.Brokers {
		q, awaited := b.Quorum(), c.awaited.of(b)
		follows := active != nil && epoch == c.controllerEpoch && q != nil && q.Leader() == active.ID && q.Epoch() == epoch
		if follows && b.Process.Image().End >= min(awaited.end, end) {
			*awaited = awaitedMetadata{end, c.env.Now()}
		}
		c.env.Model.SetNode(b.ID, excuse.Node{
			IsVoter: c.env.IsVoter(b.ID), IsController: b == active,
			CannotVote: c.quorum.hasLostMetadata(b) || c.lacksMetadataDonor(b),
			HasContact: follows && c.env.Now().Sub(awaited.since) < metadataDelay,
		})
	}
	c.controllerEpoch = epoch
	c.env.Model.Advance()
}

// lacksMetadataDonor reports whether a fault has corrupted metadata of a starting node that has
// reached no running node. A node that is down may have committed it, so the starting one cannot vote.
func (c *Availability) lacksMetadataDonor(b *view.Broker) bool {
	log := b.Log(view.MetadataKey)
	if b.Up || log == nil || !b.MayHaveLostBytes() {
		return false
	}
	return slices.ContainsFunc(log.CorruptRanges(), func(r [2]record.Offset) bool {
		return !c.env.AnyBroker(func(donor *view.Broker) bool {
			copied := donor.Log(view.MetadataKey)
			return donor != b && copied != nil && r[1] <= copied.End()
		})
	})
}

// Track runs after each metadata commit, with the partitions of the changed topics.
func (c *Availability) Track(changed []*metadata.Partition) {
	for _, b := range c.env.Brokers {
		c.env.Model.SetFenced(b.ID, c.env.IsFenced(b.ID))
	}
	for _, p := range changed {
		c.env.updateModel(p)
		c.clocks.onPartitionChange(p)
	}
	c.env.Model.DropDeleted(func(key view.LogKey) bool { return c.env.Partition(key) != nil })
	if count := c.env.Image.Brokers.Len(); count != c.registeredBrokers {
		c.registeredBrokers, changed = count, slices.Collect(c.env.Partitions)
	}
	for _, p := range changed {
		if key := view.KeyOf(p); len(p.Replicas) > c.registeredBrokers {
			c.tooFewBrokersUntil[key] = task.Never
		} else if c.tooFewBrokersUntil[key] == task.Never {
			c.tooFewBrokersUntil[key] = c.env.Now()
		}
	}
}

// updateModel records a partition's metadata in the model. A leader whose address a recovery has
// forgotten counts as none (rule S31).
func (e *Env) updateModel(p *metadata.Partition) {
	m := e.modelOf(p)
	if leader := e.Image.Brokers.At(p.Leader); leader != nil && len(leader.EndPoints) == 0 {
		m.Leader = excuse.NoLeader
	}
	e.Model.SetPartition(m)
}

// modelOf converts the committed metadata of a partition. The result shares its slices.
func (e *Env) modelOf(p *metadata.Partition) excuse.PartitionState {
	m := excuse.PartitionState{
		Key: view.KeyOf(p), Epoch: p.PartitionEpoch, Leader: p.Leader, Replicas: p.Replicas, ISR: p.ISR, ELR: p.ELR,
		LeaderEpoch: p.LeaderEpoch, MinISR: e.MinISR(p.Leader, p.Topic, len(p.Replicas)-len(p.Adding)),
	}
	unverified := protocol.UUID{15: 99} // the reserved directory ID of rule S10
	for i, id := range p.Replicas {
		if i < len(p.Directories) && p.Directories[i] == unverified && (slices.Contains(p.ISR, id) || slices.Contains(p.ELR, id)) {
			m.Unverified = append(m.Unverified, id)
		}
	}
	return m
}

// wasUnderMinISR implements client.Hooks.UnderMinISR.
func (c *Availability) wasUnderMinISR(name ledger.Partition, since task.Instant) bool {
	if !c.env.IsCluster() {
		return false
	}
	p := c.env.PartitionByName(name)
	return p == nil || c.env.Model.UnderMinISRUntil(view.KeyOf(p)) >= since
}

// wasCorrupt implements client.Hooks.CorruptSince. A fault of the whole disk may have hit any log.
func (c *Availability) wasCorrupt(name ledger.Partition, address string, since task.Instant) bool {
	b := c.env.BrokerAt(address)
	if b.MayHaveCorruptLog(name.String()) {
		return true
	}
	if !c.env.IsCluster() {
		return false
	}
	p := c.env.PartitionByName(name)
	return p != nil && c.env.isBlocked(excuse.PartitionStorageError, c.env.Model.Log(view.KeyOf(p), b.ID, since))
}

// needsNoPeer implements client.Hooks.NeedsNoPeer. The plan's topics and the internal ones are never
// deleted, so a broker that knows them does not ask the controller to create them.
func (c *Availability) needsNoPeer(address string, request protocol.Message) bool {
	b := c.env.BrokerAt(address)
	knows := func(topic string) bool { return b.Up && b.Process.Image().Topics.At(topic) != nil }
	switch m := request.(type) {
	case *protocol.MetadataRequest:
		return !slices.ContainsFunc(m.Topics, func(t protocol.MetadataRequestTopic) bool {
			return !slices.Contains(c.env.Plan.Topics, t.Name.Value) || !knows(t.Name.Value)
		})
	case *protocol.FindCoordinatorRequest:
		return knows(coordinatorTopic(m.KeyType).String())
	}
	return false
}

// WasFenced reports whether a broker of a cluster was fenced at any time since the given one.
func (c *Availability) WasFenced(id int32, since task.Instant) bool {
	return c.env.Model.WasFenced(id, since)
}

// wereAllFenced implements client.Hooks.AllFenced.
func (c *Availability) wereAllFenced(since task.Instant) bool {
	return c.env.IsCluster() && !slices.ContainsFunc(c.env.DataBrokerIDs(), func(id int32) bool {
		return !c.WasFenced(id, since) && !c.env.WasStoppingSince(c.env.Broker(id).Address, since)
	})
}

// hadTooFewBrokers implements client.Hooks.TooFewBrokers.
func (c *Availability) hadTooFewBrokers(topic string, since task.Instant) bool {
	if !c.env.IsCluster() {
		return false
	}
	first := c.env.PartitionByName(ledger.Partition{Topic: topic})
	return first != nil && c.tooFewBrokersUntil[view.KeyOf(first)] >= since
}
