package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// A machine is lost and replaced by one with the same name, the same config and an empty disk. Or
// the disk returns with one of its last commits corrupt. Acknowledged data must not depend on that
// disk. This can be required only after the cluster has moved on without the broker: it is in no
// ISR, and the voters have committed metadata that it lacks. A voter that returned earlier would
// have forgotten votes that may still matter.

const (
	fencingTimeout    = 10 * time.Second
	faultPollInterval = 50 * time.Millisecond
)

// loseDisk cuts the power of the broker's machine, and applies the disk fault once the cluster has
// moved on without it. If that does not happen in time, the broker restarts with its disk intact.
func (c *cluster) loseDisk(b *broker, f *plan.Fault) {
	if !b.up || b.stopping {
		return
	}
	if !c.mayLoseMetadata(b) || !c.sim.mayLosePower(b) || c.mustStayUp(b) || b.isKeeper() {
		c.sim.veto(f.Kind)
		return
	}
	l := &diskLoss{
		fault: f, metadataEnd: b.process.Directory().Find(protocol.MetadataTopicID(), 0).End(), writes: b.disk.LastWrites("journal-*.segment"),
		deadline: c.sim.kernel.Now().Add(fencingTimeout), lastBlackout: c.sim.lastBlackout,
	}
	c.sim.countFault("P2")
	b.crash(true)
	c.loseDiskWhenFenced(b, l)
}

// diskLoss is the state of a broker at the time it lost power, before its disk fault is applied.
type diskLoss struct {
	fault        *plan.Fault
	metadataEnd  record.Offset
	writes       []simdisk.DirectWrite
	deadline     task.Instant
	lastBlackout task.Instant
}

// mayLoseMetadata reports whether the cluster tolerates the loss of the broker's metadata log and
// votes. If it is a voter, the other voters must form a majority and have lost nothing.
func (c *cluster) mayLoseMetadata(b *broker) bool {
	voters := c.voters()
	if !c.isVoter(b) {
		return true
	}
	for _, other := range voters {
		if !other.up || c.sim.zombieOf(other.id) != nil {
			return false // the other voter may be a replacement that has not replicated the metadata yet
		}
	}
	return len(voters) > 2
}

// keepsQuorumWithout reports whether a majority of the voters can vote if the broker's disk is lost
// now. Another disk may have been lost since mayLoseMetadata allowed the fault (rule O3).
func (c *cluster) keepsQuorumWithout(b *broker) bool {
	voters := c.voters()
	others := slices.DeleteFunc(slices.Clone(voters), func(v *broker) bool { return v == b || !c.isCurrentVoter(v) })
	return !c.isVoter(b) || len(others) > len(voters)/2
}

func (c *cluster) loseDiskWhenFenced(b *broker, l *diskLoss) {
	s := c.sim
	s.kernel.At(s.kernel.Now().Add(faultPollInterval), func() {
		switch {
		case b.node.Alive() || s.healed:
			return // the broker was restarted with its disk intact
		case s.lastBlackout != l.lastBlackout: // the other replicas have lost records too
			s.veto(l.fault.Kind)
		case !c.isVoterChangePending() && c.keepsQuorumWithout(b) && (c.image.End > l.metadataEnd && c.isFencedAndUnneeded(b, l.fault.Kind == plan.Replace) || l.fault.Kind == plan.Replace && l.fault.Flag && c.isFullyReplicated(b)):
			switch l.fault.Kind {
			case plan.Replace:
				c.recordInSyncDiskLoss(b)
				b.replaceDisk()
			case plan.Rollback:
				b.restoreOldSnapshot(l.fault)
				b.forgetDurableEnds()
			case plan.Lie: // the power loss has already dropped the data
				b.forgetDurableEnds()
			default:
				b.corruptRecentCommit(l)
			}
		case s.kernel.Now() < l.deadline:
			c.loseDiskWhenFenced(b, l)
			return
		default:
			s.veto(l.fault.Kind)
		}
		s.restartAfter(b, l.fault.Down)
	})
}

// replaceDisk gives a broker that is not running an empty disk.
func (b *broker) replaceDisk() {
	b.lostDirectory, b.lostMetadataEnd = b.directoryID, b.durableMetadataEnd()
	b.disk.Restore(simdisk.Snapshot{})
	b.formatted, b.hasNewDisk, b.diskFaults.failedStarts = false, true, 0
	b.diskFaults.clearCorruption()
	b.forgetDurableEnds()
	b.sim.probe("disk-replaced")
	b.sim.trace(func() string { return fmt.Sprintf("broker %d has an empty disk", b.id) })
}

// replaceFailedDisk acts as the operator of a broker that no longer starts. A partition whose only
// ISR or ELR member was on that disk then needs an unclean election (CLAIMS, Durability). The
// checkers still require all its committed records.
func (c *cluster) replaceFailedDisk(b *broker) {
	b.replaceDisk()
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if slices.Equal(slices.Concat(p.ISR, p.ELR), []int32{b.id}) {
				c.electUncleanWhenOffline(logKey{p.TopicID, p.ID})
			}
		}
	}
}

// electIfOnlyOnLostDisk acts as the operator of a partition whose only ISR member has lost its disk,
// but is not fenced yet. The fault budget cannot prevent that for a partition that is created while
// its replicas are down, and the controller cannot know that the old disk has no records of it.
func (c *cluster) electIfOnlyOnLostDisk(p *metadata.Partition) {
	if b := c.sim.broker(p.Leader); b != nil && b.hasNewDisk && len(p.ISR) == 1 {
		c.electUncleanWhenOffline(logKey{p.TopicID, p.ID})
	}
}

// electUncleanWhenOffline requests unclean elections once the partition has no ISR or ELR member,
// until it has a leader.
func (c *cluster) electUncleanWhenOffline(key logKey) {
	c.sim.kernel.At(c.sim.kernel.Now().Add(time.Second), func() {
		p := c.partition(key)
		if p == nil || p.Leader != metadata.NoLeader && c.sim.leaderReplica(p) != nil {
			return
		}
		if len(p.ISR)+len(p.ELR) == 0 {
			c.admin().ElectUnclean(ledger.Partition{Topic: p.Topic, Index: p.ID})
		}
		c.electUncleanWhenOffline(key)
	})
}

// forgetDurableEnds discards the observed durable ends when the cluster no longer relies on them.
func (b *broker) forgetDurableEnds() {
	clear(b.observed.durableEnds)
	if !b.node.Alive() { // a running process keeps its logs, and their durable ends are observed again
		clear(b.observed.logNumbers)
	}
}

// corruptRecentCommit corrupts a block of one of the last journal commits. The next process must
// detect that, unless the commit is indistinguishable from one that was never written.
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
		s.trace(func() string {
			return fmt.Sprintf("broker %d: bit rot in %s, block %d", b.id, target.Path, target.Block)
		})
	}
}

// isRepaired reports whether a broker with a corrupt disk has re-replicated all corrupt ranges.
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

// isFencedAndUnneeded reports whether the broker is fenced and no partition depends on it.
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

// hasIntactPeer reports whether another ISR or ELR member has all committed records of the
// partition. If so, an ELR member may get a new disk, which the controller detects at registration.
// A disk that has only lost or corrupted some data is not detectable in that way.
func (c *cluster) hasIntactPeer(b *broker, p *metadata.Partition) bool {
	return slices.ContainsFunc(slices.Concat(p.ISR, p.ELR), func(id int32) bool {
		other := c.sim.broker(id)
		return other != b && !other.hasNewDisk && !other.lostAckedData && !other.diskFaults.corrupted && !other.diskFaults.lostSyncedData
	})
}
