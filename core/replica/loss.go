package replica

import (
	"slices"

	"barnabas/core/storage"
)

// PendingLosses returns the ranges that block this replica until an operator gives them up (rule
// S32).
func (p *Partition) PendingLosses() []storage.Loss {
	// After another election, the records that could not be set aside may be valid again.
	mustTruncate := p.role == roleFollower && p.divergedIn == p.epoch
	isObsolete := func(loss storage.Loss) bool { return loss.IsDiverged && !mustTruncate }
	return slices.DeleteFunc(p.manager.directory.PendingLosses(p.Log), isObsolete)
}

// AcceptLoss lets the replica give up a range, and returns false unless PendingLosses has it.
func (p *Partition) AcceptLoss(loss storage.Loss) bool {
	return slices.Contains(p.PendingLosses(), loss) && p.manager.directory.AcceptLoss(p.Log, loss)
}
