package sim

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/sim/plan"
)

// A machine may be lost while its replicas are in sync, and be replaced at once. The controller
// detects the new disk only when the replacement registers. Until then the metadata lists replicas
// that no longer exist. The fault is therefore injected only while each affected partition has
// another live in-sync replica. For a voter, the voter set must have directory IDs and all other
// voters must be able to vote.
//
// In a compound plan, any broker may fail meanwhile, so the ISR can shrink to the lost disk. Every
// committed record is still required, because the former members have them.

// mayDisrupt reports whether faults that destroy no data may disrupt brokers now.
func (c *cluster) mayDisrupt() bool {
	return (c.Plan.Compound || !slices.ContainsFunc(c.Brokers, c.HasUndetectedDiskLoss)) &&
		!slices.ContainsFunc(c.sim.brokers, c.sharesISRWithDataLoss)
}

// mayShrinkToDataLoss reports whether an ISR includes a replica that has lost its disk or records, and
// the controller could shrink the ISR to it, or has done so.
func (c *cluster) mayShrinkToDataLoss() bool {
	return slices.ContainsFunc(c.Brokers, c.HasUndetectedDiskLoss) ||
		slices.ContainsFunc(c.sim.brokers, c.sharesISRWithDataLoss) || c.dependsOnFormerMembers()
}

// dependsOnFormerMembers reports whether all ISR and ELR members of a partition have lost their disks.
// Any other replica may then have the last copy of a record.
func (c *cluster) dependsOnFormerMembers() bool {
	return c.Plan.Compound && c.AnyPartition(c.hasOnlyLostMembers)
}

func (c *cluster) hasOnlyLostMembers(p *metadata.Partition) bool {
	return !slices.ContainsFunc(slices.Concat(p.ISR, p.ELR), func(id int32) bool { return !c.HasUndetectedDiskLoss(c.Broker(id)) })
}

// probeLastIntactMember must be called before a fault kills, stops, pauses or isolates the broker.
func (b *broker) probeLastIntactMember() {
	if c := b.sim.cluster; c != nil && c.Plan.Compound && c.isLastIntactReplica(b) {
		c.sim.probe("last-intact-member-disrupted")
	}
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
	if c.RegisteredEpoch(b.ID) == 0 || c.HasUndetectedDiskLoss(b.Broker) {
		return false
	}
	if c.sim.hasPartition() || c.dependsOnFormerMembers() {
		return false
	}
	if c.IsVoter(b.ID) && (!c.VotersHaveDirectoryIDs() || !c.allVotersCurrent()) {
		return false
	}
	for p := range c.Partitions {
		if slices.Contains(p.ELR, b.ID) && !c.hasIntactPeer(b, p) || p.IsInISR(b.ID) && !slices.ContainsFunc(p.ISR, func(id int32) bool {
			other := c.sim.broker(id)
			return other != b && other.Up && !other.disk.HasArmedFault() && !other.Stopping && other.pausedUntil <= c.sim.kernel.Now() && other.HasAllData() && !c.HasUndetectedDiskLoss(other.Broker)
		}) {
			return false
		}
	}
	return true
}

// recordInSyncDiskLoss records the broker epoch in which a broker lost its disk. Until it registers
// again, an ISR may name its old process. That holds even if it is fenced now, because a delayed
// heartbeat and a delayed fetch can still bring that process back.
func (c *cluster) recordInSyncDiskLoss(b *broker) {
	registered, ok := c.Image.Brokers.Get(b.ID)
	if !ok {
		return
	}
	if b.DiskLostInEpoch = registered.Epoch; !c.isFencedAndUnneeded(b, true) {
		c.sim.probe("disk-replaced-in-sync")
	}
}

// isLastIntactReplica reports whether the broker is the last live, intact member of an ISR that
// also includes a lost disk. If it failed, the controller could shrink the ISR to the lost disk.
func (c *cluster) isLastIntactReplica(b *broker) bool {
	for p := range c.Partitions {
		isSwapped := func(id int32) bool { return c.HasUndetectedDiskLoss(c.Broker(id)) }
		if p.IsInISR(b.ID) && slices.ContainsFunc(p.ISR, isSwapped) &&
			!slices.ContainsFunc(p.ISR, func(id int32) bool { return id != b.ID && c.sim.broker(id).Up && !isSwapped(id) }) {
			return true
		}
	}
	return false
}
