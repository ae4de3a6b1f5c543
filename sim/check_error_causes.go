package sim

import (
	"fmt"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/ledger"
)

// Cluster state that clients need to decide whether an error response is justified.

// leaderEpochAt returns the epoch in which the broker at the address leads the partition. ok is
// false if the broker is not the leader or does not know yet that it is. It is always false with a
// single broker, which may not have created the partition yet.
func (s *simulation) leaderEpochAt(p ledger.Partition, address string) (number int32, ok bool) {
	if s.cluster == nil || !s.isLeaderAt(p, address) {
		return 0, false
	}
	return s.cluster.partitionByName(p).LeaderEpoch, true
}

// wasUnderMinISR reports whether the partition's ISR was smaller than min.insync.replicas at any
// time since the given one.
func (s *simulation) wasUnderMinISR(p ledger.Partition, since task.Instant) bool {
	if s.cluster == nil {
		return false
	}
	is := s.cluster.partitionByName(p)
	if is == nil {
		return true
	}
	return s.cluster.underMinISRUntil[logKey{is.TopicID, is.ID}] >= since
}

// trackAvailability records which partitions of the topics are under min ISR, leaderless or waiting
// for a fenced broker, according to the committed metadata.
func (c *cluster) trackAvailability(topics []protocol.UUID) {
	for _, id := range topics {
		t := c.image.Topic(id)
		if t == nil {
			continue
		}
		for _, p := range t.Partitions.All {
			key := logKey{id, p.ID}
			if _, known := c.leaderlessUntil[key]; p.Leader == metadata.NoLeader {
				c.leaderlessUntil[key] = task.Never
			} else if !known || c.leaderlessUntil[key] == task.Never {
				c.leaderlessUntil[key] = c.sim.kernel.Now()
			}
			if c.needsFencedBroker(p) {
				c.needsFencedUntil[key] = task.Never
			} else if c.needsFencedUntil[key] == task.Never {
				c.needsFencedUntil[key] = c.sim.kernel.Now()
			}
			if underMinISR := len(p.ISR) < min(c.minISR(p.Topic), len(p.Before())); underMinISR {
				c.underMinISRUntil[key] = task.Never
			} else if c.underMinISRUntil[key] == task.Never {
				c.underMinISRUntil[key] = c.sim.kernel.Now()
			}
		}
	}
}

// needsFencedBroker reports whether the partition cannot have a leader until a fenced broker
// returns. Either all members of its ISR and ELR are fenced, or one is and the log comparison lacks
// a second replica (rule S10).
func (c *cluster) needsFencedBroker(p *metadata.Partition) bool {
	var members, fencedMembers, unfenced int
	for _, id := range p.Replicas {
		b, ok := c.image.Brokers.Get(id)
		isFenced := !ok || b.Fenced
		if !isFenced {
			unfenced++
		}
		if p.IsInISROrELR(id) {
			if members++; isFenced {
				fencedMembers++
			}
		}
	}
	return p.Leader == metadata.NoLeader && fencedMembers > 0 &&
		(fencedMembers == members || p.AwaitsLogComparison() && unfenced < 2)
}

// shareUnavailableUntil implements client.Hooks.ShareUnavailableUntil.
func (s *simulation) shareUnavailableUntil(data ledger.Partition, group, stateKey string) task.Instant {
	if s.isRemoteReadExcused(data, 0) {
		return s.kernel.Now()
	}
	if s.cluster == nil {
		return 0
	}
	needed := []*metadata.Partition{s.cluster.partitionByName(data)}
	for _, at := range [][2]string{{offsetsTopic, group}, {coordinatorTopic(shareCoordinator), stateKey}} {
		if t := s.cluster.image.Topics.At(at[0]); t != nil {
			needed = append(needed, t.Partitions.At(coordinatorPartition(at[1], t.Partitions.Len())))
		}
	}
	until := s.shareStatePartitionedUntil(needed[0], stateKey)
	for i, p := range needed {
		if p == nil {
			continue
		}
		key := logKey{p.TopicID, p.ID}
		until = max(until, s.cluster.needsFencedUntil[key])
		if isCoordinator := i > 0; isCoordinator { // it cannot commit under min ISR
			until = max(until, s.cluster.underMinISRUntil[key])
		}
	}
	return min(until, s.kernel.Now())
}

// shareStatePartitionedUntil returns until when a network partition separates the leader of a share
// partition from its share coordinator, or 0 if none ever did.
func (s *simulation) shareStatePartitionedUntil(data *metadata.Partition, stateKey string) task.Instant {
	t := s.cluster.image.Topics.At(coordinatorTopic(shareCoordinator))
	if t == nil || data == nil {
		return 0
	}
	coordinator := t.Partitions.At(coordinatorPartition(stateKey, t.Partitions.Len())).Leader
	if data.Leader == metadata.NoLeader || coordinator == metadata.NoLeader {
		return 0
	}
	s.recordPartitions()
	return s.causes.Until(excuse.Partition, excuse.Place{Broker: max(data.Leader, coordinator), Peer: min(data.Leader, coordinator)})
}

// shareStateReplicas returns the brokers that store the share state which an AlterShareGroupOffsets
// or DeleteShareGroupOffsets request may change. It returns all brokers if a topic does not exist.
func (s *simulation) shareStateReplicas(request protocol.Message) (replicas []int32) {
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
	if s.cluster == nil {
		return s.brokerIDs()
	}
	state := s.cluster.image.Topics.At(coordinatorTopic(shareCoordinator))
	for _, name := range topics {
		t := s.cluster.image.Topics.At(name)
		if t == nil || state == nil {
			return s.brokerIDs()
		}
		for index := range t.Partitions.All {
			key := fmt.Sprintf("%s:%s:%d", groupIDOf(request), t.ID, index)
			replicas = append(replicas, state.Partitions.At(coordinatorPartition(key, state.Partitions.Len())).Replicas...)
		}
	}
	return replicas
}

// unjustifiedCoordinatorError explains why a coordinator had no reason to return the error, or
// returns "". See client.Hooks.
func (s *simulation) unjustifiedCoordinatorError(kind int8, key, address string, code protocol.Error, sentAt, current task.Instant) string {
	b := s.brokerAt(address)
	since, shard, isCoordinator := s.coordinatorSince(b, coordinatorTopic(kind), key)
	if !isCoordinator || since > sentAt || s.isExcused(excuse.CoordinatorError, code, sentAt, b.id) {
		return ""
	}
	now := s.kernel.Now()
	switch code {
	case protocol.ErrCoordinatorLoadInProgress:
		if now.Sub(since) < excuse.CoordinatorLoadTimeout {
			return ""
		}
		return fmt.Sprintf("the broker became the coordinator %v ago and no fault is in effect; loading must finish within %v",
			now.Sub(since), excuse.CoordinatorLoadTimeout)
	case protocol.ErrNotCoordinator:
		return "the broker was the coordinator throughout the request, so it must not return this error"
	}
	if now.Sub(sentAt) >= b.config.Duration("offsets.commit.timeout.ms") || s.wasUnderMinISR(shard, current) {
		return ""
	}
	return "the coordinator's partition was never under min ISR"
}

// wasCoordinatorSince reports whether the broker at the address has been the coordinator for the
// key since the given time. See client.Hooks.
func (s *simulation) wasCoordinatorSince(kind int8, key, address string, then task.Instant) bool {
	since, _, ok := s.coordinatorSince(s.brokerAt(address), coordinatorTopic(kind), key)
	return ok && since <= then
}

// The coordinator types, as FindCoordinator numbers them.
const (
	groupCoordinator       = 0
	transactionCoordinator = 1
	shareCoordinator       = 2
)

// coordinatorTopic returns the internal topic of a coordinator type.
func coordinatorTopic(kind int8) string {
	switch kind {
	case transactionCoordinator:
		return protocol.TransactionState.String()
	case shareCoordinator:
		return protocol.ShareGroupState.String()
	}
	return offsetsTopic
}

// coordinatorSince returns since when the broker has known that it is the coordinator for the key,
// and the partition that stores the key.
func (s *simulation) coordinatorSince(b *broker, topic, key string) (since task.Instant, shard ledger.Partition, ok bool) {
	if s.cluster == nil {
		if !b.up || b.process.Image().Topics.At(topic) == nil {
			return 0, shard, false
		}
		t := b.process.Image().Topics.At(topic)
		index := coordinatorPartition(key, t.Partitions.Len())
		for i := range b.observed.replicas {
			if r := &b.observed.replicas[i]; r.log.TopicID == t.ID && r.log.Partition == index {
				return max(b.upSince, r.openedAt), shard, true
			}
		}
		return 0, shard, false
	}
	t := s.cluster.image.Topics.At(topic)
	if t == nil {
		return 0, shard, false
	}
	shard = ledger.Partition{Topic: topic, Index: coordinatorPartition(key, t.Partitions.Len())}
	p := t.Partitions.At(shard.Index)
	if s.leaderReplica(p) == nil || s.zombieOf(p.Leader) != nil || s.broker(p.Leader) != b {
		return 0, shard, false
	}
	led, ok := s.cluster.leaders[partitionEpoch{logKey{p.TopicID, p.ID}, record.LeaderEpoch(p.LeaderEpoch)}]
	return led.since, shard, ok
}

// consumerSessionTimeout returns the session timeout of the consumer protocol (KIP-848).
func (s *simulation) consumerSessionTimeout() time.Duration {
	return s.brokers[0].config.Duration("group.consumer.session.timeout.ms")
}

// trackFencing records which brokers are fenced or unregistered in the committed metadata.
func (c *cluster) trackFencing() {
	for _, b := range c.sim.brokers {
		registered, ok := c.image.Brokers.Get(b.id)
		if isOut := !ok || registered.Fenced; isOut {
			c.fencedUntil[b.id] = task.Never
		} else if c.fencedUntil[b.id] == task.Never {
			c.fencedUntil[b.id] = c.sim.kernel.Now()
		}
	}
}
