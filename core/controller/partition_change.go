package controller

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// partitionChange builds the next state of a partition, like Kafka's PartitionChangeBuilder. The
// difference from the current state becomes one record, so every kind of change follows the same
// rules:
//
//   - A reassignment ends with the change that completes it.
//   - The leader stays if it is still eligible. Otherwise another replica with all committed
//     records leads, if there is one (electLeader).
//   - Removing a replica bumps the leader epoch, which fences requests based on the old replicas.
//   - The last ISR member stays in the ISR as long as it has its disk, because no other replica has
//     more (withdrawReplica).
type partitionChange struct {
	controller   *Controller
	current      *metadata.Partition
	replicas     []int32 // the target replicas in order of preference, followed by those being removed
	adding       []int32 // replicas that a reassignment adds
	removing     []int32 // replicas that are removed when it completes
	isr          []int32
	elr          []int32         // complete replicas outside the ISR, which lead if it is empty
	lastKnownELR []int32         // the replicas to wait for if none is known to be complete
	withdrawn    []int32         // replicas that may have lost records, and are not eligible
	directories  []protocol.UUID // the log directory of each of the partition's current replicas
	recovering   bool
	isActive     func(broker int32) bool
	forceRecord  bool  // write a record even without a change, to fence requests in flight
	forcedLeader int32 // leads even if it is not in the ISR; NoLeader for a normal election
	skipsVariant bool  // the election is the standard one, even if there is a Variant
}

// newPartitionChange returns a change that does nothing, unless the current leader is no longer
// eligible.
func (c *Controller) newPartitionChange(p *metadata.Partition) *partitionChange {
	return &partitionChange{
		controller: c, current: p, replicas: p.Replicas, adding: p.Adding, removing: p.Removing, recovering: p.Recovering,
		isr: p.ISR, elr: p.ELR, lastKnownELR: p.LastKnownELR, directories: p.Directories, isActive: c.isActive, forcedLeader: metadata.NoLeader,
	}
}

// isActive reports whether the broker is registered, unfenced and not shutting down.
func (c *Controller) isActive(broker int32) bool {
	b, ok := c.image.Brokers.Get(broker)
	return ok && !b.Fenced && !b.Stopping
}

// build returns the change record, or none if nothing changes, and the resulting partition.
func (t *partitionChange) build() ([]protocol.Record, metadata.Partition) {
	proposedISR := t.isr
	t.maybeCompleteReassignment()
	t.populateELR()
	leader := t.electLeader()
	t.pruneELR(leader)
	t.assertElection(leader, proposedISR)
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

// assertElection checks what build has made of the proposed ISR. It assumes nothing about the
// current state, which Kafka or an older release may have written.
func (t *partitionChange) assertElection(leader int32, proposedISR []int32) {
	p := t.current
	for _, id := range t.isr {
		if id != leader && !slices.Contains(proposedISR, id) {
			assert.Failf("%s: replica %d must not join the ISR %d without catching up", partitionName(p), id, proposedISR)
		}
	}
	if leader == metadata.NoLeader {
		return
	}
	if !slices.Contains(t.isr, leader) {
		assert.Failf("%s: leader %d must be in the ISR %d", partitionName(p), leader, t.isr)
	}
	if len(t.elr) > 0 && len(t.isr) >= t.controller.guaranteedMinISR(p.Topic, len(t.replicas)-len(t.adding), leader) {
		assert.Failf("%s: the ELR must be empty while the ISR %d can commit: got %d", partitionName(p), t.isr, t.elr)
	}
}

// nonNil returns an empty list for nil, because in a change record null means unchanged.
func nonNil(ids []int32) []int32 {
	if ids == nil {
		return []int32{}
	}
	return ids
}

func containsAll(all, some []int32) bool {
	return !slices.ContainsFunc(some, func(id int32) bool { return !slices.Contains(all, id) })
}
