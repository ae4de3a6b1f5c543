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
	replacePatience = 10 * time.Second
	replaceEvery    = 50 * time.Millisecond
)

// loseDisk takes the power from the broker's machine. When the others go on without it, the fault happens to its disk. If they don't, the
// broker comes back as it was.
func (c *cluster) loseDisk(b *broker, f *plan.Fault) {
	if !b.up || b.stopping || !c.mayForget(b) || !c.mayLosePower(b) {
		return
	}
	l := &diskLoss{
		fault: f, known: b.process.Directory().Find(protocol.MetadataTopicID(), 0).End(), writes: b.machine.LastWrites("journal-*.segment"),
		deadline: c.world.kernel.Now().Add(replacePatience),
	}
	c.world.count("P2")
	b.crash(true)
	c.loseDiskSoon(b, l)
}

// diskLoss is what was known of a broker whose disk is about to be lost.
type diskLoss struct {
	fault    *plan.Fault
	known    record.Offset // the end of its metadata log
	writes   []simdisk.Written
	deadline task.Instant
}

// mayForget says whether the cluster can do without what the broker's disk holds of the metadata: if it votes, the others must be a majority
// of voters that forgot nothing.
func (c *cluster) mayForget(b *broker) bool {
	voters := c.voters()
	if !c.votes(b) {
		return true
	}
	for _, other := range voters {
		if !other.up || c.world.formerOf(other.id) != nil {
			return false // it may be one that was replaced, and has not copied the metadata yet
		}
	}
	return len(voters) > 2
}

func (c *cluster) loseDiskSoon(b *broker, l *diskLoss) {
	w := c.world
	w.kernel.At(w.kernel.Now().Add(replaceEvery), func() {
		switch {
		case b.node.Alive() || w.healed:
			return // it was started with what it had
		case !c.isChanging() && (c.image.End > l.known && c.isGone(b, l.fault.Kind == plan.Replace) || l.fault.Kind == plan.Replace && l.fault.Flag && c.isCovered(b)):
			switch l.fault.Kind {
			case plan.Replace:
				c.noteSwapped(b)
				b.replaceDisk()
			case plan.Rollback:
				b.goBack(l.fault)
				b.forgetPromises()
			case plan.Lie: // the power has taken what it takes
				b.forgetPromises()
			default:
				b.rot(l)
			}
		case w.kernel.Now() < l.deadline:
			c.loseDiskSoon(b, l)
			return
		}
		w.startAgain(b, l.fault.Down)
	})
}

// replaceDisk gives a broker that does not run an empty disk.
func (b *broker) replaceDisk() {
	b.machine.Restore(simdisk.Snapshot{})
	b.made, b.isNew, b.trouble.damaged, b.trouble.harmed, b.trouble.refused = false, true, false, false, 0
	b.forgetPromises()
	b.world.sometimes("disk-replaced")
	b.world.trace(func() string { return fmt.Sprintf("broker %d has an empty disk", b.id) })
}

// forgetPromises is called when nobody counts on what the broker had promised.
func (b *broker) forgetPromises() {
	clear(b.watch.promised)
	clear(b.watch.log)
}

// rot lets a block of one of the last commits rot. The next process must find that, unless the commit passes for one that was never done.
func (b *broker) rot(l *diskLoss) {
	w, f, writes, rots := b.world, l.fault, l.writes, plan.Rots()
	if len(writes) < int(f.Number) {
		return
	}
	last := writes[len(writes)-int(f.Number)]
	target := simdisk.Target{Path: last.Path, Block: last.Block + int(w.size(uint64(last.Blocks), f, 0))}
	if b.machine.Rot(target, simdisk.Rot(slices.Index(rots[:], f.How))) {
		b.trouble.damaged = true
		b.forgetPromises()
		w.sometimes("last-commit-rotted")
		w.trace(func() string { return fmt.Sprintf("broker %d: rot of %s, block %d", b.id, target.Path, target.Block) })
	}
}

// isMended says whether a broker whose disk was damaged has copied anew what it lost.
func (b *broker) isMended() bool {
	if !b.up {
		return false
	}
	for _, log := range b.process.Directory().Logs().All {
		if len(log.Doubts()) > 0 {
			return false
		}
	}
	return true
}

// isGone says whether the controller takes the broker for dead, and no partition counts on it.
func (c *cluster) isGone(b *broker, getsNewDisk bool) bool {
	if registered, ok := c.image.Brokers.Get(b.id); ok && !registered.Fenced {
		return false
	}
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if p.IsInISR(b.id) || slices.Contains(p.ELR, b.id) && !(getsNewDisk && c.isElsewhere(b, p)) {
				return false
			}
		}
	}
	return true
}

// isElsewhere says whether another replica has everything of a partition for which the broker is eligible. If that one gets a new disk, the
// controller knows it when the broker registers. Of a disk that was harmed nobody can tell.
func (c *cluster) isElsewhere(b *broker, p *metadata.Partition) bool {
	return slices.ContainsFunc(slices.Concat(p.ISR, p.ELR), func(id int32) bool {
		other := c.world.broker(id)
		return other != b && !other.isNew && !other.unclean && !other.trouble.damaged && !other.trouble.harmed
	})
}
