package sim

import (
	"fmt"

	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/view"
	"barnabas/sim/plan"
)

// A process that was presumed dead may only have been suspended. Meanwhile an operator has started
// a replacement with the same node.id, the same host name and a new disk. When the old process
// wakes up as a zombie, it continues with its existing connections. Nothing that it does may be
// attributed to its replacement, and it must exit on its own.

// injectZombie pauses the broker until the cluster has moved on without it, and then replaces it.
func (c *cluster) injectZombie(b *broker, f *plan.Fault) {
	s := c.sim
	if !b.Up || b.Stopping {
		return
	}
	if !c.mayLoseMetadata(b) || b.isKeeper() || c.IsVoter(b.ID) && !c.VotersHaveDirectoryIDs() {
		s.veto(f.Kind)
		return
	}
	s.countFault("P3")
	known := b.Log(view.MetadataKey).End()
	c.pauseUntilFenced(b, b.Starts, f, known, s.kernel.Now().Add(fencingTimeout))
}

// pauseUntilFenced ends if another fault kills or replaces the process of that start. A later
// process has not registered, so it could not tell that it was replaced (rule S18).
func (c *cluster) pauseUntilFenced(b *broker, start uint64, f *plan.Fault, known record.Offset, deadline task.Instant) {
	s := c.sim
	if !b.node.Alive() || b.Starts != start || s.Healed || b.IsZombie {
		return
	}
	b.node.Pause() // repeated, because the end of an earlier pause resumes the node
	b.pausedUntil = s.kernel.Now().Add(faultPollInterval)
	switch {
	case !c.isVoterChangePending() && c.keepsQuorumWithout(b) && c.Image.End > known && c.isFencedAndUnneeded(b, true):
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
	next := newBroker(s, b.ID, b.Config)
	next.node.Key = uint64(firstReplacementKey + len(s.zombies))
	next.Address, next.Starts, next.HasNewDisk, next.clockShift = b.Address, b.Starts, true, b.clockShift
	c.recordInSyncDiskLoss(next)
	s.network.TransferNames(b.node, next.node)
	b.IsZombie = true
	s.zombies, s.brokers[b.ID-1] = append(s.zombies, b), next
	s.Zombies, s.Brokers[b.ID-1] = append(s.Zombies, b.Broker), next.Broker
	s.trace(func() string { return fmt.Sprintf("broker %d is replaced while its old process is paused", b.ID) })
	s.restartAfter(next, f.Down)
	c.scheduleZombieWakeup(b, f)
}

// scheduleZombieWakeup resumes the zombie f.For after its replacement is up.
func (c *cluster) scheduleZombieWakeup(b *broker, f *plan.Fault) {
	s, wait := c.sim, faultPollInterval
	isUp := s.broker(b.ID).Up
	if isUp {
		wait = f.For
	}
	s.kernel.At(s.kernel.Now().Add(wait), func() {
		switch {
		case !b.node.Alive() || s.Healed:
		case isUp:
			s.probe("former-process-woke")
			s.trace(func() string { return fmt.Sprintf("the zombie of broker %d resumes", b.ID) })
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
		case s.broker(b.ID).Up || !s.Plan.Keeps(int(b.ID)):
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
	s.trace(func() string { return fmt.Sprintf("the zombie of broker %d exits: %v", b.ID, reason) })
	s.kernel.At(s.kernel.Now(), func() {
		if b.node.Incarnation() == incarnation {
			s.probe("former-process-ended")
			b.crash(false)
		}
	})
}
