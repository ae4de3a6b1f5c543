package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/plan"
)

// Two faults make a replica lose committed records in a way that its broker may not notice: it
// returns with an older copy of its directory, or its page cache is lost without a reboot. The
// other brokers are killed at the same time, so none of them can prove that its own log is
// complete. Nothing may be lost (rule S10). The fault budget (rule O3) allows one such replica, and
// no further fault until the cluster has verified it.

// faultPreconditionTimeout is how long a fault waits until the fault budget allows it.
const faultPreconditionTimeout = 10 * time.Second

// rewoundBroker is a broker whose directory has lost records, and that is not verified yet.
type rewoundBroker struct {
	broker *broker
	epoch  int64            // the broker epoch at the time of the fault
	damage *directoryDamage // nil for a restore or a remount
}

// whenAllowed calls inject as soon as allowed returns true, unless faultPreconditionTimeout passes
// first.
func (s *simulation) whenAllowed(f *plan.Fault, allowed func() bool, inject func()) {
	switch {
	case s.healed:
	case allowed():
		inject()
	case s.elapsed() < f.At+faultPreconditionTimeout:
		s.kernel.At(s.kernel.Now().Add(faultPollInterval), func() { s.whenAllowed(f, allowed, inject) })
	default:
		s.veto(f.Kind)
	}
}

// rewind injects plan.Restore or plan.Remount.
func (c *cluster) rewind(f *plan.Fault) {
	s := c.sim
	s.whenAllowed(f, func() bool { return c.mayRewind(s.broker(f.Broker), f) }, func() {
		b := s.broker(f.Broker)
		for _, other := range s.brokers {
			if f.Flag || s.plan.Keeps(int(other.id)) {
				s.countFault("P1")
				other.crash(false)
				if other != b {
					s.restartAfter(other, f.Down)
				}
			}
		}
		if f.Kind == plan.Restore {
			b.disk.Restore(b.restorableSnapshot(f).Snapshot)
		} else {
			b.disk.LoseCache()
		}
		c.recordRewound(b, f.Kind)
		s.restartAfter(b, f.Down+f.For)
	})
}

// restorableSnapshot returns the snapshot that the fault restores, or nil if the broker's current
// directory has none.
func (b *broker) restorableSnapshot(f *plan.Fault) *diskSnapshot {
	snapshots := b.diskFaults.snapshots
	for i := len(snapshots) - min(len(snapshots), int(f.Number)); i < len(snapshots); i++ {
		if s := &snapshots[i]; s.wasReady && !s.lostSyncedData && s.directoryID == b.directoryID {
			return s
		}
	}
	return nil
}

// recordRewound records that the directory of a broker that is not running may have lost records.
func (c *cluster) recordRewound(b *broker, how plan.Kind) {
	c.rewound = &rewoundBroker{broker: b, epoch: c.image.Brokers.At(b.id).Epoch}
	b.lostAckedData = true
	b.forgetDurableEnds()
	probe, text := "directory-restored", "returns with an older copy of its directory"
	if how == plan.Remount {
		probe, text = "page-cache-lost", "loses its page cache without a reboot"
	}
	c.sim.probe(probe)
	c.sim.trace(func() string { return fmt.Sprintf("broker %d %s", b.id, text) })
}

// clearRewoundIfVerified ends the exemption of a rewound broker when it has registered and has no
// unverified replica.
func (c *cluster) clearRewoundIfVerified() {
	if c.rewound == nil {
		return
	}
	b := c.rewound.broker
	if registered, ok := c.image.Brokers.Get(b.id); ok && registered.Epoch == c.rewound.epoch {
		return
	}
	if !c.anyPartition(func(p *metadata.Partition) bool { return p.IsUnverified(b.id) }) && c.clearDirectoryDamage() {
		b.lostAckedData, c.rewound = false, nil
	}
}

func (c *cluster) isRewound(b *broker) bool { return c.rewound != nil && c.rewound.broker == b }

// mayRewind reports whether every committed record and vote of the broker is intact elsewhere.
func (c *cluster) mayRewind(b *broker, f *plan.Fault) bool {
	s := c.sim
	if !c.isUndisturbedExcept(nil) || b.isKeeper() || !s.plan.Keeps(int(b.id)) || f.Kind == plan.Restore && b.restorableSnapshot(f) == nil {
		return false
	}
	if c.isVoter(b) && f.Kind == plan.Restore && !c.isQuorumReplicated(b) {
		return false
	}
	return c.hasOtherISRMembers(b)
}

// hasOtherISRMembers reports whether all replicas are verified, and each partition that may elect the
// broker has another ISR member.
func (c *cluster) hasOtherISRMembers(b *broker) bool {
	return !c.anyPartition(func(p *metadata.Partition) bool {
		return len(p.Unverified()) > 0 ||
			p.IsInISROrELR(b.id) && !slices.ContainsFunc(p.ISR, func(id int32) bool { return id != b.id })
	})
}

// isUndisturbedExcept reports whether all other nodes are running on intact disks, with no fault in
// effect. except may be nil.
func (c *cluster) isUndisturbedExcept(except *broker) bool {
	s := c.sim
	if c.rewound != nil || c.clone != nil || c.inOutage || c.isVoterChangePending() {
		return false
	}
	return !s.hasPartition() &&
		!slices.ContainsFunc(s.brokers, func(b *broker) bool {
			return s.zombieOf(b.id) != nil || b != except && (!b.up || b.stopping || b.lostAckedData || b.hasFalseSyncs() ||
				b.diskFaults.corrupted || b.diskFaults.lostSyncedData || max(b.pausedUntil, b.disruptedUntil()) > s.kernel.Now())
		})
}

// isQuorumReplicated reports whether the quorum can do without the log and the votes of the
// voter. Raft does not tolerate a voter that forgets them (docs/CLAIMS.md).
func (c *cluster) isQuorumReplicated(voter *broker) bool {
	s, voters := c.sim, c.voters()
	if len(voters) < 3 || !c.allVotersCurrent() || s.plan.Has(plan.Grow, 0) || s.plan.Has(plan.ChangeVoter, 0) {
		return false
	}
	if !voter.up { // the others must have all that it may have acknowledged
		voters = slices.DeleteFunc(slices.Clone(voters), func(b *broker) bool { return b == voter })
	}
	return voter.durableMetadataEnd() <= c.image.End && !slices.ContainsFunc(voters, func(b *broker) bool {
		log, q := b.process.Directory().Find(protocol.MetadataTopicID(), 0), b.process.Quorum()
		return log.End() != c.image.End || log.DurableEnd() != c.image.End || q.Leader() < 0 ||
			q.Epoch() != voters[0].process.Quorum().Epoch()
	})
}

func (c *cluster) anyPartition(is func(*metadata.Partition) bool) bool {
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if is(p) {
				return true
			}
		}
	}
	return false
}
