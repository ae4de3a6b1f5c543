package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
)

// electLeader returns who leads, or that nobody does. The leader stays if it may. Who has no room for records leads only where no other can. It notes in the target what follows from that.
func (t *partitionChange) electLeader() int32 {
	if t.forcedLeader != metadata.NoLeader && slices.Contains(t.replicas, t.forcedLeader) {
		if t.isEligible(t.forcedLeader) {
			return t.electClean(t.forcedLeader)
		}
		return t.electUnclean(t.forcedLeader) // it brings the partition back, and nobody else has more from now on
	}
	for _, id := range t.controller.fullDisksLast(append([]int32{t.current.Leader}, t.replicas...)) {
		if t.isEligible(id) && t.isActive(id) {
			return t.electClean(id)
		}
	}
	if len(t.isr)+len(t.elr) > 0 {
		return metadata.NoLeader
	}
	for _, id := range t.replicas {
		if t.isActive(id) && (slices.Contains(t.lastKnownELR, id) && t.hasOriginalDirectory(id) || t.allReplicasEmpty()) {
			return t.electUnclean(id)
		}
	}
	return metadata.NoLeader
}

// electClean notes that who leads is in sync.
func (t *partitionChange) electClean(id int32) int32 {
	if !t.hasVerifiedISR() { // an eligible replica replaces the unverified ones, which become eligible
		t.isr, t.elr = []int32{id}, slices.Concat(t.elr, t.isr)
	}
	return id
}

// electUnclean notes that what the leader has is what the partition has from now on.
func (t *partitionChange) electUnclean(id int32) int32 {
	t.isr, t.elr, t.recovering = []int32{id}, nil, true
	t.markVerified(id)
	return id
}

// isEligible reports whether the replica is known to have every committed record: it is verified, and
// is in the ISR, or in the ELR (KIP-966) while the ISR has no verified member.
func (t *partitionChange) isEligible(id int32) bool {
	if mutant.On(mutant.UncleanElected) {
		return true
	}
	return !t.isUnverified(id) && (slices.Contains(t.isr, id) || !t.hasVerifiedISR() && slices.Contains(t.elr, id))
}
