package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// target is how a partition shall be from now on. What differs from how it is becomes one record, so that every way in which a
// partition changes follows the same rules:
//
//   - A move ends with the change that completes it.
//   - The leader stays if it still may lead. Else another replica that has everything leads, or nobody (elect).
//   - When a replica goes, the leader's epoch rises: whoever still knows the old replicas is told off.
//   - The last replica in sync stays in sync, as long as it has its disk: nobody else has more (withdraw).
type target struct {
	controller *Controller
	was        *metadata.Partition
	replicas   []int32 // those that are wanted, in order of preference, and then those that leave with the end of a move
	adding     []int32 // replicas that a move brings in
	removing   []int32 // replicas that leave when it ends
	isr        []int32
	elr        []int32         // they have everything too, and lead when nobody is in sync
	lastKnown  []int32         // whom the partition waits for, when nobody has everything
	withdrawn  []int32         // who may have lost something, and is not eligible
	disks      []protocol.UUID // the log directory of each replica that was.Replicas has
	recovering bool
	mayLead    func(broker int32) bool
	confirms   bool  // a record says so also if nothing changes: requests that are still on their way are refused then
	wish       int32 // who leads, also if it is not in sync; NoLeader: by the rules
}

// target returns one that changes nothing, unless the partition's leader can't lead any more.
func (c *Controller) target(p *metadata.Partition) *target {
	return &target{
		controller: c, was: p, replicas: p.Replicas, adding: p.Adding, removing: p.Removing, recovering: p.Recovering,
		isr: p.ISR, elr: p.ELR, lastKnown: p.LastKnownELR, disks: p.Directories, mayLead: c.mayLead, wish: metadata.NoLeader,
	}
}

// mayLead says whether the broker is in service.
func (c *Controller) mayLead(broker int32) bool {
	b, ok := c.image.Brokers.Get(broker)
	return ok && !b.Fenced && !b.Stopping
}

// record returns the record that makes the partition so, or none if it is, and the partition as it is then.
func (t *target) record() ([]protocol.Record, metadata.Partition) {
	t.complete()
	t.noteEligible()
	leader := t.elect()
	t.forgetEligible(leader)
	change, after := protocol.NewPartitionChangeRecord(), *t.was
	change.PartitionId, change.TopicId = t.was.ID, t.was.TopicID
	changed, version := !slices.Equal(t.disks, t.was.Directories), int16(changeVersion)
	if leader != t.was.Leader || !containsAll(t.replicas, t.was.Replicas) {
		change.Leader, changed = leader, true
		after.Leader, after.LeaderEpoch = leader, after.LeaderEpoch+1
	}
	if !slices.Equal(t.isr, t.was.ISR) || t.confirms {
		change.Isr, after.ISR, changed = listed(t.isr), t.isr, true
	}
	if !slices.Equal(t.elr, t.was.ELR) {
		change.EligibleLeaderReplicas, after.ELR, changed, version = listed(t.elr), t.elr, true, changeVersionELR
	}
	if !slices.Equal(t.lastKnown, t.was.LastKnownELR) {
		change.LastKnownElr, after.LastKnownELR, changed, version = listed(t.lastKnown), t.lastKnown, true, changeVersionELR
	}
	if !slices.Equal(t.replicas, t.was.Replicas) {
		change.Replicas, after.Replicas, changed = t.replicas, t.replicas, true
	}
	if !slices.Equal(t.adding, t.was.Adding) {
		change.AddingReplicas, after.Adding, changed = listed(t.adding), t.adding, true
	}
	if !slices.Equal(t.removing, t.was.Removing) {
		change.RemovingReplicas, after.Removing, changed = listed(t.removing), t.removing, true
	}
	if t.recovering != t.was.Recovering {
		change.LeaderRecoveryState, after.Recovering, changed = 0, t.recovering, true
		if t.recovering {
			change.LeaderRecoveryState = leaderRecovering
		}
	}
	if !changed {
		return nil, after
	}
	if directories := t.directories(leader); !slices.Equal(directories, t.was.Directories) {
		change.Directories, after.Directories = directories, directories
	}
	after.PartitionEpoch++
	return []protocol.Record{at(version, change)}, after
}

// listed returns a list that says in a record that there is none, instead of nothing.
func listed(ids []int32) []int32 {
	if ids == nil {
		return []int32{}
	}
	return ids
}

func containsAll(all, some []int32) bool {
	return !slices.ContainsFunc(some, func(id int32) bool { return !slices.Contains(all, id) })
}
