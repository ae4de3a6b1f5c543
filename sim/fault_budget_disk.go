package sim

import (
	"slices"

	"barnabas/sim/plan"
)

// A machine may be lost while its replicas are in sync, and be replaced at once. The controller
// detects the new disk only when the replacement registers. Until then the metadata lists replicas
// that no longer exist. The fault is therefore injected only while each affected partition has
// another live in-sync replica. For a voter, the voter set must have directory IDs and all other
// voters must be able to vote.

// mayDisrupt reports whether faults may disrupt brokers now. They may not while an ISR includes a
// replica that has lost its disk or records, and the controller could shrink the ISR to it.
func (c *cluster) mayDisrupt() bool {
	return !slices.ContainsFunc(c.sim.brokers, c.hasUndetectedDiskLoss) &&
		!slices.ContainsFunc(c.sim.brokers, c.sharesISRWithDataLoss)
}

// mayGetBrokerFenced reports whether a fault can make a broker unresponsive or end its process at a
// time that the budget does not control.
func mayGetBrokerFenced(kind plan.Kind) bool {
	switch kind {
	case plan.Pause, plan.Split, plan.Depose, plan.Succeed, plan.Aim, plan.FailSync, plan.Fail, plan.ReadOnly:
		return true
	}
	return false
}

// isFullyReplicated reports whether other healthy brokers have all of the broker's committed data.
func (c *cluster) isFullyReplicated(b *broker) bool {
	if registered, ok := c.image.Brokers.Get(b.id); !ok || registered.Epoch == 0 || c.hasUndetectedDiskLoss(b) {
		return false
	}
	if c.sim.hasPartition() {
		return false
	}
	if c.isVoter(b) && (!c.votersHaveDirectoryIDs() || !c.allVotersCurrent()) {
		return false
	}
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if slices.Contains(p.ELR, b.id) && !c.hasIntactPeer(b, p) || p.IsInISR(b.id) && !slices.ContainsFunc(p.ISR, func(id int32) bool {
				other := c.sim.broker(id)
				return other != b && other.up && !other.disk.HasArmedFault() && !other.stopping && other.pausedUntil <= c.sim.kernel.Now() && !other.lostAckedData && !other.diskFaults.corrupted && !other.diskFaults.lostSyncedData && !c.hasUndetectedDiskLoss(other)
			}) {
				return false
			}
		}
	}
	return true
}

// recordInSyncDiskLoss records the broker epoch in which a broker lost its disk. Until it registers
// again, an ISR may name its old process. That holds even if it is fenced now, because a delayed
// heartbeat and a delayed fetch can still bring that process back.
func (c *cluster) recordInSyncDiskLoss(b *broker) {
	registered, ok := c.image.Brokers.Get(b.id)
	if !ok {
		return
	}
	if b.diskLostInEpoch = registered.Epoch; !c.isFencedAndUnneeded(b, true) {
		c.sim.probe("disk-replaced-in-sync")
	}
}

// hasUndetectedDiskLoss reports whether the broker has lost its disk and not registered since.
func (c *cluster) hasUndetectedDiskLoss(b *broker) bool {
	registered, ok := c.image.Brokers.Get(b.id)
	return ok && b.diskLostInEpoch > 0 && registered.Epoch == b.diskLostInEpoch
}

// isLastIntactReplica reports whether the broker is the last live, intact member of an ISR that
// also includes a lost disk. If it failed, the controller could shrink the ISR to the lost disk.
func (c *cluster) isLastIntactReplica(b *broker) bool {
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			isSwapped := func(id int32) bool { return c.hasUndetectedDiskLoss(c.sim.broker(id)) }
			if p.IsInISR(b.id) && slices.ContainsFunc(p.ISR, isSwapped) &&
				!slices.ContainsFunc(p.ISR, func(id int32) bool { return id != b.id && c.sim.broker(id).up && !isSwapped(id) }) {
				return true
			}
		}
	}
	return false
}
