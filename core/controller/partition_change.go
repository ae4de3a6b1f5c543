package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// partitionChange is how a partition shall be from now on. What differs from how it is becomes one record, so that every way in which a
// partition changes follows the same rules:
//
//   - A move ends with the change that completes it.
//   - The leader stays if it still may lead. Else another replica that has everything leads, or nobody (elect).
//   - When a replica goes, the leader's epoch rises: whoever still knows the old replicas is told off.
//   - The last replica in sync stays in sync, as long as it has its disk: nobody else has more (withdraw).
type partitionChange struct {
	controller   *Controller
	current      *metadata.Partition
	replicas     []int32 // those that are wanted, in order of preference, and then those that leave with the end of a move
	adding       []int32 // replicas that a move brings in
	removing     []int32 // replicas that leave when it ends
	isr          []int32
	elr          []int32         // they have everything too, and lead when nobody is in sync
	lastKnownELR []int32         // whom the partition waits for, when nobody has everything
	withdrawn    []int32         // who may have lost something, and is not eligible
	directories  []protocol.UUID // the log directory of each replica that was.Replicas has
	recovering   bool
	isActive     func(broker int32) bool
	forceRecord  bool  // a record says so also if nothing changes: requests that are still on their way are refused then
	forcedLeader int32 // who leads, also if it is not in sync; NoLeader: by the rules
}

// newPartitionChange returns one that changes nothing, unless the partition's leader can't lead any more.
func (c *Controller) newPartitionChange(p *metadata.Partition) *partitionChange {
	return &partitionChange{
		controller: c, current: p, replicas: p.Replicas, adding: p.Adding, removing: p.Removing, recovering: p.Recovering,
		isr: p.ISR, elr: p.ELR, lastKnownELR: p.LastKnownELR, directories: p.Directories, isActive: c.isActive, forcedLeader: metadata.NoLeader,
	}
}

// isActive says whether the broker is in service.
func (c *Controller) isActive(broker int32) bool {
	b, ok := c.image.Brokers.Get(broker)
	return ok && !b.Fenced && !b.Stopping
}

// build returns the record that makes the partition so, or none if it is, and the partition as it is then.
func (t *partitionChange) build() ([]protocol.Record, metadata.Partition) {
	t.maybeCompleteReassignment()
	t.populateELR()
	leader := t.electLeader()
	t.pruneELR(leader)
	change, after := protocol.NewPartitionChangeRecord(), *t.current
	change.PartitionId, change.TopicId = t.current.ID, t.current.TopicID
	changed, version := !slices.Equal(t.directories, t.current.Directories), int16(partitionChangeVersion)
	if leader != t.current.Leader || !containsAll(t.replicas, t.current.Replicas) {
		change.Leader, changed = leader, true
		after.Leader, after.LeaderEpoch = leader, after.LeaderEpoch+1
	}
	if !slices.Equal(t.isr, t.current.ISR) || t.forceRecord {
		change.Isr, after.ISR, changed = nonNil(t.isr), t.isr, true
	}
	if !slices.Equal(t.elr, t.current.ELR) {
		change.EligibleLeaderReplicas, after.ELR, changed, version = nonNil(t.elr), t.elr, true, partitionChangeELRVersion
	}
	if !slices.Equal(t.lastKnownELR, t.current.LastKnownELR) {
		change.LastKnownElr, after.LastKnownELR, changed, version = nonNil(t.lastKnownELR), t.lastKnownELR, true, partitionChangeELRVersion
	}
	if !slices.Equal(t.replicas, t.current.Replicas) {
		change.Replicas, after.Replicas, changed = t.replicas, t.replicas, true
	}
	if !slices.Equal(t.adding, t.current.Adding) {
		change.AddingReplicas, after.Adding, changed = nonNil(t.adding), t.adding, true
	}
	if !slices.Equal(t.removing, t.current.Removing) {
		change.RemovingReplicas, after.Removing, changed = nonNil(t.removing), t.removing, true
	}
	if t.recovering != t.current.Recovering {
		change.LeaderRecoveryState, after.Recovering, changed = 0, t.recovering, true
		if t.recovering {
			change.LeaderRecoveryState = leaderRecovering
		}
	}
	if !changed {
		return nil, after
	}
	if directories := t.nextDirectories(leader); !slices.Equal(directories, t.current.Directories) {
		change.Directories, after.Directories = directories, directories
	}
	after.PartitionEpoch++
	return []protocol.Record{versioned(version, change)}, after
}

// nonNil returns a list that says in a record that there is none, instead of nothing.
func nonNil(ids []int32) []int32 {
	if ids == nil {
		return []int32{}
	}
	return ids
}

func containsAll(all, some []int32) bool {
	return !slices.ContainsFunc(some, func(id int32) bool { return !slices.Contains(all, id) })
}
