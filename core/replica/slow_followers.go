package replica

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/task"
)

// A follower with a slow disk keeps catching up, but delays every commit. It is therefore in the ISR only
// while the partition cannot commit without it (rule S20).

// SetSlowBrokers takes the brokers that give way because of a slow disk, and removes them from
// the ISRs that do not need them. It keeps the slice.
func (m *Manager) SetSlowBrokers(ids []int32) {
	if slices.Contains(ids, m.self) { // a slow leader is no better than they are
		ids = nil
	}
	hadSlow := len(m.slow) > 0
	m.slow = ids
	if hadSlow || len(ids) > 0 {
		m.env.Loop.Go("remove slow followers", func(t *task.Task) { m.forEachPartition(t, (*Partition).maybeAlterISR) })
	}
}

// isKeptOut reports whether a follower outside the ISR is fenced, or is slow and not needed.
func (p *Partition) isKeptOut(id int32) bool {
	isUnneeded := slices.Contains(p.manager.slow, id) && len(p.isr) >= p.effectiveMinISR()
	return isUnneeded || !p.manager.options.IsAlive(id)
}

// withoutSlow removes the slow followers, if the others can commit without them.
func (p *Partition) withoutSlow(isr []int32) []int32 {
	if len(p.manager.slow) == 0 {
		return isr
	}
	if rest := metadata.Except(isr, p.manager.slow); len(rest) >= p.effectiveMinISR() {
		return rest
	}
	return isr
}
