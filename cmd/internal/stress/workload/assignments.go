package workload

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/linearizability"
)

// membership is a member of a group in one generation or, with KIP-848, in one member epoch.
type membership struct {
	memberID   string
	generation int32
}

func membershipOf(consumer *kgo.Client) (m membership) {
	m.memberID, m.generation = consumer.GroupMetadata()
	return m
}

// ownership is a partition in one generation, which at most one member may own. Times prove
// nothing, because an evicted member legally consumes until it learns of its eviction.
type ownership struct{ generation, partition int32 }

// onAssigned follows the revocations of the same rebalance, so m.owned is then the whole assignment.
func (m *member) onAssigned(_ context.Context, consumer *kgo.Client, added map[string][]int32) {
	current := membershipOf(consumer)
	m.update(func(_ *linearizability.History, now int64) {
		m.recording.Counts.Assignments++
		if len(added) > 0 {
			m.start = startOffsets{call: now}
		}
		m.assignedAs = current
		for _, index := range added[m.name(Producers)] {
			m.owned[index] = true
		}
	})
}

func (m *member) onRevoked(_ context.Context, _ *kgo.Client, removed map[string][]int32) {
	m.update(func(*linearizability.History, int64) {
		for _, index := range removed[m.name(Producers)] {
			delete(m.owned, index)
		}
	})
}

// confirmAssignment checks the assignment under which a commit was accepted. Before that commit,
// the group could still be deleted as empty, and reuse its generations. It requires the lock.
func (m *member) confirmAssignment(accepted membership) {
	if accepted != m.assignedAs || accepted.generation <= 0 {
		return
	}
	for _, p := range m.plain {
		if !m.owned[p.index] {
			continue
		}
		key := ownership{accepted.generation, p.index}
		if other := m.owners[key]; other != "" && other != accepted.memberID {
			m.addViolation(twoOwners, p.name, "generation %d of %s has assigned it to both %q and %q, and has accepted their commits",
				key.generation, m.workload, other, accepted.memberID)
		}
		m.owners[key] = accepted.memberID
	}
}
