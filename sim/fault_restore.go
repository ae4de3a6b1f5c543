package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/plan"
)

// Two faults make a replica lose committed records in a way that its broker may not notice: it returns with an
// older copy of its directory, or its page cache is lost without a reboot. The other brokers are killed at the
// same time, so none of them can prove that its own log is complete. Nothing may be lost (rule S10). The fault
// budget (rule O3) allows one such replica, and no further fault until the cluster has verified it.

// rewindPatience is how long such a fault waits for a moment in which the budget allows it.
const rewindPatience = 10 * time.Second

// rewound is a broker whose directory has lost records, and that is not verified yet.
type rewound struct {
	broker *broker
	epoch  int64 // its broker epoch at the time of the fault
}

// whenAllowed calls inject at the first moment in which the condition holds, if one comes in time.
func (w *world) whenAllowed(f *plan.Fault, allowed func() bool, inject func()) {
	switch {
	case w.healed:
	case allowed():
		inject()
	case w.elapsed() < f.At+rewindPatience:
		w.kernel.At(w.kernel.Now().Add(replaceEvery), func() { w.whenAllowed(f, allowed, inject) })
	}
}

// rewind injects plan.Restore or plan.Remount.
func (c *cluster) rewind(f *plan.Fault) {
	w := c.world
	w.whenAllowed(f, func() bool { return c.mayRewind(w.broker(f.Broker), f) }, func() {
		b := w.broker(f.Broker)
		for _, other := range w.brokers {
			if f.Flag || w.plan.Keeps(int(other.id)) {
				w.count("P1")
				other.crash(false)
				if other != b {
					w.startAgain(other, f.Down)
				}
			}
		}
		if f.Kind == plan.Restore {
			b.machine.Restore(b.backup(f).Snapshot)
		} else {
			b.machine.LoseCache()
		}
		c.noteRewound(b, f.Kind)
		w.startAgain(b, f.Down+f.For)
	})
}

// backup returns the snapshot that the fault restores, or nil if the broker's current directory has none.
func (b *broker) backup(f *plan.Fault) *past {
	snapshots := b.trouble.past
	for i := len(snapshots) - min(len(snapshots), int(f.Number)); i < len(snapshots); i++ {
		if s := &snapshots[i]; s.wasReady && !s.harmed && s.folder == b.folder {
			return s
		}
	}
	return nil
}

// noteRewound records that the directory of a broker that is not running may have lost records.
func (c *cluster) noteRewound(b *broker, how plan.Kind) {
	c.rewound = &rewound{broker: b, epoch: c.image.Brokers.At(b.id).Epoch}
	b.unclean = true
	b.forgetPromises()
	mark, text := "directory-restored", "returns with an older copy of its directory"
	if how == plan.Remount {
		mark, text = "page-cache-lost", "loses its page cache without a reboot"
	}
	c.world.sometimes(mark)
	c.world.trace(func() string { return fmt.Sprintf("broker %d %s", b.id, text) })
}

// checkRewound ends the exemption of a rewound broker when it has registered and has no unverified replica.
func (c *cluster) checkRewound() {
	if c.rewound == nil {
		return
	}
	b := c.rewound.broker
	if registered, ok := c.image.Brokers.Get(b.id); ok && registered.Epoch == c.rewound.epoch {
		return
	}
	if !c.anyPartition(func(p *metadata.Partition) bool { return p.IsUnverified(b.id) }) {
		b.unclean, c.rewound = false, nil
	}
}

func (c *cluster) isRewound(b *broker) bool { return c.rewound != nil && c.rewound.broker == b }

// mayRewind reports whether every committed record and vote of the broker is intact elsewhere.
func (c *cluster) mayRewind(b *broker, f *plan.Fault) bool {
	w := c.world
	if !c.isUndisturbed() || !w.plan.Keeps(int(b.id)) || f.Kind == plan.Restore && b.backup(f) == nil {
		return false
	}
	if c.votes(b) && f.Kind == plan.Restore && !c.isQuorumReplicated() {
		return false
	}
	return !c.anyPartition(func(p *metadata.Partition) bool {
		return len(p.Unverified()) > 0 ||
			p.IsInISROrELR(b.id) && !slices.ContainsFunc(p.ISR, func(id int32) bool { return id != b.id })
	})
}

// isUndisturbed reports whether all nodes are running on intact disks, with no fault in effect.
func (c *cluster) isUndisturbed() bool {
	w := c.world
	if c.rewound != nil || c.clone != nil || c.holds || c.isChanging() {
		return false
	}
	return !slices.ContainsFunc(w.splits, func(s *split) bool { return s.undo != nil }) &&
		!slices.ContainsFunc(w.brokers, func(b *broker) bool {
			w.hinderUntil(b, b.paused)
			return !b.up || b.stopping || b.unclean || b.lies() || b.trouble.damaged || b.trouble.harmed ||
				w.formerOf(b.id) != nil || w.standing.hindered[b.id-1] > w.kernel.Now()
		})
}

// isQuorumReplicated reports whether the quorum can do without the log and the votes of any one voter. Raft
// does not tolerate a voter that forgets them (docs/CLAIMS.md).
func (c *cluster) isQuorumReplicated() bool {
	w, voters := c.world, c.voters()
	if len(voters) < 3 || !c.haveSeats() || w.plan.Has(plan.Grow, 0) || w.plan.Has(plan.ChangeVoter, 0) {
		return false
	}
	return !slices.ContainsFunc(voters, func(b *broker) bool {
		log, q := b.process.Directory().Find(protocol.MetadataTopicID(), 0), b.process.Quorum()
		return log.End() != c.image.End || log.StableEnd() != c.image.End || q.Leader() < 0 ||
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
