package replica

import (
	"slices"
	"time"

	"barnabas/core/task"
)

// A leader does not wait replica.lag.time.max.ms for a follower whose disk is known to be full or hung
// (rule S20). The follower stays in the ISR of idle partitions, where it is still a complete copy.

// impairedLag is how long an impaired follower may hold up a commit.
const impairedLag = time.Second

// SetImpairedBrokers takes the impaired brokers from a heartbeat response, and removes them from the
// ISRs in which they hold up commits.
func (m *Manager) SetImpairedBrokers(ids []int32) {
	m.impaired = slices.Clone(ids)
	if len(ids) == 0 || slices.Contains(ids, m.self) { // an impaired leader is no better than they are
		m.impaired = nil
		return
	}
	m.env.Loop.Go("remove impaired followers", func(t *task.Task) {
		m.forEachPartition(t, func(p *Partition) {
			if slices.ContainsFunc(p.isr, p.isImpairedAndBehind) {
				p.maybeAlterISR()
			}
		})
	})
}

func (p *Partition) isImpairedAndBehind(id int32) bool {
	f := p.followers.At(id)
	if f == nil || !slices.Contains(p.manager.impaired, id) {
		return false
	}
	isBehind := f.durableEnd < p.Log.End() || f.needsEpochStart
	return isBehind && p.manager.env.Loop.Now().Sub(max(f.movedAt, f.lastCaughtUpTime)) >= impairedLag
}

// withoutImpaired removes the impaired followers that hold up commits, if the others can commit
// without them.
func (p *Partition) withoutImpaired(isr []int32) []int32 {
	if len(p.manager.impaired) == 0 {
		return isr
	}
	if rest := slices.DeleteFunc(slices.Clone(isr), p.isImpairedAndBehind); len(rest) >= p.effectiveMinISR() {
		return rest
	}
	return isr
}

// HasFetchedWithin reports whether a fetch from the broker has arrived within the duration.
func (m *Manager) HasFetchedWithin(follower int32, d time.Duration) bool {
	last, hasFetched := m.lastContact[follower]
	return hasFetched && m.env.Loop.Now().Sub(last) <= d
}
