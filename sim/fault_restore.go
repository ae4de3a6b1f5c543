package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/sim/internal/view"
	"barnabas/sim/plan"
)

// Two faults make a replica lose committed records in a way that its broker may not notice: it
// returns with an older copy of its directory, or its page cache is lost without a reboot. The
// other brokers are killed at the same time, so none of them can prove that its own log is
// complete. Nothing may be lost (rule S10). The fault budget (rule O3) allows one such replica, and
// no further fault until the cluster has verified it.

// faultPreconditionTimeout is how long a fault waits until the fault budget allows it.
const faultPreconditionTimeout = 10 * time.Second

// whenAllowed calls inject as soon as allowed returns true, unless faultPreconditionTimeout passes
// first.
func (s *simulation) whenAllowed(f *plan.Fault, allowed func() bool, inject func()) {
	switch {
	case s.Healed:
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
			if f.Flag || s.Plan.Keeps(int(other.ID)) {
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
		if s := &snapshots[i]; s.wasReady && !s.lostSyncedData && s.directoryID == b.DirectoryID {
			return s
		}
	}
	return nil
}

// recordRewound records that the directory of a broker that is not running may have lost records.
func (c *cluster) recordRewound(b *broker, how plan.Kind) {
	c.Rewound = &view.Rewound{Broker: b.Broker, Epoch: c.Image.Brokers.At(b.ID).Epoch}
	b.LostAckedData = true
	b.sim.checks.Replicas.ForgetDurableEnds(b.Broker)
	probe, text := "directory-restored", "returns with an older copy of its directory"
	if how == plan.Remount {
		probe, text = "page-cache-lost", "loses its page cache without a reboot"
	}
	c.sim.probe(probe)
	c.sim.trace(func() string { return fmt.Sprintf("broker %d %s", b.ID, text) })
}

// clearRewoundIfVerified ends the exemption of a rewound broker when it has registered and has no
// unverified replica.
func (c *cluster) clearRewoundIfVerified() {
	if c.Rewound == nil {
		return
	}
	b := c.Rewound.Broker
	if registered, ok := c.Image.Brokers.Get(b.ID); ok && registered.Epoch == c.Rewound.Epoch {
		return
	}
	if !c.AnyPartition(func(p *metadata.Partition) bool { return p.IsUnverified(b.ID) }) && c.clearDirectoryDamage() {
		b.LostAckedData, c.Rewound = false, nil
	}
}

// mayRewind reports whether every committed record and vote of the broker is intact elsewhere.
func (c *cluster) mayRewind(b *broker, f *plan.Fault) bool {
	s := c.sim
	if !c.isUndisturbedExcept(nil) || b.isKeeper() || !s.Plan.Keeps(int(b.ID)) || f.Kind == plan.Restore && b.restorableSnapshot(f) == nil {
		return false
	}
	if c.IsVoter(b.ID) && f.Kind == plan.Restore && !c.isQuorumReplicated(b) {
		return false
	}
	return c.hasOtherISRMembers(b)
}

// hasOtherISRMembers reports whether all replicas are verified, and each partition that may elect the
// broker has another ISR member.
func (c *cluster) hasOtherISRMembers(b *broker) bool {
	return !c.dependsOnFormerMembers() && !c.AnyPartition(func(p *metadata.Partition) bool {
		return len(p.Unverified()) > 0 ||
			p.IsInISROrELR(b.ID) && !slices.ContainsFunc(p.ISR, func(id int32) bool { return id != b.ID })
	})
}

// isUndisturbedExcept reports whether all other nodes are running on intact disks, with no fault in
// effect. except may be nil.
func (c *cluster) isUndisturbedExcept(except *broker) bool {
	s := c.sim
	if c.Rewound != nil || c.clone != nil || c.InOutage || c.isVoterChangePending() || s.operator.action != nil {
		return false
	}
	return !s.hasPartition() &&
		!slices.ContainsFunc(s.brokers, func(b *broker) bool {
			return s.ZombieOf(b.ID) != nil || b != except && (!b.Up || b.Stopping || !b.HasAllData() || b.hasFalseSyncs() ||
				max(b.pausedUntil, b.disruptedUntil()) > s.kernel.Now())
		})
}

// isQuorumReplicated reports whether the quorum can do without the log and the votes of the
// voter. Raft does not tolerate a voter that forgets them (docs/CLAIMS.md).
func (c *cluster) isQuorumReplicated(voter *broker) bool {
	s, voters := c.sim, c.voters()
	if len(voters) < 3 || !c.allVotersCurrent() || s.Plan.Has(plan.Grow, 0) || s.Plan.Has(plan.ChangeVoter, 0) {
		return false
	}
	if !voter.Up { // the others must have all that it may have acknowledged
		voters = slices.DeleteFunc(slices.Clone(voters), func(b *broker) bool { return b == voter })
	}
	return voter.durableMetadataEnd() <= c.Image.End && !slices.ContainsFunc(voters, func(b *broker) bool {
		log, q := b.Log(view.MetadataKey), b.process.Quorum()
		return log.End() != c.Image.End || log.DurableEnd() != c.Image.End || q.Leader() < 0 ||
			q.Epoch() != voters[0].process.Quorum().Epoch()
	})
}
