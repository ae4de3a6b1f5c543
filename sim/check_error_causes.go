package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// What clients have to know to tell whether a refusal has a cause.

// reigns names the time for which the broker at the address has led the partition. ok is false if it does not lead it, or does not know that.
// Where there is one broker, it may not have made the partition yet.
func (w *world) reigns(p ledger.Partition, address string) (number int32, ok bool) {
	if w.cluster == nil || !w.leads(p, address) {
		return 0, false
	}
	return w.cluster.named(p).LeaderEpoch, true
}

// tooFew says whether fewer replicas of the partition were in sync, at any time since then, than min.insync.replicas asks for.
func (w *world) tooFew(p ledger.Partition, since task.Instant) bool {
	if w.cluster == nil {
		return false
	}
	is := w.cluster.named(p)
	if is == nil {
		return true
	}
	return w.cluster.fewUntil[logKey{is.TopicID, is.ID}] >= since
}

// noteFew notes which partitions of the topics, as they are committed, have too few replicas in sync, and which have no leader.
func (c *cluster) noteFew(topics []protocol.UUID) {
	for _, id := range topics {
		t := c.image.Topic(id)
		if t == nil {
			continue
		}
		for _, p := range t.Partitions.All {
			key := logKey{id, p.ID}
			if _, known := c.unledUntil[key]; p.Leader == metadata.NoLeader {
				c.unledUntil[key] = task.Never
			} else if !known || c.unledUntil[key] == task.Never {
				c.unledUntil[key] = c.world.kernel.Now()
			}
			if c.lacksSecondLog(p) {
				c.unconfirmedUntil[key] = task.Never
			} else if c.unconfirmedUntil[key] == task.Never {
				c.unconfirmedUntil[key] = c.world.kernel.Now()
			}
			if isFew := len(p.ISR) < min(c.minISR(p.Topic), len(p.Before())); isFew {
				c.fewUntil[key] = task.Never
			} else if c.fewUntil[key] == task.Never {
				c.fewUntil[key] = c.world.kernel.Now()
			}
		}
	}
}

// lacksSecondLog reports whether the partition has no leader because its log comparison needs a
// member of the ISR or the ELR that is fenced, and no two replicas are unfenced (rule S10).
func (c *cluster) lacksSecondLog(p *metadata.Partition) bool {
	fenced := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool {
		b, ok := c.image.Brokers.Get(id)
		return ok && !b.Fenced
	})
	return p.AwaitsLogComparison() && len(p.Replicas)-len(fenced) < 2 && slices.ContainsFunc(fenced, p.IsInISROrELR)
}

// shareStateUnconfirmedUntil implements the hook of that name.
func (w *world) shareStateUnconfirmedUntil(key string) task.Instant {
	if w.cluster == nil {
		return 0
	}
	t := w.cluster.image.Topics.At(coordinatedIn(coordinatesShares))
	if t == nil {
		return 0
	}
	p := t.Partitions.At(shardOf(key, t.Partitions.Len()))
	return min(w.cluster.unconfirmedUntil[logKey{p.TopicID, p.ID}], w.kernel.Now())
}

// isLate says whether something may have held up the broker at the address, or what it was sent, within the last so much time. Some worlds have
// slow readers all the time.
func (w *world) isLate(address string, within time.Duration) bool {
	return w.plan.Network.SlowPercent > 0 || w.mayBeLate(w.brokerAt(address), within)
}

// loadPatience is how long a new coordinator may take to read the groups, or the transactions, of a partition.
const loadPatience = 10 * time.Second

// causeless says why a coordinator has no cause to answer so; see client.Hooks.
func (w *world) causeless(kind int8, key, address string, code protocol.Error, asked, current task.Instant) string {
	b := w.brokerAt(address)
	since, shard, seated := w.seatedSince(b, coordinatedIn(kind), key)
	isFull := w.plan.Has(plan.Full, 0) || w.cluster != nil && w.cluster.filled != nil && w.cluster.filled == b
	isBroken := w.plan.MayEndDirectory() || isFull || w.damaged() // what can't be written can't be decided
	if !seated || since > asked || isBroken || w.stopping(address, asked) || w.wasCommanded(address, asked) {
		return ""
	}
	now := w.kernel.Now()
	switch code {
	case protocol.ErrCoordinatorLoadInProgress:
		if now.Sub(since) < loadPatience || w.isLate(address, loadPatience) {
			return ""
		}
		return fmt.Sprintf("it has coordinated that for %v, and nothing hindered it", now.Sub(since))
	case protocol.ErrNotCoordinator:
		return "it has coordinated that all the time"
	}
	if now.Sub(asked) >= b.settings.Duration("offsets.commit.timeout.ms") || w.tooFew(shard, current) {
		return ""
	}
	return "enough replicas were in sync all the time"
}

// isSeated says whether the broker at the address has coordinated that since then; see client.Hooks.
func (w *world) isSeated(kind int8, key, address string, then task.Instant) bool {
	since, _, ok := w.seatedSince(w.brokerAt(address), coordinatedIn(kind), key)
	return ok && since <= then
}

// The kinds of coordinators.
const (
	coordinatesGroups       = 0
	coordinatesTransactions = 1
	coordinatesShares       = 2
)

// coordinatedIn returns the topic that holds what a kind of coordinators decides.
func coordinatedIn(kind int8) string {
	switch kind {
	case coordinatesTransactions:
		return protocol.TransactionState.String()
	case coordinatesShares:
		return protocol.ShareGroupState.String()
	}
	return offsetsTopic
}

// seatedSince returns since when the broker has coordinated what has that key, and known it, and the partition that holds it.
func (w *world) seatedSince(b *broker, topic, key string) (since task.Instant, shard ledger.Partition, ok bool) {
	if w.cluster == nil {
		return b.upSince, shard, b.up && b.process.Image().Topics.At(topic) != nil
	}
	t := w.cluster.image.Topics.At(topic)
	if t == nil {
		return 0, shard, false
	}
	shard = ledger.Partition{Topic: topic, Index: shardOf(key, t.Partitions.Len())}
	p := t.Partitions.At(shard.Index)
	if w.leading(p) == nil || w.formerOf(p.Leader) != nil || w.broker(p.Leader) != b {
		return 0, shard, false
	}
	led, ok := w.cluster.leaders[leadership{logKey{p.TopicID, p.ID}, record.LeaderEpoch(p.LeaderEpoch)}]
	return led.since, shard, ok
}

// sessionOfMembers returns how long brokers wait for a sign of a member that speaks the new protocol.
func (w *world) sessionOfMembers() time.Duration {
	return w.brokers[0].settings.Duration("group.consumer.session.timeout.ms")
}

// noteOut notes which brokers are out of service, as it is committed.
func (c *cluster) noteOut() {
	for _, b := range c.world.brokers {
		registered, ok := c.image.Brokers.Get(b.id)
		if isOut := !ok || registered.Fenced; isOut {
			c.outUntil[b.id] = task.Never
		} else if c.outUntil[b.id] == task.Never {
			c.outUntil[b.id] = c.world.kernel.Now()
		}
	}
}
