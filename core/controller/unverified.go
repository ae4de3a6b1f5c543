package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
)

// A replica becomes unverified when its broker registers after an unclean shutdown. It is verified
// again when a leader names it in an ISR, or by a log comparison (compare_logs.go).

// markUnverified marks a member of the ISR or the ELR. A partition's only replica has nothing to be
// compared with, so a single broker starts immediately.
func (t *partitionChange) markUnverified(id int32) {
	if mutant.On(mutant.CrashedReplicaTrusted) {
		return
	}
	if len(t.replicas) > 1 && t.isInISROrELR(id) {
		t.setDirectory(id, metadata.UnverifiedDirectory())
	}
}

func (t *partitionChange) markVerified(id int32) {
	if t.isUnverified(id) {
		t.setDirectory(id, t.controller.directoryFor(id))
	}
}

func (t *partitionChange) isUnverified(id int32) bool {
	return t.directoryOf(id) == metadata.UnverifiedDirectory()
}

func (t *partitionChange) isInISROrELR(id int32) bool {
	return slices.Contains(t.isr, id) || slices.Contains(t.elr, id)
}

func (t *partitionChange) hasVerifiedISR() bool {
	return slices.ContainsFunc(t.isr, func(id int32) bool { return !t.isUnverified(id) })
}
