package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// A machine is lost, and a new one takes its place: with the same name, the same settings and an empty disk. Or the disk comes back with one of
// its last commits damaged. What the cluster has acknowledged must not need that disk. That can be asked for once the others go on without the
// broker: it is out of all in-sync replicas, and the voters have committed something that it does not have. A voter that comes back earlier has
// forgotten votes that may still count.

const (
	fencingTimeout    = 10 * time.Second
	faultPollInterval = 50 * time.Millisecond
)

// loseDisk takes the power from the broker's machine. When the others go on without it, the fault happens to its disk. If they don't, the
// broker comes back as it was.
func (c *cluster) loseDisk(b *broker, f *plan.Fault) {
	if !b.up || b.stopping || !c.mayLoseMetadata(b) || !c.mayLosePower(b) {
		return
	}
	l := &diskLoss{
		fault: f, metadataEnd: b.process.Directory().Find(protocol.MetadataTopicID(), 0).End(), writes: b.disk.LastWrites("journal-*.segment"),
		deadline: c.sim.kernel.Now().Add(fencingTimeout),
	}
	c.sim.countFault("P2")
	b.crash(true)
	c.loseDiskWhenFenced(b, l)
}

// diskLoss is what was known of a broker whose disk is about to be lost.
type diskLoss struct {
	fault       *plan.Fault
	metadataEnd record.Offset // the end of its metadata log
	writes      []simdisk.DirectWrite
	deadline    task.Instant
}

// mayLoseMetadata says whether the cluster can do without what the broker's disk holds of the metadata: if it votes, the others must be a majority
// of voters that forgot nothing.
func (c *cluster) mayLoseMetadata(b *broker) bool {
	voters := c.voters()
	if !c.isVoter(b) {
		return true
	}
	for _, other := range voters {
		if !other.up || c.sim.zombieOf(other.id) != nil {
			return false // it may be one that was replaced, and has not copied the metadata yet
		}
	}
	return len(voters) > 2
}

func (c *cluster) loseDiskWhenFenced(b *broker, l *diskLoss) {
	s := c.sim
	s.kernel.At(s.kernel.Now().Add(faultPollInterval), func() {
		switch {
		case b.node.Alive() || s.healed:
			return // it was started with what it had
		case !c.isVoterChangePending() && (c.image.End > l.metadataEnd && c.isFencedAndUnneeded(b, l.fault.Kind == plan.Replace) || l.fault.Kind == plan.Replace && l.fault.Flag && c.isFullyReplicated(b)):
			switch l.fault.Kind {
			case plan.Replace:
				c.recordInSyncDiskLoss(b)
				b.replaceDisk()
			case plan.Rollback:
				b.restoreOldSnapshot(l.fault)
				b.forgetDurableEnds()
			case plan.Lie: // the power has taken what it takes
				b.forgetDurableEnds()
			default:
				b.corruptRecentCommit(l)
			}
		case s.kernel.Now() < l.deadline:
			c.loseDiskWhenFenced(b, l)
			return
		}
		s.restartAfter(b, l.fault.Down)
	})
}

// replaceDisk gives a broker that does not run an empty disk.
func (b *broker) replaceDisk() {
	b.disk.Restore(simdisk.Snapshot{})
	b.formatted, b.hasNewDisk, b.diskFaults.corrupted, b.diskFaults.lostSyncedData, b.diskFaults.failedStarts = false, true, false, false, 0
	b.forgetDurableEnds()
	b.sim.probe("disk-replaced")
	b.sim.trace(func() string { return fmt.Sprintf("broker %d has an empty disk", b.id) })
}

// forgetDurableEnds is called when nobody counts on what the broker had promised.
func (b *broker) forgetDurableEnds() {
	clear(b.observed.durableEnds)
	clear(b.observed.logNumbers)
}

// corruptRecentCommit lets a block of one of the last commits rot. The next process must find that, unless the commit passes for one that was never done.
func (b *broker) corruptRecentCommit(l *diskLoss) {
	s, f, writes, rots := b.sim, l.fault, l.writes, plan.Rots()
	if len(writes) < int(f.Number) {
		return
	}
	last := writes[len(writes)-int(f.Number)]
	target := simdisk.Target{Path: last.Path, Block: last.Block + int(s.faultRandom(uint64(last.Blocks), f, 0))}
	if b.disk.Rot(target, simdisk.Rot(slices.Index(rots[:], f.How))) {
		b.diskFaults.corrupted = true
		b.forgetDurableEnds()
		s.probe("last-commit-rotted")
		s.trace(func() string { return fmt.Sprintf("broker %d: rot of %s, block %d", b.id, target.Path, target.Block) })
	}
}

// isRepaired says whether a broker whose disk was damaged has copied anew what it lost.
func (b *broker) isRepaired() bool {
	if !b.up {
		return false
	}
	for _, log := range b.process.Directory().Logs().All {
		if len(log.CorruptRanges()) > 0 {
			return false
		}
	}
	return true
}

// isFencedAndUnneeded says whether the controller takes the broker for dead, and no partition counts on it.
func (c *cluster) isFencedAndUnneeded(b *broker, getsNewDisk bool) bool {
	if registered, ok := c.image.Brokers.Get(b.id); ok && !registered.Fenced {
		return false
	}
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if p.IsInISR(b.id) || slices.Contains(p.ELR, b.id) && !(getsNewDisk && c.hasIntactPeer(b, p)) {
				return false
			}
		}
	}
	return true
}

// hasIntactPeer says whether another replica has everything of a partition for which the broker is eligible. If that one gets a new disk, the
// controller knows it when the broker registers. Of a disk that was harmed nobody can tell.
func (c *cluster) hasIntactPeer(b *broker, p *metadata.Partition) bool {
	return slices.ContainsFunc(slices.Concat(p.ISR, p.ELR), func(id int32) bool {
		other := c.sim.broker(id)
		return other != b && !other.hasNewDisk && !other.lostAckedData && !other.diskFaults.corrupted && !other.diskFaults.lostSyncedData
	})
}
