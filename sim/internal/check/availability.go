package check

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/view"
	"barnabas/sim/ledger"
)

// Availability records when partitions and brokers were unavailable according to the committed
// metadata, which justifies errors and timeouts. Each time is Never while the state lasts.
type Availability struct {
	*Env
	underMinISRUntil map[view.LogKey]task.Instant
	needsFencedUntil map[view.LogKey]task.Instant // offline until the return of a fenced broker
	leaderlessUntil  map[view.LogKey]task.Instant
	fencedUntil      map[int32]task.Instant // or unregistered
	// tooFewBrokersUntil is for partitions with more replicas than there are registered brokers.
	tooFewBrokersUntil map[view.LogKey]task.Instant
	registeredBrokers  int
}

func newAvailability(e *Env) *Availability {
	type times = map[view.LogKey]task.Instant
	return &Availability{e, make(times), make(times), make(times), make(map[int32]task.Instant), make(times), 0}
}

// trackState updates until when the key was in a state.
func trackState[K comparable](until map[K]task.Instant, key K, holds bool, now task.Instant) {
	if holds {
		until[key] = task.Never
	} else if until[key] == task.Never {
		until[key] = now
	}
}

// Track runs after each metadata commit, with the partitions of the changed topics.
func (c *Availability) Track(changed []*metadata.Partition) {
	for _, p := range changed {
		key := view.KeyOf(p)
		if _, known := c.leaderlessUntil[key]; !known {
			c.leaderlessUntil[key] = task.Never
		}
		trackState(c.leaderlessUntil, key, p.Leader == metadata.NoLeader, c.Now())
		trackState(c.needsFencedUntil, key, c.needsFencedBroker(p), c.Now())
		trackState(c.underMinISRUntil, key, len(p.ISR) < min(c.MinISR(p.Topic), len(p.Before())), c.Now())
	}
	for _, b := range c.Brokers {
		trackState(c.fencedUntil, b.ID, c.IsFenced(b.ID), c.Now())
	}
	if count := c.Image.Brokers.Len(); count != c.registeredBrokers {
		c.registeredBrokers, changed = count, slices.Collect(c.Partitions)
	}
	for _, p := range changed {
		trackState(c.tooFewBrokersUntil, view.KeyOf(p), len(p.Replicas) > c.registeredBrokers, c.Now())
	}
}

// needsFencedBroker reports whether the partition cannot have a leader until a fenced broker
// returns. Either all members of its ISR and ELR are fenced, or one is and the log comparison lacks
// a second member (rule S10).
func (c *Availability) needsFencedBroker(p *metadata.Partition) bool {
	if p.Leader != metadata.NoLeader {
		return false
	}
	return len(p.ISR)+len(p.ELR) > 0 && countMembersExcept(p, c.IsFenced) == 0 || awaitsSecondMember(p, c.IsFenced)
}

// awaitsSecondMember reports whether a log comparison has to wait for an absent member of the ISR
// or the ELR, because fewer than two are present (rule S10).
func awaitsSecondMember(p *metadata.Partition, isAbsent func(id int32) bool) bool {
	return p.AwaitsLogComparison() && countMembersExcept(p, isAbsent) < min(2, len(p.ISR)+len(p.ELR))
}

// countMembersExcept counts the members of the ISR and the ELR that are not absent.
func countMembersExcept(p *metadata.Partition, isAbsent func(id int32) bool) int {
	return len(slices.DeleteFunc(slices.Concat(p.ISR, p.ELR), isAbsent))
}

// wasUnderMinISR implements client.Hooks.UnderMinISR.
func (c *Availability) wasUnderMinISR(name ledger.Partition, since task.Instant) bool {
	if !c.IsCluster() {
		return false
	}
	p := c.PartitionByName(name)
	return p == nil || c.underMinISRUntil[view.KeyOf(p)] >= since
}

// WasFenced reports whether a broker of a cluster was fenced at any time since the given one.
func (c *Availability) WasFenced(id int32, since task.Instant) bool {
	return c.fencedUntil[id] >= since
}

// wereAllFenced implements client.Hooks.AllFenced.
func (c *Availability) wereAllFenced(since task.Instant) bool {
	return c.IsCluster() && !slices.ContainsFunc(c.DataBrokerIDs(), func(id int32) bool {
		return !c.WasFenced(id, since) && !c.WasStoppingSince(c.Broker(id).Address, since)
	})
}

// hadTooFewBrokers implements client.Hooks.TooFewBrokers.
func (c *Availability) hadTooFewBrokers(topic string, since task.Instant) bool {
	if !c.IsCluster() {
		return false
	}
	first := c.PartitionByName(ledger.Partition{Topic: topic})
	return first != nil && c.tooFewBrokersUntil[view.KeyOf(first)] >= since
}
