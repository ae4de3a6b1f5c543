package sim

import "slices"

// A machine may also be lost while its replicas are in sync, and its successor be there at once. The cluster knows that from the new disk, when
// the successor registers: until then the metadata count on replicas that are gone. So this happens only while each of its partitions has
// another replica in sync that lives. A voter is known by its disk where the metadata log names that, and then all others have to vote.

// mayDisrupt says whether brokers may be hindered now: not while a partition counts on a disk that is lost. The controller could take its former
// owner for the last replica in sync.
func (c *cluster) mayDisrupt() bool {
	return !slices.ContainsFunc(c.sim.brokers, c.hasUndetectedDiskLoss)
}

// isFullyReplicated says whether others have everything that the broker has.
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
				return other != b && other.up && !other.stopping && other.pausedUntil <= c.sim.kernel.Now() && !other.lostAckedData && !other.diskFaults.corrupted && !other.diskFaults.lostSyncedData && !c.hasUndetectedDiskLoss(other)
			}) {
				return false
			}
		}
	}
	return true
}

// recordInSyncDiskLoss remembers as whom the broker lost its disk.
func (c *cluster) recordInSyncDiskLoss(b *broker) {
	if registered, ok := c.image.Brokers.Get(b.id); ok && !c.isFencedAndUnneeded(b, true) {
		b.diskLostInEpoch = registered.Epoch
		c.sim.probe("disk-replaced-in-sync")
	}
}

// hasUndetectedDiskLoss says whether the broker has lost its disk, and no successor has registered yet.
func (c *cluster) hasUndetectedDiskLoss(b *broker) bool {
	registered, ok := c.image.Brokers.Get(b.id)
	return ok && b.diskLostInEpoch > 0 && registered.Epoch == b.diskLostInEpoch
}

// isLastIntactReplica says whether the broker is the last one that has everything of a partition which also counts on a disk that is lost. If it went,
// the controller could take the lost disk for the last replica in sync.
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
