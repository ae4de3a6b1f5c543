package check

import (
	"fmt"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
)

// The coordinator types, as FindCoordinator numbers them.
const (
	groupCoordinator       = 0
	transactionCoordinator = 1
	shareCoordinator       = 2
)

// coordinatorTopic returns the internal topic of a coordinator type.
func coordinatorTopic(kind int8) protocol.InternalTopic {
	switch kind {
	case transactionCoordinator:
		return protocol.TransactionState
	case shareCoordinator:
		return protocol.ShareGroupState
	}
	return protocol.ConsumerOffsets
}

// unjustifiedFindCoordinatorError explains why the broker should have found a coordinator for the
// key, or returns "".
func (c *Errors) unjustifiedFindCoordinatorError(b *view.Broker, kind int8, key string, sentAt, current task.Instant) string {
	const code = protocol.ErrCoordinatorNotAvailable
	if c.env.IsExcused(excuse.BrokerError, code, sentAt, b.ID) {
		return ""
	}
	if !c.env.IsCluster() {
		return "the only broker coordinates everything"
	}
	p := view.CoordinatorPartition(c.env.Image, coordinatorTopic(kind), key)
	if p == nil {
		return c.UnjustifiedControllerError(b, code, sentAt) // the first request creates the topic
	}
	if c.env.Model.LeaderlessUntil(view.KeyOf(p)) >= current || c.env.Model.WasFenced(p.Leader, current) {
		return ""
	}
	return fmt.Sprintf("%s-%d had a leader throughout, currently broker %d", p.Topic, p.ID, p.Leader)
}

// unjustifiedCoordinatorError implements client.Hooks.UnjustifiedCoordinatorError.
func (c *Errors) unjustifiedCoordinatorError(kind int8, key, address string, code protocol.Error, sentAt, current task.Instant) string {
	b, now := c.env.BrokerAt(address), c.env.Now()
	since, shard, isCoordinator := c.coordinatorSince(b, coordinatorTopic(kind), key)
	if !isCoordinator || since > sentAt || c.env.IsExcused(excuse.CoordinatorError, code, sentAt, b.ID) {
		return ""
	}
	switch code {
	case protocol.ErrCoordinatorLoadInProgress:
		replicas := []int32{b.ID} // loading waits for the high watermark, and a new producer ID for the controller
		if c.env.IsCluster() {
			replicas = c.env.Partition(shard).Replicas
		}
		if now.Sub(since) < excuse.CoordinatorLoadTimeout || c.isCoordinatorBlocked(sentAt.Add(-excuse.CoordinatorLoadTimeout), replicas) {
			return ""
		}
		return fmt.Sprintf("the broker became the coordinator %v ago and no fault is in effect; loading must finish within %v",
			now.Sub(since), excuse.CoordinatorLoadTimeout)
	case protocol.ErrNotCoordinator:
		return "the broker was the coordinator throughout the request, so it must not return this error"
	}
	if now.Sub(sentAt) >= b.Config.Duration("offsets.commit.timeout.ms") || c.env.IsCluster() && c.env.Model.UnderMinISRUntil(shard) >= current {
		return ""
	}
	return "the coordinator's partition was never under min ISR"
}

// isCoordinatorBlocked reports whether a fault has delayed a coordinator that needs the brokers.
func (c *Errors) isCoordinatorBlocked(since task.Instant, brokers []int32) bool {
	c.env.poll()
	return c.env.isBlocked(excuse.CoordinatorError, c.env.Model.Coordinator(since, brokers...))
}

// coordinatorSince returns since when the broker has known that it is the coordinator for the key
// and, in a cluster, the partition that stores the key.
func (c *Errors) coordinatorSince(b *view.Broker, topic protocol.InternalTopic, key string) (since task.Instant, shard view.LogKey, ok bool) {
	if c.env.IsCluster() {
		if p := view.CoordinatorPartition(c.env.Image, topic, key); c.env.IsLedAt(p, b.Address) {
			led, ok := c.replicas.leaders[partitionEpoch{view.KeyOf(p), record.LeaderEpoch(p.LeaderEpoch)}]
			return led.since, view.KeyOf(p), ok
		}
	} else if b.Up {
		p := view.CoordinatorPartition(b.Process.Image(), topic, key)
		for _, r := range c.replicas.of(b).replicas {
			if p != nil && view.KeyOfLog(r.log) == view.KeyOf(p) {
				return max(b.UpSince, r.openedAt), shard, true
			}
		}
	}
	return 0, shard, false
}

// shareUnavailableUntil implements client.Hooks.ShareUnavailableUntil.
func (c *Errors) shareUnavailableUntil(name ledger.Partition, group, stateKey string) task.Instant {
	if c.tiering.isRemoteReadExcused(name, 0) {
		return c.env.Now()
	}
	if !c.env.IsCluster() {
		return 0
	}
	data, state := c.env.PartitionByName(name), view.CoordinatorPartition(c.env.Image, protocol.ShareGroupState, stateKey)
	until := c.partitionedUntil(data, state)
	for i, p := range []*metadata.Partition{data, state, view.CoordinatorPartition(c.env.Image, protocol.ConsumerOffsets, group)} {
		if p == nil {
			continue
		}
		until = max(until, c.env.Model.NeedsFencedUntil(view.KeyOf(p)))
		if isCoordinator := i > 0; isCoordinator { // it cannot commit under min ISR
			until = max(until, c.env.Model.UnderMinISRUntil(view.KeyOf(p)))
		}
	}
	return min(until, c.env.Now())
}

// partitionedUntil returns until when a network partition separates the leaders of two partitions,
// or 0 if none ever did. Either may be nil.
func (c *Errors) partitionedUntil(p, q *metadata.Partition) task.Instant {
	if p == nil || q == nil || p.Leader == metadata.NoLeader || q.Leader == metadata.NoLeader {
		return 0
	}
	c.env.PollPartitions()
	return c.env.Causes.Until(excuse.Partition|excuse.HangingDial, excuse.Place{Broker: max(p.Leader, q.Leader), Peer: min(p.Leader, q.Leader)})
}

// shareStateReplicas returns the brokers that store the share state which an AlterShareGroupOffsets
// or DeleteShareGroupOffsets request may change. It returns all brokers if a topic does not exist.
// underMinISRUntil is when a partition of that state was last under min ISR.
func (c *Errors) shareStateReplicas(request protocol.Message) (replicas []int32, underMinISRUntil task.Instant) {
	var topics []string
	switch m := request.(type) {
	case *protocol.AlterShareGroupOffsetsRequest:
		for _, t := range m.Topics {
			topics = append(topics, t.TopicName)
		}
	case *protocol.DeleteShareGroupOffsetsRequest:
		for _, t := range m.Topics {
			topics = append(topics, t.TopicName)
		}
	}
	if !c.env.IsCluster() {
		return c.env.BrokerIDs(), underMinISRUntil
	}
	for _, name := range topics {
		t := c.env.Image.Topics.At(name)
		if t == nil || c.env.Image.Topics.At(protocol.ShareGroupState.String()) == nil {
			return c.env.BrokerIDs(), underMinISRUntil
		}
		for index := range t.Partitions.All {
			key := fmt.Sprintf("%s:%s:%d", groupIDOf(request), t.ID, index)
			p := view.CoordinatorPartition(c.env.Image, protocol.ShareGroupState, key)
			replicas = append(replicas, p.Replicas...)
			underMinISRUntil = max(underMinISRUntil, c.env.Model.UnderMinISRUntil(view.KeyOf(p)))
		}
	}
	return replicas, underMinISRUntil
}
