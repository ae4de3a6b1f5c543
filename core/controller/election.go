package controller

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
)

// electLeader returns the partition's leader, or NoLeader, and updates the change accordingly. The
// current leader stays if it is eligible. A corrupt replica, or one on an impaired broker, leads
// only if no other can.
func (t *partitionChange) electLeader() int32 {
	if t.isDecidedByVariant() {
		return t.electByVariant()
	}
	return t.electStandard()
}

// electStandard is electLeader without a variant.
func (t *partitionChange) electStandard() int32 {
	if t.forcedLeader != metadata.NoLeader && slices.Contains(t.replicas, t.forcedLeader) {
		if t.isEligible(t.forcedLeader) {
			return t.electClean(t.forcedLeader)
		}
		// the forced leader restores the partition, and its log becomes authoritative
		return t.electUnclean(t.forcedLeader)
	}
	for _, id := range t.controller.healthiestFirst(t.current, append([]int32{t.current.Leader}, t.replicas...)) {
		if t.isEligible(id) && t.isActive(id) {
			return t.electClean(id)
		}
	}
	// A partition's only replica has nothing to be compared with, so it leads once its disk is back.
	id := t.replicas[0]
	hasDisk := t.mayHaveRecords(id)
	if mutant.On(mutant.OnlyReplicaRestartsEmpty) {
		hasDisk = true
	}
	if len(t.replicas) == 1 && len(t.isr)+len(t.elr) == 0 && t.isActive(id) && hasDisk {
		return t.electUnclean(id)
	}
	return metadata.NoLeader
}

// electClean ensures that the elected replica is in the ISR.
func (t *partitionChange) electClean(id int32) int32 {
	if !t.isInISROrELR(id) || t.isUnverified(id) {
		assert.Failf("%s: a clean election needs a verified member of the ISR %d or the ELR %d: got %d",
			partitionName(t.current), t.isr, t.elr, id)
	}
	if !t.hasVerifiedISR() { // an eligible replica replaces the unverified ones, which become eligible
		t.isr, t.elr = []int32{id}, slices.Concat(t.elr, t.isr)
	}
	return id
}

// electUnclean makes the elected replica's log authoritative, accepting data loss.
func (t *partitionChange) electUnclean(id int32) int32 {
	t.isr, t.elr, t.recovering = []int32{id}, nil, true
	t.markVerified(id)
	return id
}

// isEligible reports whether the replica is known to have every committed record: it is verified,
// and is in the ISR, or in the ELR (KIP-966) while the ISR has no verified member.
func (t *partitionChange) isEligible(id int32) bool {
	if mutant.On(mutant.UncleanElected) {
		return true
	}
	return !t.isUnverified(id) && (slices.Contains(t.isr, id) || !t.hasVerifiedISR() && slices.Contains(t.elr, id))
}
