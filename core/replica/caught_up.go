package replica

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// A replica's caught-up epoch is the newest leader epoch whose start offset its log has reached
// while matching that leader's log. Elections rank logs by it, so a leader commits nothing and adds
// no replica to the ISR until the replicas concerned have stored its epoch (rule S27).
//
// A follower sets NeedsEpochStart in its fetches until it has stored the epoch, and the leader
// responds with EpochStartOffset.

// hasStoredEpoch reports whether the current leader epoch is the durable caught-up epoch. Epoch 0
// starts with an empty log, and a partition's only replica is never ranked, so neither needs that.
func (p *Partition) hasStoredEpoch() bool {
	return p.epoch == 0 || len(p.replicas) == 1 || p.Log.DurableCaughtUpEpoch() >= p.epoch
}

// isStoringEpoch reports whether the caught-up epoch awaits its journal commit.
func (p *Partition) isStoringEpoch() bool {
	return p.Log.DurableCaughtUpEpoch() < p.Log.CaughtUpEpoch()
}

// maybeStoreEpoch stores the current leader epoch if the log has caught up with it.
func (p *Partition) maybeStoreEpoch() {
	if p.epoch > 0 && len(p.replicas) > 1 && p.isWritable() && p.hasCaughtUp() {
		p.Log.SetCaughtUpEpoch(p.epoch)
	}
}

// matchLeader is called for a response that shows the log to be a prefix of the leader's.
func (p *Partition) matchLeader(row *protocol.FetchPartitionData) {
	p.fetchState.matchesLeader, p.fetchState.leaderEpochStart = true, record.Offset(row.EpochStartOffset)
	p.maybeStoreEpoch()
}

func (p *Partition) hasCaughtUp() bool {
	if mutant.On(mutant.EpochStoredEarly) && p.fetchState.matchesLeader {
		return true
	}
	switch s := &p.fetchState; {
	case !s.matchesLeader:
		return p.role == roleLeader
	case s.catchUp.writingBytes > 0: // see endBacklogWrite
		return false
	case s.leaderEpochStart < 0: // the fetch has not asked for it
		return false
	default:
		return p.Log.End() >= s.leaderEpochStart
	}
}

// SetNeedsEpochStart records whether a follower has yet to store this leader's epoch. Call it before
// FollowerFetched. A delayed fetch does not undo what an in-sync follower has confirmed.
func (p *Partition) SetNeedsEpochStart(id int32, needs bool) {
	if mutant.On(mutant.CommitsBeforeEpochStored) {
		return
	}
	if f := p.followers.At(id); f != nil && (!needs || f.durableEnd < 0 || !p.isVerifiedInSync(id)) {
		f.needsEpochStart = needs
	}
}
