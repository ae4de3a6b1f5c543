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

// giveUp has the broker's process stand still until the others go on without it, and then be replaced.
func (c *cluster) giveUp(b *broker, f *plan.Fault) {
	w := c.world
	if !b.up || b.stopping || !c.mayForget(b) || c.votes(b) && !c.areNamed() {
		return
	}
	w.count("P3")
	known := b.process.Directory().Find(protocol.MetadataTopicID(), 0).End()
	c.giveUpSoon(b, f, known, w.kernel.Now().Add(replacePatience))
}

func (c *cluster) giveUpSoon(b *broker, f *plan.Fault, known record.Offset, deadline task.Instant) {
	w := c.world
	if !b.node.Alive() || w.healed {
		return
	}
	b.node.Pause() // also when an earlier pause ends
	b.paused = w.kernel.Now().Add(replaceEvery)
	switch {
	case !c.isChanging() && c.image.End > known && c.isGone(b, true):
		c.succeedTo(b, f)
		return
	case w.kernel.Now() >= deadline:
		b.node.Resume()
		return
	}
	w.kernel.At(w.kernel.Now().Add(replaceEvery), func() { c.giveUpSoon(b, f, known, deadline) })
}

// succeedTo puts another machine in the place of the broker's, which goes on to stand still.
func (c *cluster) succeedTo(b *broker, f *plan.Fault) {
	w := c.world
	next := newBroker(w, b.id, b.settings)
	next.node.Key = uint64(formerKey + len(w.formers))
	next.starts, next.isNew, next.shift = b.starts, true, b.shift
	w.network.Succeed(b.node, next.node)
	b.isFormer = true
	w.formers, w.brokers[b.id-1] = append(w.formers, b), next
	w.trace(func() string { return fmt.Sprintf("broker %d has a successor, and stands still", b.id) })
	w.startAgain(next, f.Down)
	c.wakeLater(b, f)
}

// wakeLater has the former process wake some time after its successor serves.
func (c *cluster) wakeLater(b *broker, f *plan.Fault) {
	w, wait := c.world, replaceEvery
	isUp := w.broker(b.id).up
	if isUp {
		wait = f.For
	}
	w.kernel.At(w.kernel.Now().Add(wait), func() {
		switch {
		case !b.node.Alive() || w.healed:
		case isUp:
			w.sometimes("former-process-woke")
			w.trace(func() string { return fmt.Sprintf("the former process of broker %d wakes", b.id) })
			b.node.Resume()
		default:
			c.wakeLater(b, f)
		}
	})
}

// healFormers wakes all former processes. Where no successor serves yet, an operator ends them first.
func (w *world) healFormers() {
	for _, b := range w.formers {
		switch {
		case !b.node.Alive():
		case w.broker(b.id).up || !w.plan.Keeps(int(b.id)):
			b.healDisk()
			b.node.Resume()
		default:
			b.crash(false)
		}
	}
}

// ends has the process of a former broker end, as it said that it has to.
func (b *broker) ends(reason error) {
	w, life := b.world, b.node.Life()
	w.trace(func() string { return fmt.Sprintf("the former process of broker %d ends: %v", b.id, reason) })
	w.kernel.At(w.kernel.Now(), func() {
		if b.node.Life() == life {
			w.sometimes("former-process-ended")
			b.crash(false)
		}
	})
}

// formerOf returns a former process of the broker that has not ended, or nil.
func (w *world) formerOf(id int32) *broker {
	if i := slices.IndexFunc(w.formers, func(b *broker) bool { return b.id == id && b.node.Alive() }); i >= 0 {
		return w.formers[i]
	}
	return nil
}

// voterEnd returns how far a voter has the metadata log durably. While its successor only follows, that is the former process.
func (c *cluster) voterEnd(b *broker) record.Offset {
	for _, former := range c.world.formers {
		if slices.Contains(c.seats, raft.Voter{ID: b.id, Directory: former.folder}) {
			return former.stableMetadata()
		}
	}
	return b.stableMetadata()
}
