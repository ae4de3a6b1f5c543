package controller

import (
	"slices"

	"barnabas/core/metadata"
)

// Election is the input of an ElectionVariant. Its slices must not be modified.
type Election struct {
	Partition *metadata.Partition // before the change
	Replicas  []int32             // in order of preference
	ISR       []int32             // without the replicas that the change removes
	Active    []int32             // the replicas that are unfenced and not shutting down
	Eligible  []int32             // the replicas that are known to have every committed record
	Standard  int32               // the standard protocol's choice, or NoLeader
}

// ElectionVariant replaces the choice of a new leader, for experiments in the simulator
// (docs/RESEARCH.md). It returns an active replica or NoLeader. Choosing a replica that is not
// eligible is an unclean election.
type ElectionVariant func(Election) int32

// electByVariant lets the variant choose, unless the standard protocol keeps the current leader.
func (t *partitionChange) electByVariant(elect ElectionVariant) int32 {
	standard := *t // an election replaces slices, and never modifies them
	e := Election{Partition: t.current, Replicas: t.replicas, ISR: t.isr, Standard: standard.electStandard()}
	leader := e.Standard
	if leader == metadata.NoLeader || leader != t.current.Leader {
		for _, id := range t.replicas {
			if t.isActive(id) {
				e.Active = append(e.Active, id)
			}
			if t.isEligible(id) {
				e.Eligible = append(e.Eligible, id)
			}
		}
		leader = elect(e)
	}
	switch {
	case leader == e.Standard:
		*t = standard
		return leader
	case leader == metadata.NoLeader:
		return leader
	case slices.Contains(e.Eligible, leader):
		return t.electClean(leader)
	}
	return t.electUnclean(leader)
}
