package replica

import (
	"slices"

	"barnabas/core/event"
	"barnabas/core/internal/leaderrecovery"
	"barnabas/core/storage"
)

// PendingLosses returns the ranges that block this replica until an operator gives them up (rule
// S32).
func (p *Partition) PendingLosses() []storage.Loss {
	// After another election, the records that could not be set aside may be valid again.
	mustTruncate := p.role == roleFollower && p.divergedIn == p.epoch || p.recovery != nil
	isObsolete := func(loss storage.Loss) bool { return loss.IsDiverged && !mustTruncate }
	losses := slices.DeleteFunc(p.manager.directory.PendingLosses(p.Log), isObsolete)
	// A recovery that only lacks room for a copy must not cost the uploaded records as well.
	lacksRoom := slices.ContainsFunc(losses, func(loss storage.Loss) bool { return loss.IsDiverged })
	if r := p.Recovery(); r != nil && r.Failure() != nil && !lacksRoom {
		losses = append(losses, storage.Loss{Base: p.Log.End(), End: leaderrecovery.UnknownEnd})
	}
	return losses
}

// AcceptLoss lets the replica give up a range, and returns false unless PendingLosses has it.
func (p *Partition) AcceptLoss(loss storage.Loss) bool {
	switch {
	case !slices.Contains(p.PendingLosses(), loss):
		return false
	case loss.End != leaderrecovery.UnknownEnd:
		return p.manager.directory.AcceptLoss(p.Log, loss)
	}
	event.TierRecoveryWaived.Logf(p.manager.env.Log,
		"%s continues at offset %d: an operator has given up any later records in the object store", p.Log.Name, loss.Base)
	p.finishRecovery()
	return true
}
