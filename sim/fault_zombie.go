package sim

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/plan"
)

// A process that was presumed dead may only have been suspended. Meanwhile an operator has started
// a replacement with the same node.id, the same host name and a new disk. When the old process
// wakes up as a zombie, it continues with its existing connections. Nothing that it does may be
// attributed to its replacement, and it must exit on its own.

// injectZombie pauses the broker until the cluster has moved on without it, and then replaces it.
func (c *cluster) injectZombie(b *broker, f *plan.Fault) {
	s := c.sim
	if !b.up || b.stopping {
		return
	}
	if !c.mayLoseMetadata(b) || b.isKeeper() || c.isVoter(b) && !c.votersHaveDirectoryIDs() {
		s.veto(f.Kind)
		return
	}
	s.countFault("P3")
	known := b.process.Directory().Find(protocol.MetadataTopicID(), 0).End()
	c.pauseUntilFenced(b, b.starts, f, known, s.kernel.Now().Add(fencingTimeout))
}

// pauseUntilFenced ends if another fault kills or replaces the process of that start. A later
// process has not registered, so it could not tell that it was replaced (rule S18).
func (c *cluster) pauseUntilFenced(b *broker, start uint64, f *plan.Fault, known record.Offset, deadline task.Instant) {
	s := c.sim
	if !b.node.Alive() || b.starts != start || s.healed || b.isZombie {
		return
	}
	b.node.Pause() // repeated, because the end of an earlier pause resumes the node
	b.pausedUntil = s.kernel.Now().Add(faultPollInterval)
	switch {
	case !c.isVoterChangePending() && c.keepsQuorumWithout(b) && c.image.End > known && c.isFencedAndUnneeded(b, true):
		c.replaceZombie(b, f)
		return
	case s.kernel.Now() >= deadline:
		s.veto(f.Kind)
		b.node.Resume()
		return
	}
	s.kernel.At(s.kernel.Now().Add(faultPollInterval), func() { c.pauseUntilFenced(b, start, f, known, deadline) })
}

// replaceZombie replaces the broker's machine with a new one. The old process stays paused.
func (c *cluster) replaceZombie(b *broker, f *plan.Fault) {
	s := c.sim
	next := newBroker(s, b.id, b.config)
	next.node.Key = uint64(firstReplacementKey + len(s.zombies))
	next.starts, next.hasNewDisk, next.clockShift = b.starts, true, b.clockShift
	c.recordInSyncDiskLoss(next)
	s.network.TransferNames(b.node, next.node)
	b.isZombie = true
	s.zombies, s.brokers[b.id-1] = append(s.zombies, b), next
	s.trace(func() string { return fmt.Sprintf("broker %d is replaced while its old process is paused", b.id) })
	s.restartAfter(next, f.Down)
	c.scheduleZombieWakeup(b, f)
}

// scheduleZombieWakeup resumes the zombie f.For after its replacement is up.
func (c *cluster) scheduleZombieWakeup(b *broker, f *plan.Fault) {
	s, wait := c.sim, faultPollInterval
	isUp := s.broker(b.id).up
	if isUp {
		wait = f.For
	}
	s.kernel.At(s.kernel.Now().Add(wait), func() {
		switch {
		case !b.node.Alive() || s.healed:
		case isUp:
			s.probe("former-process-woke")
			s.trace(func() string { return fmt.Sprintf("the zombie of broker %d resumes", b.id) })
			b.node.Resume()
		default:
			c.scheduleZombieWakeup(b, f)
		}
	})
}

// healZombies resumes all zombies. A zombie whose replacement is not up yet is killed instead,
// unless it is a controller-only node.
func (s *simulation) healZombies() {
	for _, b := range s.zombies {
		switch {
		case !b.node.Alive():
		case s.broker(b.id).up || !s.plan.Keeps(int(b.id)):
			b.healDisk()
			b.node.Resume()
		default:
			b.crash(false)
		}
	}
}

// terminateZombie ends a zombie process that has reported a fatal error.
func (b *broker) terminateZombie(reason error) {
	s, incarnation := b.sim, b.node.Incarnation()
	s.trace(func() string { return fmt.Sprintf("the zombie of broker %d exits: %v", b.id, reason) })
	s.kernel.At(s.kernel.Now(), func() {
		if b.node.Incarnation() == incarnation {
			s.probe("former-process-ended")
			b.crash(false)
		}
	})
}

// zombieOf returns a live zombie of the broker, or nil.
func (s *simulation) zombieOf(id int32) *broker {
	if i := slices.IndexFunc(s.zombies, func(b *broker) bool { return b.id == id && b.node.Alive() }); i >= 0 {
		return s.zombies[i]
	}
	return nil
}
