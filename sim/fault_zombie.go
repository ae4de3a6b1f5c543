package sim

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/plan"
)

// A process that was given up may only have stood still: its machine slept, or was suspended. Meanwhile an operator has started a successor with the
// same node.id, the same name and a new disk. When the former process wakes, it goes on where it was, with the connections that it has. Nothing
// that it does may count for its successor, and it has to end by itself.

// injectZombie has the broker's process stand still until the others go on without it, and then be replaced.
func (c *cluster) injectZombie(b *broker, f *plan.Fault) {
	s := c.sim
	if !b.up || b.stopping || !c.mayLoseMetadata(b) || c.isVoter(b) && !c.votersHaveDirectoryIDs() {
		return
	}
	s.countFault("P3")
	known := b.process.Directory().Find(protocol.MetadataTopicID(), 0).End()
	c.pauseUntilFenced(b, f, known, s.kernel.Now().Add(fencingTimeout))
}

func (c *cluster) pauseUntilFenced(b *broker, f *plan.Fault, known record.Offset, deadline task.Instant) {
	s := c.sim
	if !b.node.Alive() || s.healed {
		return
	}
	b.node.Pause() // also when an earlier pause ends
	b.pausedUntil = s.kernel.Now().Add(faultPollInterval)
	switch {
	case !c.isVoterChangePending() && c.image.End > known && c.isFencedAndUnneeded(b, true):
		c.replaceZombie(b, f)
		return
	case s.kernel.Now() >= deadline:
		b.node.Resume()
		return
	}
	s.kernel.At(s.kernel.Now().Add(faultPollInterval), func() { c.pauseUntilFenced(b, f, known, deadline) })
}

// replaceZombie puts another machine in the place of the broker's, which goes on to stand still.
func (c *cluster) replaceZombie(b *broker, f *plan.Fault) {
	s := c.sim
	next := newBroker(s, b.id, b.config)
	next.node.Key = uint64(firstReplacementKey + len(s.zombies))
	next.starts, next.hasNewDisk, next.clockShift = b.starts, true, b.clockShift
	s.network.TransferNames(b.node, next.node)
	b.isZombie = true
	s.zombies, s.brokers[b.id-1] = append(s.zombies, b), next
	s.trace(func() string { return fmt.Sprintf("broker %d has a successor, and stands still", b.id) })
	s.restartAfter(next, f.Down)
	c.scheduleZombieWakeup(b, f)
}

// scheduleZombieWakeup has the former process wake some time after its successor serves.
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
			s.trace(func() string { return fmt.Sprintf("the former process of broker %d wakes", b.id) })
			b.node.Resume()
		default:
			c.scheduleZombieWakeup(b, f)
		}
	})
}

// healZombies wakes all former processes. Where no successor serves yet, an operator ends them first.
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

// terminateZombie has the process of a former broker end, as it said that it has to.
func (b *broker) terminateZombie(reason error) {
	s, incarnation := b.sim, b.node.Incarnation()
	s.trace(func() string { return fmt.Sprintf("the former process of broker %d ends: %v", b.id, reason) })
	s.kernel.At(s.kernel.Now(), func() {
		if b.node.Incarnation() == incarnation {
			s.probe("former-process-ended")
			b.crash(false)
		}
	})
}

// zombieOf returns a former process of the broker that has not ended, or nil.
func (s *simulation) zombieOf(id int32) *broker {
	if i := slices.IndexFunc(s.zombies, func(b *broker) bool { return b.id == id && b.node.Alive() }); i >= 0 {
		return s.zombies[i]
	}
	return nil
}

// voterDurableEnd returns how far a voter has the metadata log durably. While its successor only follows, that is the former process.
func (c *cluster) voterDurableEnd(b *broker) record.Offset {
	for _, zombie := range c.sim.zombies {
		if slices.Contains(c.voterSet, raft.Voter{ID: b.id, Directory: zombie.directoryID}) {
			return zombie.durableMetadataEnd()
		}
	}
	return b.durableMetadataEnd()
}
